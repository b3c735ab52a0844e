import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { type SelfTestStep, type StepResult, stepTitle } from '../../../contract/host-api/selfTest.ts';
import { withDenials } from '../../../provision/denials.ts';
import { explained } from '../../adapters/linux/libvirt/explained.ts';
import type { Host } from '../../host.ts';

export interface Step {
  step: SelfTestStep;
  /** It is skipped unless this one has passed. */
  needs?: SelfTestStep;
  /** Rejects with `busy` if it proves nothing. */
  run: () => Promise<void>;
}

export const skipped = (message: string): MinimeError => new MinimeError({ kind: 'busy', message });
export const failed = (message: string, remedy: string | undefined): MinimeError =>
  new MinimeError({ kind: 'tool-failed', message, remedy });

interface StepOptions {
  signal: AbortSignal;
  onStep: (step: SelfTestStep) => Promise<void>;
}

/** Runs every step that still makes sense. Rejects once `signal` is aborted, since a failure then says nothing. */
export async function runSteps(
  host: Pick<Host, 'clock' | 'machine'>,
  steps: readonly Step[],
  { signal, onStep }: StepOptions,
): Promise<StepResult[]> {
  const results: StepResult[] = [];
  for (const { step, needs, run } of steps) {
    if (needs !== undefined && results.find((one) => one.step === needs)?.outcome !== 'passed') {
      results.push({ step, outcome: 'skipped', milliseconds: 0, cause: `It needs “${stepTitle(needs)}”.` });
      continue;
    }
    await onStep(step);
    const began = host.clock.elapsed();
    const took = (): number => Math.round(host.clock.elapsed() - began);
    try {
      await run();
      results.push({ step, outcome: 'passed', milliseconds: took() });
    } catch (error) {
      const info = await withDenials(toErrorInfo(explained(error)), () => host.machine.denials(took()));
      const cause = `${info.message} ${info.cause ?? ''}`.trim();
      if (info.kind === 'busy') results.push({ step, outcome: 'skipped', milliseconds: took(), cause });
      else results.push({ step, outcome: 'failed', milliseconds: took(), cause, remedy: info.remedy });
    }
    signal.throwIfAborted();
  }
  return results;
}
