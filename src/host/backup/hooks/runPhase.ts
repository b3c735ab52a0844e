import { join } from 'node:path';
import { type HookPhase, hookLimitMs, isClosing, isRun } from '../../../contract/backups/hooks.ts';
import type { ErrorInfo } from '../../../contract/errors.ts';
import type { BackupHooks } from '../../ports/backupHooks.ts';
import type { Variables } from './variables.ts';

const longestLine = 300;

export interface HookReport {
  name: string;
  output: string;
  /** Present if it failed. */
  error?: ErrorInfo;
}

export interface PhaseOptions {
  signal: AbortSignal;
  onStart?: ((name: string) => void) | undefined;
}

/**
 * Runs the hooks one after the other. An opening phase ends at the first that fails. A closing phase runs
 * all, in reverse order, so that each can undo its part. Rejects only with `cancelled`.
 */
export async function runPhase(
  hooks: BackupHooks,
  phase: HookPhase,
  variables: Variables,
  { signal, onStart }: PhaseOptions,
): Promise<HookReport[]> {
  const names = (await hooks.list()).filter(isRun).map(({ name }) => name);
  const reports: HookReport[] = [];
  for (const name of isClosing(phase) ? names.reverse() : names) {
    onStart?.(name);
    const { failure, output } = await hooks.run(name, { phase, variables, limitMs: hookLimitMs, signal });
    if (failure === undefined) {
      reports.push({ name, output });
      continue;
    }
    const lastLine = (output.split('\n').at(-1) ?? '').replace(/\p{Cc}+/gu, ' ').slice(0, longestLine);
    const error: ErrorInfo = {
      kind: 'tool-failed',
      message: `The hook ${name} ${failure} in the phase ${phase}.`,
      ...(output !== '' && { cause: `Its last line: ${lastLine}`, details: output }),
      remedy: `Fix ${join(hooks.folder, name)} on that host, and try it with "vmcl backup hooks run ${phase}".`,
    };
    reports.push({ name, output, error });
    if (!isClosing(phase)) break;
  }
  return reports;
}
