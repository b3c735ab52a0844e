import type { PlanStep } from '../../../../src/contract/deployment/deployment.ts';
import { type Finding } from '../../../../src/contract/finding.ts';
import type { Node } from '../context.ts';
import { activeStates } from '../facts/answers.ts';
import type { Probe } from '../facts/probe.ts';

export type PlannedFile = Omit<FileAction, 'kind'> & { title: string };

/**
 * Stages in order. All hosts finish a stage before any host starts the next. The first group deploys, the
 * second removes.
 */
export const stages = [
  ...([
    'packages',
    'keys',
    'fencing',
    'files',
    'format',
    'storage',
    'engine',
    'membership',
    'configuration',
    'program',
  ] as const),
  ...(['quiesce', 'stop-resources', 'stop-engine', 'unmount', 'wipe', 'clean'] as const),
] as const;
export type Stage = (typeof stages)[number];

export const phaseOf: Record<Stage, PlanStep['phase']> = {
  packages: 'packages',
  keys: 'files',
  fencing: 'files',
  files: 'files',
  format: 'storage',
  storage: 'storage',
  engine: 'engine',
  membership: 'engine',
  configuration: 'configuration',
  program: 'program',
  quiesce: 'configuration',
  'stop-resources': 'engine',
  'stop-engine': 'engine',
  unmount: 'storage',
  wipe: 'storage',
  clean: 'files',
};

/** One task on one host: how to check whether it is done, and how to do it. */
export interface Step {
  /** Unique within a plan. The same in every plan of the same deployment. */
  id: string;
  node: Node;
  stage: Stage;
  title: string;
  destructive: boolean;
  action: FileAction | CommandAction;
}

export interface FileAction {
  kind: 'file';
  path: string;
  mode: string;
  /**
   * Null if the content does not exist yet: a new secret, or keys that hosts create during the deployment.
   */
  bytes: Buffer | null;
  /** The content that the review shows. Null for a secret or a program; `summary` then describes it. */
  shown: string | null;
  summary?: string;
  /** Replaces the byte-by-byte comparison. */
  same?: (there: Buffer) => boolean;
  /** Called right before the file is written. Rejects if the file must not be written. */
  guard?: (probe: Probe) => Promise<void>;
}

export interface CommandAction {
  kind: 'command';
  argv: readonly string[];
  stdin?: string;
  /** Standard input that is fetched only if the command has to run. */
  input?: (signal: AbortSignal, onProgress: (line: string) => void) => Promise<Uint8Array>;
  /**
   * True if nothing needs to be done on the host. Called again after the command, which has failed if this is
   * still false.
   */
  done: (probe: Probe) => Promise<boolean>;
  /** False if only the exit code shows success, not `done`. Default: true. */
  verify?: boolean;
  /**
   * Called right before the command runs. Rejects if it must not run, for example because the device now
   * holds data.
   */
  guard?: (probe: Probe) => Promise<void>;
  /** How long to wait after the command until `done` is true. */
  wait?: Wait;
  /**
   * True if the exit code is ignored and only `done` counts, because the command only reads, or fails for
   * reasons that do not matter here.
   */
  mayFail?: boolean;
  /** False if the command must not be interrupted (package installation, formatting). Default: true. */
  interruptible?: boolean;
  timeoutMs?: number;
  /**
   * Finds the line with the reason in the output of a failed command. Default: the output itself, if it is a
   * single line.
   */
  reason?: (output: string) => string | undefined;
  /** What the admin must know although the command succeeded. */
  findings?: (stderr: string) => Finding[];
  /**
   * Runs if a later step on this host fails or the operation is cancelled, so that nothing half-finished
   * remains.
   */
  undo?: readonly string[];
}

export interface Wait {
  timeoutMs: number;
  /** What is still missing after the timeout. Default: the last output of the command. */
  pending?: (probe: Probe) => Promise<string>;
  /** Why waiting longer is pointless. Undefined while the step can still succeed. */
  failedForGood?: (probe: Probe) => Promise<string | undefined>;
  /** True to repeat the command before each check, because its request can get lost. Default: false. */
  again?: boolean;
}

/** Sorts by stage. Keeps the order within a stage. */
export function inOrder(steps: readonly Step[]): Step[] {
  return stages.flatMap((stage) => steps.filter((step) => step.stage === stage));
}

export function fileStep(node: Node, stage: Stage, title: string, file: Omit<FileAction, 'kind'>): Step {
  return {
    id: `${node.name}/${stage}${file.path}`,
    node,
    stage,
    title,
    destructive: false,
    action: { kind: 'file', ...file },
  };
}

export function commandStep(
  node: Node,
  stage: Stage,
  slug: string,
  title: string,
  command: Omit<CommandAction, 'kind'>,
  options: { destructive?: boolean } = {},
): Step {
  return {
    id: `${node.name}/${stage}/${slug}`,
    node,
    stage,
    title,
    destructive: options.destructive ?? false,
    action: { kind: 'command', ...command },
  };
}

/** `systemctl is-…` prints one state per unit, in order. */
export async function allAre(
  probe: Probe,
  question: 'is-active' | 'is-enabled',
  units: readonly string[],
  wanted: string,
): Promise<boolean> {
  // `is-enabled` has one exit code for "disabled" and for failures. The step then runs, and reports them.
  const states =
    question === 'is-active'
      ? await activeStates(probe, units)
      : (await probe.exec('systemctl', question, ...units)).stdout.trim().split('\n');
  return states.length === units.length && states.every((state) => state === wanted);
}
