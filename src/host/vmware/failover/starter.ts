import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { type ReplicaPermit } from '../../../contract/vm/replicas.ts';
import { minuteMs } from '../../../util/units.ts';
import { type OnKvm, vmsOnKvm } from '../../cluster/vmware-access/onKvm.ts';
import { withinStartLimit } from '../../failover/shared/tiers.ts';
import type { Host } from '../../host.ts';
import type { HostWatch } from '../hostWatch.ts';
import { attempt, lockLapseMs } from './attempt.ts';
import { type Verdict, waitsForTier } from './decide.ts';
import { kvmTargetOf, permitFor } from './fromReplica.ts';
import type { Journal } from './journal.ts';
import { entryIn, kvmTurn, type Observation } from './observation.ts';
import { type Moment, reportDown, retryAt, setPhase } from './phase.ts';
import { noteResult } from './startResult.ts';
import { entryOf, forgetStale, isStale, type PendingVm, recordEntryOf, recordOf } from './state.ts';
import type { Steps } from './steps.ts';
import { handToKvm } from './toKvm.ts';

/** A start that takes longer waits for locks, and leaves its turn to the next. */
const turnMs = 3000;
/** One VM without an outcome holds back the notification about all that are down. */
const overdueMinutes = 15;

/** Carries out what was decided for the VMs that are down. */
export class Starter {
  readonly #host: Host;
  readonly #journal: Journal;
  readonly #steps: Steps;
  /** VMs that can be powered on, since when they can, and `at` what time they were allowed to. */
  readonly #turns = new Map<PendingVm, { since: number; at?: number; go: () => void }>();
  #kvm: { at: number; found: Promise<OnKvm> } | undefined;

  constructor(host: Host, journal: Journal, steps: Steps) {
    this.#host = host;
    this.#journal = journal;
    this.#steps = steps;
  }

  stop(): void {
    for (const { go } of this.#turns.values()) go();
  }

  /** `verdicts`: in restart order. */
  reconcile(
    observation: Observation,
    verdicts: ReadonlyMap<PendingVm, Verdict>,
    watches: ReadonlyMap<string, HostWatch>,
  ): void {
    for (const [vm, verdict] of verdicts) {
      if ('why' in verdict) {
        this.#leaveDown(observation, vm, verdict);
        continue;
      }
      this.#reportIfLate(observation, vm, verdict.kind === 'kvm' ? 'KVM' : verdict.host);
      if (observation.busy.has(vm.vmx) || (vm.nextTry ?? 0) > observation.now) continue;
      if (verdict.kind === 'kvm') this.#toKvm(observation, vm);
      else this.#begin(observation, vm, watches.get(verdict.host), verdict.takesReplica);
    }
    this.#giveTurns(observation, [...verdicts.keys()]);
  }

  #leaveDown(observation: Observation, vm: PendingVm, verdict: Extract<Verdict, { why: unknown }>): void {
    const { failover } = this.#journal;
    const { why } = verdict;
    if (verdict.kind === 'down') {
      if (vm.phase !== 'held') setPhase(observation, vm, 'down', why.cause);
      return reportDown(failover, vm, why, verdict.reasons);
    }
    setPhase(observation, vm, 'waits-for-fencing', why.cause);
    // The BMC gets a minute, after the locks have had their say.
    const mayBeFenced = verdict.hosts.every(
      (name) => observation.statuses.get(name)?.known.board !== undefined,
    );
    if (!mayBeFenced || observation.now - vm.since > minuteMs) reportDown(failover, vm, why);
    else Object.assign(recordEntryOf(failover, vm), { why, reasons: [why.cause] });
  }

  /** A power-on cannot be cancelled. So one that times out is reported, and no longer holds back lower tiers. */
  #reportIfLate({ now, policy, statuses }: Observation, vm: PendingVm, where: string): void {
    const { failover } = this.#journal;
    const limitMs = policy.failover.startTimeoutS * 1000 + lockLapseMs(statuses.get(where)?.state, vm.vmx);
    if (vm.nextTry === undefined && now - (this.#turns.get(vm)?.at ?? now) > limitMs)
      retryAt(failover, vm, now, {
        cause: `Its start on ${where} has not ended within ${limitMs / 1000} s, and may still succeed.`,
        remedy: `Look at it in VMware on ${where}. On NFS, locks can take many minutes to lapse.`,
      });
    if (recordEntryOf(failover, vm).outcome === 'pending' && now - vm.since > overdueMinutes * minuteMs)
      reportDown(failover, vm, {
        cause: `It has not started on ${where} within ${overdueMinutes} minutes.`,
        remedy: 'Minime keeps trying. Look at that host, and at the tiers above this VM.',
      });
  }

  #begin(observation: Observation, vm: PendingVm, watch: HostWatch | undefined, takesReplica?: true): void {
    if (watch === undefined) return;
    const { failover } = this.#journal;
    const host = watch.reached.known.name;
    const isFirst = vm.phase !== 'starting';
    const isNewThere = isFirst && !isStale(failover, host, vm.vmx);
    if (isFirst) {
      const recorded = recordEntryOf(failover, vm);
      recorded.attempts = [...recorded.attempts.slice(-19), { host, startedAt: observation.now }];
      const { vms = [] } = recordOf(failover, vm) ?? {};
      recorded.planned ??= { host, position: vms.filter(({ planned }) => planned).length + 1 };
      forgetStale(failover, host, vm.vmx);
      setPhase(observation, vm, 'starting', `on ${host}`, host);
      vm.takesReplica = takesReplica;
    }
    this.#steps.run({ key: vm.vmx, what: `start ${vm.name} on ${host}` }, () =>
      vm.takesReplica === true
        ? this.#takeReplica(watch, vm, permitFor(failover, observation, vm))
        : this.#start(watch, vm, { isFirst, isNewThere }),
    );
  }

  #giveTurns(observation: Observation, inOrder: readonly PendingVm[]): void {
    const { now, policy } = observation;
    const turns = this.#turns;
    for (const [vm, { go }] of turns) if (vm.phase !== 'starting') go();
    const starting = [...turns].flatMap(([vm, { at = 0 }]) => (now - at < turnMs ? vm : []));
    const due = inOrder.filter(
      (vm) =>
        turns.has(vm) &&
        turns.get(vm)?.at === undefined &&
        !waitsForTier(this.#journal.failover, observation, vm, turns),
    );
    for (const vm of withinStartLimit(due, starting, ({ target }) => target, policy.failover.startsPerHost)) {
      const turn = turns.get(vm);
      if (turn === undefined) continue;
      turn.at = now;
      turn.go();
    }
  }

  /** `isNewThere`: no earlier attempt can have registered or started the VM on that host. */
  async #start(
    watch: HostWatch,
    vm: PendingVm,
    { isFirst, isNewThere }: { isFirst: boolean; isNewThere: boolean },
  ): Promise<void> {
    const { failover } = this.#journal;
    const { target } = vm;
    let mayBeThere = !isNewThere;
    const isSaved = await this.#journal.save();
    const result = await attempt(watch, vm, {
      isFirst,
      fenced: () => failover.hosts.flatMap(({ name, off }) => (off === undefined ? [] : name)),
      check: async () => {
        // With locks, the next keeper does no harm without the journal.
        await this.#steps.check(() => vm.target === target && (isSaved || vm.needs?.unlocked !== true));
        mayBeThere = true;
      },
      turn: () =>
        new Promise<void>((go) => {
          this.#turns.set(vm, { since: this.#host.clock.now(), go });
          this.#steps.wake();
        }),
      onKvm: () => this.#linuxHostRunning(vm.uuid),
    });
    this.#turns.delete(vm);
    if (vm.target === target)
      noteResult(failover, this.#moment(), vm, { known: watch.reached.known, state: watch.state }, result);
    // A host that fell silent before it was asked for anything does not have the VM. If it counted as one that
    // may, Minime would cut its power, with all its VMs, before a start that no lock guards.
    const isUnlisted = watch.state !== undefined && entryIn(watch.state, vm.vmx) === undefined;
    if (!mayBeThere && isUnlisted) forgetStale(failover, watch.reached.known.name, vm.vmx);
  }

  /** The record of copies then shows the new copy, which starts like any VM. */
  async #takeReplica(
    { reached: { known }, state }: HostWatch,
    vm: PendingVm,
    permit: ReplicaPermit | undefined,
  ): Promise<void> {
    const on = known.name;
    try {
      const isSaved = await this.#journal.save();
      if (permit === undefined)
        throw new MinimeError({ kind: 'conflict', message: `${vm.from} is no longer confirmed to be off.` });
      await this.#steps.check(() => isSaved && vm.target === on);
      await this.#host.backupWork.do(
        'take-vmware-replica',
        { ...permit, vm: vm.uuid, vmx: vm.vmx, on },
        { signal: this.#steps.signal },
      );
    } catch (error) {
      const { message, cause = '' } = toErrorInfo(error);
      if (vm.target === on)
        noteResult(
          this.#journal.failover,
          this.#moment(),
          vm,
          { known, state },
          { kind: 'failed', reason: `${message} ${cause}`.trim() },
        );
    }
  }

  async #linuxHostRunning(uuid: string): Promise<string | undefined> {
    const now = this.#host.clock.elapsed();
    if (this.#kvm === undefined || now - this.#kvm.at > 5000)
      this.#kvm = { at: now, found: vmsOnKvm(this.#host) };
    const { defined, running } = await this.#kvm.found;
    return running.has(uuid) ? defined.get(uuid) : undefined;
  }

  #toKvm(observation: Observation, vm: PendingVm): void {
    const { moves, now } = observation;
    const { failover } = this.#journal;
    const found = kvmTargetOf(observation, vm);
    // The entry of its last try must be gone, or that would count as the failure of this one.
    if (found === undefined || moves.some((move) => move.uuid === vm.uuid && move.failover)) return;
    const { isReplica, ...place } = found;
    // In the round in which an admin confirms the fencing, the loss is still the rounded one that is shown.
    if (isReplica && observation.replicas.get(vm.vmx)?.isFenced !== true) return;
    const target = { ...place, replica: isReplica && permitFor(failover, observation, vm) };
    // One at a time, so that they are listed in restart order.
    this.#steps.run({ key: kvmTurn, what: `start ${vm.name} on KVM` }, async () => {
      try {
        const arriving = failover.down
          .filter(({ phase }) => phase === 'to-kvm')
          .map((other) => ({ ...other, to: recordEntryOf(failover, other).attempts.at(-1)?.host ?? '' }));
        setPhase(observation, vm, 'to-kvm', 'no VMware host can take it');
        const isSaved = await this.#journal.save();
        const mayGo = (): boolean =>
          isSaved && vm.phase === 'to-kvm' && entryOf(failover, vm.from)?.off !== undefined;
        const offAt = recordOf(failover, vm)?.times.lastSeen ?? vm.since;
        const { to, loss } = await handToKvm(this.#host, vm, { target, observation, arriving, offAt }, () =>
          this.#steps.check(mayGo),
        );
        const recorded = recordEntryOf(failover, vm);
        recorded.reasons = [loss];
        recorded.why = undefined;
        recorded.attempts = [...recorded.attempts.slice(-19), { host: to, startedAt: now }];
        retryAt(failover, vm, this.#moment().now + 15_000);
      } catch (error) {
        if (vm.phase !== 'to-kvm') return;
        const { message: cause, remedy } = toErrorInfo(error);
        setPhase(observation, vm, 'to-plan', cause);
        retryAt(failover, vm, this.#moment().now + minuteMs, { cause, remedy });
      }
    });
  }

  #moment(): Moment {
    return { now: Math.floor(this.#host.clock.now()), log: this.#host.log };
  }
}
