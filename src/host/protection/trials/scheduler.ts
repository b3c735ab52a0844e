import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { fromSurveys } from '../../../planner/fromSurveys.ts';
import { eachReadiness } from '../../../planner/readiness.ts';
import { pause } from '../../../util/time.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { verifyDefinition } from '../../cluster/quorum-disk/verifyDefinition.ts';
import { type KeptTrial, keepTrial, keepTrials, readTrials } from '../../cluster/run-files/trials.ts';
import { survey } from '../../cluster/survey/survey.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { isFileRepaired } from '../portability/sameFile.ts';
import { dropOutdatedTrials, dueTrials, type TrialCandidate } from './due.ts';
import { hostFingerprintOf } from './hostFingerprint.ts';
import { trialJudge, tryVm } from './tryVm.ts';
import { urgentWork } from './urgentWork.ts';

const answerMs = 15_000;
/** How often we ask the other hosts which VMs they have. */
const askEveryMs = 3 * 60_000;
/**
 * After each trial or plan we rest this many times as long as it took, so that the guests of this host notice
 * nothing.
 */
const restFactor = 3;
/** After this time, the remaining VMs wait for the next `look`, which asks the other hosts again. */
const longestLookMs = 5 * 60_000;

/** Each host plans the failure of each other one, only to order its trials. */
const mostHostsPlannedExactly = 8;

/** Tries the VMs that a failover could start here, one at a time. This host's survey reports the results. */
export class TrialScheduler {
  readonly #host: Host;
  readonly #cachedHost: Host;
  readonly #end = new AbortController();
  #trial: Promise<unknown> = Promise.resolve();
  /** False if an agent that died, or a trial that failed, may have left something behind. */
  #isClear = false;
  /** When to ask the other hosts again. Stays in the past if more urgent work has interrupted the trials. */
  #askAt = Number.NEGATIVE_INFINITY;
  /** Apart from `#askAt`, which a `look` in progress sets at its end. */
  #isHurried = false;

  /** `cachedHost`: may answer from its last known state. */
  constructor(host: Host, cachedHost: Host = host) {
    this.#cachedHost = cachedHost;
    this.#host = host;
  }

  /** The next `look` does not wait for its time. */
  hurry(): void {
    this.#isHurried = true;
  }

  /** Must be called every minute. */
  async look(): Promise<void> {
    const host = this.#host;
    const { signal } = this.#end;
    if (signal.aborted) return;
    if (!this.#isClear) {
      await host.exclusively('trial', () => host.hypervisor.trials.clear());
      this.#isClear = true;
    }
    if (this.#isHurried) [this.#askAt, this.#isHurried] = [Number.NEGATIVE_INFINITY, false];
    if (host.clock.elapsed() < this.#askAt || (await urgentWork(host)) !== undefined) return;
    const { candidates, silent } = await this.#candidates();
    const before = await readTrials(host);
    const known = dropOutdatedTrials(before, { candidates, silent, now: host.clock.now() });
    const repaired = await Promise.all(
      known.map(async (trial) => !silent.has(trial.home) && (await isFileRepaired(host, trial))),
    );
    // Tried again now: until then, a failover would not use this host.
    const holds = await trialJudge(host, this.#cachedHost);
    const trials = known.filter((trial, index) => repaired[index] !== true && holds(trial));
    const view = { candidates, hostFingerprint: await hostFingerprintOf(host), now: host.clock.now() };
    const askAt = host.clock.elapsed() + askEveryMs;
    const isAnyDue = dueTrials({ ...view, trials, likely: new Set() }).length > 0;
    // Also before the first trial: while no result can be kept, the same VM would be tried every minute.
    if (isAnyDue || trials.length < before.length) await keepTrials(host, trials);
    if (!isAnyDue) {
      this.#askAt = askAt;
      return;
    }
    const until = host.clock.elapsed() + longestLookMs;
    for (const vm of dueTrials({ ...view, trials, likely: await likelyHere(host, signal) })) {
      if (host.clock.elapsed() > until || signal.aborted || (await urgentWork(host)) !== undefined) return;
      const began = host.clock.elapsed();
      const trial = await this.#try(vm, view.hostFingerprint);
      if (trial !== undefined) await keepTrial(host, trial);
      await pause(host.clock, restFactor * (host.clock.elapsed() - began), { signal });
    }
    this.#askAt = askAt;
  }

  /**
   * Resolves when no trial is running. Does not wait for calls to other hosts, because this host may be
   * shutting down.
   */
  async stop(): Promise<void> {
    this.#end.abort();
    await this.#trial.catch(() => undefined);
  }

  /** VMs of all other members. `silent`: hosts whose VMs are unknown. */
  async #candidates(): Promise<{ candidates: TrialCandidate[]; silent: Set<string> }> {
    const host = this.#host;
    const [self, { members }, { policy }] = await Promise.all([
      nodeNameOf(host),
      host.engine.state(),
      policyForFailover(host),
    ]);
    const others = members.filter(({ name }) => name !== self);
    const silent = new Set(others.map(({ name }) => name));
    const ask = async (home: string): Promise<TrialCandidate[]> => {
      try {
        const { vms, addresses } = await host.peers.call(home, 'trial.vms', {}, { timeoutMs: answerMs });
        silent.delete(home);
        return vms.map((vm) => ({ ...vm, home, addresses }));
      } catch (error) {
        if (!(error instanceof MinimeError)) throw error;
        return [];
      }
    };
    const found = await Promise.all(others.filter(({ online }) => online).map(({ name }) => ask(name)));
    const mayStartHere = ({ uuid }: TrialCandidate): boolean =>
      policy.rules.vms[uuid]?.allowedHosts?.includes(self) !== false;
    return { candidates: found.flat().filter(mayStartHere), silent };
  }

  /** Undefined if the trial showed nothing. The VM is then tried again. */
  async #try(
    { uuid, name, home, addresses }: TrialCandidate,
    hostFingerprint: string,
  ): Promise<KeptTrial | undefined> {
    const host = this.#host;
    try {
      const { definition: file } = await host.peers.call(home, 'trial.vm', { uuid }, { timeoutMs: answerMs });
      if (file === undefined) return undefined;
      const definition = await verifyDefinition(host, home, Buffer.from(file, 'base64'));
      if (typeof definition === 'string' || this.#end.signal.aborted) return undefined;
      const vm = { home, addresses, definition, hostFingerprint };
      const trial = tryVm(host, vm, this.#end.signal);
      this.#trial = trial;
      return await trial;
    } catch (error) {
      const { kind } = toErrorInfo(error);
      this.#isClear = false;
      if (kind !== 'cancelled') host.log.warn({ error, vm: name }, 'cannot run the trial start of a VM');
      return undefined;
    }
  }
}

/** UUIDs of the VMs that a failover would start here if their current host failed now. */
async function likelyHere(host: Host, signal: AbortSignal): Promise<Set<string>> {
  const [self, { members }, { policy }] = await Promise.all([
    nodeNameOf(host),
    host.engine.state(),
    policyForFailover(host),
  ]);
  const online = members.filter((member) => member.online).map(({ name }) => name);
  const { surveys, silent } = await survey(host.peers, host.clock, online);
  const input = { ...fromSurveys(surveys, silent), policy };
  const likely = new Set<string>();
  let began = host.clock.elapsed();
  for (const { plan } of eachReadiness(input, { isRough: online.length > mostHostsPlannedExactly })) {
    for (const vm of plan.vms) if (vm.outcome === 'start' && vm.host === self) likely.add(vm.uuid);
    // The agent answers nobody while it plans, and a large cluster needs many plans.
    await pause(host.clock, restFactor * (host.clock.elapsed() - began), { signal });
    began = host.clock.elapsed();
  }
  return likely;
}
