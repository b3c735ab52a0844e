import { verdictOf } from '../../../contract/host-api/selfTest.ts';
import { minuteMs } from '../../../util/units.ts';
import { askToCancel, keepResult, readProgress, readResult } from '../../cluster/run-files/selfTest.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { type SelfTests, testVmOf } from '../../ports/selfTests.ts';
import { urgentWork } from '../../protection/trials/urgentWork.ts';
import { isLocked } from '../../util/exclusively.ts';
import { startSelfTest } from './calls.ts';
import { resultOf } from './report.ts';

/** A test that did not pass is repeated, so that its problem goes away with its cause. */
const repeatMs = 360 * minuteMs;
/** The first failure may have a passing cause, such as a restart of libvirt. */
const firstRepeatMs = 10 * minuteMs;
/** Before a test that ended early begins again. Also the age from which the VM of another host's test is a leftover. */
const pauseMs = 5 * minuteMs;
/** How long the next agent, or a shutdown, waits for a test to clean up. */
const stopS = 15;

/** In the agent: begins self-tests that are due, and cleans up after those that were cut off. */
export class SelfTestSchedule {
  readonly #host: Host;
  readonly #tests: SelfTests;
  #seen: string | undefined;
  #begun: { fingerprint: string; at: number; tries: number } | undefined;
  #beginning: Promise<void> | undefined;
  #isStopped = false;

  constructor(host: Host, tests: SelfTests) {
    this.#host = host;
    this.#tests = tests;
  }

  async look(): Promise<void> {
    const host = this.#host;
    if ((await readProgress(host)).step !== undefined || (await this.#tests.present()).length > 0) {
      if (await isLocked(host, 'self-test')) return;
      await host.exclusively('self-test', () => this.#cleanUp(pauseMs), 0);
    }
    if (!this.#tests.isAutomatic) return;
    const fingerprint = await this.#tests.fingerprint();
    // While it changes, packages are being installed.
    const isSettled = fingerprint === this.#seen;
    this.#seen = fingerprint;
    if (
      !isSettled ||
      !(await this.#isDue(fingerprint)) ||
      (await urgentWork(host)) !== undefined ||
      this.#isStopped
    )
      return;
    this.#begun = { fingerprint, at: host.clock.elapsed(), tries: this.#tries(fingerprint) + 1 };
    this.#beginning = startSelfTest(host).catch((error: unknown) =>
      host.log.warn({ error }, 'cannot begin the self-test'),
    );
    await this.#beginning;
  }

  /** Minime may be removed next, so no test VM must stay. Never rejects. */
  async stop(): Promise<void> {
    const host = this.#host;
    this.#isStopped = true;
    try {
      await this.#beginning;
      if ((await readProgress(host)).step !== undefined) await askToCancel(host, 'the agent was stopped');
      else if ((await this.#tests.present()).length === 0) return;
      await host.exclusively('self-test', () => this.#cleanUp(0), stopS);
    } catch (error) {
      host.log.warn({ error }, 'cannot clean up after the self-test');
    }
  }

  async #isDue(fingerprint: string): Promise<boolean> {
    const { clock } = this.#host;
    if (this.#begun?.fingerprint === fingerprint && clock.elapsed() - this.#begun.at < pauseMs) return false;
    const last = await readResult(this.#host);
    if (last?.fingerprint !== fingerprint) return true;
    const waitMs = this.#tries(fingerprint) < 2 ? firstRepeatMs : repeatMs;
    return verdictOf(last.report) !== 'passed' && Math.abs(clock.now() - last.report.at) > waitMs;
  }

  #tries(fingerprint: string): number {
    return this.#begun?.fingerprint === fingerprint ? this.#begun.tries : 0;
  }

  /** Only while no test runs. */
  async #cleanUp(leastAgeMs: number): Promise<void> {
    const host = this.#host;
    const { step } = await readProgress(host);
    if (step !== undefined) {
      const cause = 'Its process was killed. The host may be short of memory.';
      const steps = [
        { step, outcome: 'failed' as const, milliseconds: 0, cause, remedy: 'See dmesg, and test again.' },
      ];
      await keepResult(host, await resultOf(host, { fingerprint: await this.#tests.fingerprint(), steps }));
    }
    const own = testVmOf(await nodeNameOf(host));
    for (const vm of await this.#tests.present())
      if (vm.uuid === own.uuid || Math.abs(host.clock.now() - vm.since) >= leastAgeMs)
        await this.#tests.remove(vm);
  }
}
