import type { Why } from '../../../contract/cluster/failover.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { pause } from '../../../util/time.ts';
import { minuteMs } from '../../../util/units.ts';
import { noteEvent } from '../../history/note.ts';
import type { Host } from '../../host.ts';
import { fencingFailedMessage } from '../../notify/message.ts';
import { notifyInBackground } from '../../notify/send.ts';
import { type OnKvm, vmsOnKvm } from '../hosts/onKvm.ts';
import type { HostWatch } from '../hostWatch.ts';
import { attempt, clean, markOf, type Result } from './attempt.ts';
import { boardOf } from './bmc.ts';
import { type Verdict, waitsForTier } from './decide.ts';
import type { Journal } from './journal.ts';
import { entryIn, hasStorage, hostsRunning, isMoving, kvmTurn, type Observation } from './observation.ts';
import {
  close,
  endAttempt,
  entryOf,
  type HostEntry,
  markStale,
  noteFailure,
  type PendingVm,
  recordEntryOf,
  type Stale,
} from './state.ts';
import { handToKvm } from './toKvm.ts';

/** A start that takes longer waits for locks, and leaves its turn to the next. */
const turnMs = 3000;
/** One VM without an outcome holds back the notification about all that are down. */
const overdueMinutes = 15;
/** A registration whose answer was lost, or that waited for a hung hostd, shows within this time. */
const lateMs = 15_000;
/** The `.vmx` of a VM that went off is asked for this long. */
const markMs = 30_000;

/** All that the failover changes on hosts and boards. Each piece runs by itself, and may be cut off and repeated. */
export class Work {
  /** See `Observation`. */
  readonly busy = new Map<string, number>();
  readonly #host: Host;
  readonly #journal: Journal;
  readonly #wake: () => void;
  readonly #end = new AbortController();
  readonly #notBefore = new Map<string, number>();
  readonly #notFenced = new Set<string>();
  /** VMs that can be powered on, since when they can, and `at` what time they were let. */
  readonly #turns = new Map<PendingVm, { since: number; at?: number; go: () => void }>();
  /** Since when the host of each has been answering without it. */
  readonly #absentSince = new WeakMap<Stale, number>();
  #kvm: { at: number; found: Promise<OnKvm> } | undefined;

  constructor(host: Host, journal: Journal, wake: () => void) {
    this.#host = host;
    this.#journal = journal;
    this.#wake = wake;
  }

  stop(): void {
    this.#end.abort();
    for (const { go } of this.#turns.values()) go();
  }

  carryOut(
    observation: Observation,
    vm: PendingVm,
    verdict: Verdict,
    watchOf: (name: string) => HostWatch | undefined,
  ): void {
    const { failover } = this.#journal;
    const recorded = recordEntryOf(failover, vm);
    if (verdict.kind === 'down' || verdict.kind === 'fence') {
      // The board gets a minute, after the locks have had their say.
      const mayBeFenced =
        verdict.kind === 'fence' &&
        verdict.hosts.every((name) => observation.statuses.get(name)?.known.board !== undefined);
      if (!mayBeFenced || observation.now - vm.since > minuteMs) recorded.outcome = 'stays-down';
      recorded.why = verdict.why;
      recorded.reasons = (verdict.kind === 'down' ? verdict.reasons : undefined) ?? [verdict.why.cause];
      return;
    }
    if (recorded.outcome === 'pending' && observation.now - vm.since > overdueMinutes * minuteMs) {
      const cause = `It has not started on ${verdict.kind === 'kvm' ? 'KVM' : verdict.host} within ${overdueMinutes} minutes.`;
      const remedy = 'Minime keeps trying. Look at that host, and at the tiers above this VM.';
      Object.assign(recorded, { outcome: 'stays-down', why: { cause, remedy }, reasons: [cause] });
    }
    if (this.busy.has(vm.vmx) || (vm.nextTry ?? 0) > observation.now) return;
    if (verdict.kind === 'kvm') return this.#toKvm(observation, vm);
    const watch = watchOf(verdict.host);
    if (watch === undefined) return;
    const isFirst = vm.target === undefined;
    if (isFirst) {
      recorded.attempts = [
        ...recorded.attempts.slice(-19),
        { host: verdict.host, startedAt: observation.now },
      ];
      recorded.planned ??= { host: verdict.host, position: failover.down.indexOf(vm) + 1 };
      failover.stale = failover.stale.filter((each) => each.host !== verdict.host || each.vm.vmx !== vm.vmx);
      vm.target = verdict.host;
    }
    this.#run(vm.vmx, 0, () => this.#start(watch, vm, isFirst));
  }

  /** Lets VMs be powered on, tier by tier, and some at a time on each host. */
  giveTurns(observation: Observation, inOrder: Iterable<PendingVm>): void {
    for (const [vm, { go }] of this.#turns) if (vm.target === undefined) go();
    for (const vm of inOrder) {
      const turn = this.#turns.get(vm);
      if (
        turn === undefined ||
        turn.at !== undefined ||
        waitsForTier(this.#journal.failover, observation, vm, this.#turns)
      )
        continue;
      const starting = [...this.#turns].filter(
        ([{ target }, { at = 0 }]) => target === vm.target && observation.now - at < turnMs,
      );
      if (starting.length >= observation.policy.failover.startsPerHost) continue;
      turn.at = observation.now;
      turn.go();
    }
  }

  /** Asks the board of a lost host whether it is off, and with `cut` makes it so. */
  fence(entry: HostEntry, cut: boolean, isStillQuiet: () => boolean): void {
    const [host, { name, lostAt }] = [this.#host, entry];
    this.#run(`${cut ? 'fence' : 'ask'} ${name}`, 30_000, async () => {
      try {
        const board = await boardOf(host, name);
        await this.#check(isStillQuiet);
        if (cut) await host.vmware.fence(board, this.#end.signal);
        else if ((await host.vmware.powerStatus(board)) === 'on') return;
        if (entry.lostAt !== lostAt || entry.off !== undefined) return;
        entry.off = {
          at: Math.floor(host.clock.now()),
          how: cut ? `switched off by ${board.agent}` : 'its board says that it is off',
        };
        this.#notFenced.delete(name);
        await noteEvent(host, {
          kind: 'fenced',
          severity: 'warning',
          host: name,
          text: `${name}: ${entry.off.how}.`,
        });
      } catch (error) {
        const isNews = cut && toErrorInfo(error).kind !== 'cancelled' && !this.#notFenced.has(name);
        if (isNews && this.#journal.failover.down.some(({ from }) => from === name)) {
          this.#notFenced.add(name);
          notifyInBackground(host, fencingFailedMessage(name));
        }
        throw error;
      }
    });
  }

  /** Finds out whether the VMs that went off were shut down. */
  readMarks(watchOf: (name: string) => HostWatch | undefined): void {
    const { failover } = this.#journal;
    for (const ended of failover.ended) {
      const watch = watchOf(ended.host);
      if (watch === undefined) continue;
      this.#run(`mark ${ended.vm.vmx}`, 0, async () => {
        try {
          const mark = await markOf(watch, ended.vm);
          // A VM that an admin has started again has no such mark either.
          if (mark !== 'clean' && entryIn(await watch.refresh(), ended.vm.vmx)?.power === 'off')
            ended.mark = mark;
          else failover.ended = failover.ended.filter((each) => each !== ended);
        } catch {
          if (this.#host.clock.now() - ended.at > markMs) ended.mark = 'unread';
          else await pause(this.#host.clock, 5000, { signal: this.#end.signal });
        }
      });
    }
  }

  /** Removes stale entries from the hosts that answer. */
  cleanUp(observation: Observation, watchOf: (name: string) => HostWatch | undefined): void {
    const { failover } = this.#journal;
    for (const stale of failover.stale) {
      const { host, vm } = stale;
      const [live, watch] = [observation.statuses.get(host)?.live, watchOf(host)];
      const phase = observation.moves.find(({ uuid }) => uuid === vm.uuid)?.phase;
      const isBack =
        stale.isOnKvm === true && phase !== 'moved' && phase !== 'starting' && phase !== 'stopping';
      const isAbsent = live !== undefined && entryIn(live, vm.vmx) === undefined;
      const absentSince = this.#absentSince.get(stale) ?? observation.now;
      if (isAbsent) this.#absentSince.set(stale, absentSince);
      else this.#absentSince.delete(stale);
      if (!isBack && (live === undefined || watch === undefined || this.busy.has(vm.vmx))) continue;
      const running = hostsRunning(observation, vm.vmx);
      // The only copy that runs is not stale, whoever has started it. The others are.
      const isTheOne = !isBack && running.length === 1 && running[0] === host;
      if (isTheOne)
        for (const [other, { state }] of observation.statuses)
          if (other !== host && entryIn(state, vm.vmx) !== undefined) markStale(failover, other, vm);
      if (isBack || isTheOne || (isAbsent && observation.now - absentSince >= lateMs))
        failover.stale = failover.stale.filter((each) => each !== stale);
      else if (watch !== undefined && !isAbsent && !running.includes(host))
        this.#run(
          vm.vmx,
          10_000,
          async () => {
            await clean(watch, stale, () => this.#check(() => failover.stale.includes(stale)));
            this.#absentSince.set(stale, Number.NEGATIVE_INFINITY);
          },
          `clean ${host} ${vm.vmx}`,
        );
    }
  }

  /** ESXi must not start a VM by itself that may have started elsewhere without a lock. The keeper does so in its place. */
  keepAutostart(observation: Observation, watch: HostWatch): void {
    const { failover } = this.#journal;
    const { known, vmware } = watch.reached;
    const status = observation.statuses.get(known.name);
    for (const vm of status?.live?.vms ?? []) {
      const isHeld = failover.autostart.includes(vm.vmx);
      if (!vm.valid || (!vm.autostart && !isHeld) || isMoving(observation, vm)) continue;
      if (
        failover.stale.some((each) => each.host === known.name && each.vm.vmx === vm.vmx) ||
        failover.down.some(({ vmx }) => vmx === vm.vmx)
      )
        continue;
      const isUnlocked = vm.disks.some(({ shared }) => shared) || status?.unlocked.get(vm.vmx);
      const mustHold =
        known.protected === true &&
        (observation.settings.toKvm?.[vm.uuid] !== undefined || isUnlocked === true);
      if (mustHold ? !vm.autostart : !isHeld || isUnlocked === undefined) continue;
      if (!isHeld) failover.autostart.push(vm.vmx);
      this.#run(
        vm.vmx,
        minuteMs,
        async () => {
          if (!(await this.#journal.save())) return;
          await this.#check(() => true);
          await vmware.setAutostart(vm.id, !mustHold);
          await watch.refresh();
          if (!mustHold) failover.autostart = failover.autostart.filter((vmx) => vmx !== vm.vmx);
        },
        `autostart ${vm.vmx} ${mustHold}`,
      );
    }
  }

  async #start(watch: HostWatch, vm: PendingVm, isFirst: boolean): Promise<void> {
    const { target } = vm;
    const isSaved = await this.#journal.save();
    // With locks, the next keeper does no harm without the journal.
    const check = (): Promise<void> =>
      this.#check(() => vm.target === target && (isSaved || vm.needs?.unlocked !== true));
    const result = await attempt(watch, vm, {
      isFirst,
      fenced: () => this.#journal.failover.hosts.flatMap(({ name, off }) => (off === undefined ? [] : name)),
      check,
      turn: () =>
        new Promise<void>((go) => {
          this.#turns.set(vm, { since: this.#host.clock.now(), go });
          this.#wake();
        }),
      onKvm: async () => {
        const now = this.#host.clock.elapsed();
        if (this.#kvm === undefined || now - this.#kvm.at > 5000)
          this.#kvm = { at: now, found: vmsOnKvm(this.#host) };
        const { defined, running } = await this.#kvm.found;
        return running.has(vm.uuid) ? defined.get(vm.uuid) : undefined;
      },
    });
    this.#turns.delete(vm);
    if (target !== undefined && vm.target === target) this.#note(vm, watch, result);
  }

  #note(vm: PendingVm, watch: HostWatch, result: Result): void {
    const target = watch.reached.known.name;
    const { failover } = this.#journal;
    const now = Math.floor(this.#host.clock.now());
    vm.damaged = result.kind === 'damaged' || undefined;
    if (result.kind === 'shut-down')
      return close(failover, vm, now, {
        outcome: 'not-wanted',
        reasons: ['Its .vmx says that it was shut down, so it stays off.'],
      });
    if (result.kind === 'on-kvm')
      return close(failover, vm, now, { outcome: 'running-elsewhere', host: result.host, reasons: [] });
    if (result.kind === 'started') {
      const [{ state }, entry] = [watch, entryIn(watch.state, vm.vmx)];
      const isCutOff = state !== undefined && entry !== undefined && !hasStorage(state, entry);
      const remedy = `Bring the storage back, or cut the power of ${target}.`;
      return this.#later(
        vm,
        15_000,
        isCutOff ? { cause: `${target} has lost its storage.`, remedy } : undefined,
      );
    }
    if (result.kind === 'unlocked') vm.needs &&= { ...vm.needs, unlocked: true };
    const reason = 'reason' in result ? result.reason : 'Its disks have no lock.';
    if (result.kind === 'open') {
      const remedy = `Look at it in VMware on ${target}. If that host hangs, cut its power.`;
      return this.#later(vm, 15_000, { cause: `Its start on ${target} has not ended. ${reason}`, remedy });
    }
    endAttempt(recordEntryOf(failover, vm), 'failed', now, reason);
    if (target !== vm.from) markStale(failover, target, vm);
    [vm.target, vm.locked] = [undefined, ['locked', 'invalid'].includes(result.kind) || undefined];
    if (result.kind === 'unlocked') return;
    if (result.kind === 'invalid' || result.kind === 'damaged')
      return this.#later(vm, 30_000, {
        cause: `${target} calls it invalid. ${reason}`,
        remedy: 'Unless it still runs somewhere, repair that file: "vmcl vmware vmx" prints its last copy.',
      });
    if (result.kind === 'locked' && watch.reached.known.workstation !== undefined)
      return this.#later(vm, 30_000, {
        cause: `${reason} Minime removes only the locks of hosts that are proved to be off.`,
        remedy: 'Find out where it runs or is open. If nowhere, remove the folders *.lck beside it.',
      });
    if (result.kind === 'locked' && entryOf(failover, vm.from)?.off !== undefined)
      return this.#later(vm, 30_000, {
        cause: `Its files are still locked, although ${vm.from} is off. Minime never breaks a lock.`,
        remedy: 'Wait: on NFS, locks can take many minutes to lapse.',
      });
    if (result.kind === 'locked') {
      const cause = `Its files are locked, so it most likely still runs on ${vm.from}. Minime never breaks a lock.`;
      return this.#later(vm, 30_000, {
        cause,
        remedy: `Repair the network of ${vm.from}, or cut its power.`,
      });
    }
    if (result.leftMark === true) vm.ignoresMark = true;
    noteFailure(vm, target, reason, now);
  }

  #later(vm: PendingVm, ms: number, why: Why | undefined): void {
    vm.nextTry = Math.floor(this.#host.clock.now()) + ms;
    if (why !== undefined)
      Object.assign(recordEntryOf(this.#journal.failover, vm), {
        outcome: 'stays-down',
        why,
        reasons: [why.cause],
        nextTry: vm.nextTry,
      });
  }

  #toKvm(observation: Observation, vm: PendingVm): void {
    const { settings, moves, now } = observation;
    const { failover } = this.#journal;
    const target = settings.toKvm?.[vm.uuid];
    // The entry of its last try must be gone, or that would count as the failure of this one.
    if (target === undefined || moves.some(({ uuid, failover }) => uuid === vm.uuid && failover)) return;
    // One at a time, so that they are listed in restart order.
    this.#run(kvmTurn, 0, async () => {
      try {
        const arriving = failover.down.flatMap((other) =>
          other.toKvm === true
            ? { ...other, to: recordEntryOf(failover, other).attempts.at(-1)?.host ?? '' }
            : [],
        );
        vm.toKvm = true;
        const isSaved = await this.#journal.save();
        const mayGo = (): boolean =>
          isSaved &&
          vm.target === undefined &&
          failover.down.includes(vm) &&
          failover.hosts.some(({ name, off }) => name === vm.from && off !== undefined);
        const { to, loss } = await handToKvm(this.#host, vm, { target, observation, arriving }, () =>
          this.#check(mayGo),
        );
        const recorded = recordEntryOf(failover, vm);
        Object.assign(recorded, {
          reasons: [loss],
          why: undefined,
          attempts: [...recorded.attempts.slice(-19), { host: to, startedAt: now }],
        });
        this.#later(vm, 15_000, undefined);
      } catch (error) {
        const { message: cause, remedy } = toErrorInfo(error);
        vm.toKvm = undefined;
        if (failover.down.includes(vm)) this.#later(vm, minuteMs, { cause, remedy });
      }
    });
  }

  /** Before each change: a keeper that has lost its role, or is about to, changes nothing. */
  async #check(stillHolds: () => boolean): Promise<void> {
    const { quorate } = await this.#host.engine.state();
    if (!quorate || this.#end.signal.aborted || !stillHolds())
      throw new MinimeError({
        kind: 'cancelled',
        message: 'This host has no quorum, cannot write its journal, or the situation has changed.',
      });
  }

  /** `pauseKey`: what waits `pauseMs` afterwards. */
  #run(key: string, pauseMs: number, work: () => Promise<void>, pauseKey = key): void {
    const { clock, log } = this.#host;
    for (const [each, at] of this.#notBefore) if (at <= clock.elapsed()) this.#notBefore.delete(each);
    if (this.busy.has(key) || this.#notBefore.has(pauseKey)) return;
    this.busy.set(key, clock.now());
    void work()
      .catch((error: unknown) =>
        log.warn({ error, what: pauseKey }, 'cannot finish a step of the failover of an ESXi host; retrying'),
      )
      .finally(() => {
        this.busy.delete(key);
        this.#notBefore.set(pauseKey, clock.elapsed() + pauseMs);
        this.#wake();
      });
  }
}
