import type { Hook, HookPhase } from '../../contract/backups/hooks.ts';

export interface HookCall {
  phase: HookPhase;
  /** The environment of the hook, besides `PATH`, `HOME` and `LANG`. */
  variables: Readonly<Record<string, string>>;
  limitMs: number;
  signal: AbortSignal;
}

export interface HookExit {
  /** What went wrong, to follow the name of the hook: "exited with 3". Undefined if it succeeded. */
  failure: string | undefined;
  /** The end of what it printed. */
  output: string;
}

/** The programs that root has put on this host to run before and after backups. */
export interface BackupHooks {
  folder: string;
  /** Sorted by name. Never rejects: what cannot be read is listed as refused. */
  list(): Promise<Hook[]>;
  /** `name`: of a hook that `list` has just accepted. Rejects only if the signal is aborted, with `cancelled`. */
  run(name: string, call: HookCall): Promise<HookExit>;
}
