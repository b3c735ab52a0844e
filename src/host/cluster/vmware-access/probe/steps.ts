import { toErrorInfo } from '../../../../contract/errors.ts';
import { type ProbeReport, type ProbeStep, stepsOf } from '../../../../contract/vmware/probe.ts';
import type { Reached } from '../reach.ts';

/** Runs the steps of one probe, and keeps their results. */
export class Steps {
  readonly #clock: Reached['host']['clock'];
  readonly #signal: AbortSignal;
  readonly #all: readonly ProbeStep[];
  readonly #results = new Map<ProbeStep, ProbeReport['steps'][number]>();

  constructor({ host, known }: Reached, signal: AbortSignal) {
    this.#clock = host.clock;
    this.#signal = signal;
    this.#all = stepsOf(known.workstation !== undefined);
  }

  /** A step may be tried in parts. It has passed only if all of them have. */
  async run(step: ProbeStep, work: () => Promise<unknown>): Promise<boolean> {
    const before = this.#results.get(step);
    if (!this.#all.includes(step)) return false;
    if (before?.result === 'failed' || (this.#signal.aborted && step !== 'remove')) return false;
    const start = this.#clock.elapsed() - (before?.milliseconds ?? 0);
    const error = await work().then(
      () => undefined,
      (thrown: unknown) => toErrorInfo(thrown),
    );
    const milliseconds = Math.round(this.#clock.elapsed() - start);
    this.#results.set(step, { step, result: error === undefined ? 'passed' : 'failed', milliseconds, error });
    return error === undefined;
  }

  of(step: ProbeStep): ProbeReport['steps'][number] {
    return this.#results.get(step) ?? { step, result: 'skipped', milliseconds: 0 };
  }

  hasPassed(step: ProbeStep): boolean {
    return this.of(step).result === 'passed';
  }

  report(): ProbeReport['steps'] {
    return this.#all.map((step) => this.of(step));
  }
}
