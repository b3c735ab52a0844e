import type { Finding } from '../../../../contract/finding.ts';
import { pause } from '../../../../util/time.ts';
import { begunMessage } from '../../../cluster/notify/message.ts';
import type { HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import { isWaiting } from '../model/again.ts';
import { pastStarts } from '../model/deaths.ts';
import { vmsDown } from '../model/problems.ts';
import { isDown, type RoundState, recordNow, report, unixOffset } from '../model/roundState.ts';
import { homesToHandOver, type RoundVm, runsSomewhere } from '../model/roundVm.ts';
import { announce, withdraw } from '../plan/announce.ts';
import { unplan } from '../plan/apply.ts';
import { isAgeing, isFresh, refresh } from '../plan/freshness.ts';
import { dropGoneDisks } from '../plan/goneDisks.ts';
import { hasLeftHome, mayLeaveHome } from '../plan/place.ts';
import { isPlanningDue, planNow, refreshMembers } from '../plan/planning.ts';
import type { ReadyHome } from '../read/homes.ts';
import { Agents } from '../start/agents.ts';
import { leaveDownIfHeard } from '../start/heardElsewhere.ts';
import { launch } from '../start/launch.ts';
import { LockWatch } from '../start/locks.ts';
import { nextStarts, openTiers } from '../start/schedule.ts';
import { beginRound, type RoundOptions } from './beginRound.ts';
import { closeOrphans } from './closeRecord.ts';
import { type HomeWithContents, join, readDisks } from './join.ts';
import { isRecordElsewhere, replanLost } from './losses.ts';
import { RoundEnd } from './roundEnd.ts';
import { RoundLock } from './roundLock.ts';
import { Tasks } from './tasks.ts';
import { tryAgain } from './tryAgain.ts';
import { hasAdminRequest, takeAdminRequests } from './wishes.ts';

/** The longest pause between two passes of a round. A change wakes the round earlier. */
const tickMs = 1000;
/** How often a round checks for homes that arrived or left, and for lost hosts. */
const pollEveryMs = 2000;
/** How long a round goes without the cluster lock while members start their own VMs. */
const restMs = 2000;

/** Why `Round.run` has returned. */
type RunResult =
  /** The round has ended, at least for now. */
  | 'ended'
  /** Another host failed while VMs were being retried. The round is due again, after the new failure. */
  | 'gave-way'
  /** The round was stopped, or another host continues its record. Work that is left needs a new round. */
  | 'broken-off';

/**
 * One failover or rejoin, from its beginning until it ends or is stopped. `run` repeats one pass: it looks
 * for homes that arrived or left and for lost hosts, takes the cluster lock if it needs it, and begins the
 * tasks that are due: planning, starts and handovers. After the end, the caller runs the round again whenever
 * `isDue` finds that a VM can be retried.
 *
 * | stage | shown by | what follows |
 * |---|---|---|
 * | starting VMs | `#end.isSettled` is false | settled |
 * | settled: nothing is left to start, but VMs are still handed over | `#end.isSettled` | ended; or starting, if a VM is lost |
 * | ended: the record has its end | `state.endedAt` | retrying, if the round `isOpen` |
 * | retrying: a later `run` starts VMs again, in a record that has ended | `state.endedAt`, and `#end.isSettled` is false | settled, and ended again |
 *
 * The callers are `ownFailovers` and `rejoin`. A failover has a `watch`, which finds the homes that arrive.
 * The cluster lock lets only one owner plan at a time, so that two owners do not allocate the same memory.
 */
export class Round {
  readonly #options: RoundOptions;
  readonly #state: RoundState;
  readonly #tasks: Tasks;
  readonly #guestAgents = new Agents();
  readonly #diskLocks = new LockWatch();
  /**
   * Hosts that were silent and have not answered since. Surveys do not ask them again with a longer timeout.
   */
  readonly #timedOutHosts = new Set<string>();
  /** True while `planNow` or `refresh` is in progress. Only one of them runs at a time. */
  #planning = false;
  /** The run of `#joinArrived` that is in progress, if any. */
  #joining: Promise<void> | undefined;
  /** When `#poll` last did its checks, in monotonic time. */
  #polledAt = Number.NEGATIVE_INFINITY;
  /** True if another host failed while VMs were being retried. `run` then returns: the new VMs come first. */
  #mustGiveWay = false;
  /**
   * The quorum disks for which this round has given way to a new failure. It does so only once per disk: if a
   * disk cannot be read, the round must not give way to it for ever.
   */
  readonly #gaveWayTo = new Set<HomeDisk>();
  /** True from the beginning of a `run` until a run reaches the round's end, so also after a run gave way. */
  #isUnfinished = false;
  /** True while the round waits, without the cluster lock, for members to start their own VMs. */
  #resting = false;
  /** Becomes true, for good, once this round may place VMs on the same hosts as other owners. */
  #needsClusterLock = false;
  readonly #clusterLock: RoundLock;
  readonly #end: RoundEnd;

  private constructor(options: RoundOptions, state: RoundState) {
    this.#options = options;
    this.#state = state;
    this.#tasks = new Tasks(state);
    const { signal, show, onSettled } = options;
    this.#clusterLock = new RoundLock({
      state,
      signal,
      show,
      onTrouble: (error) => this.#tasks.failed(error),
    });
    this.#end = new RoundEnd({
      state,
      silent: this.#timedOutHosts,
      releaseLock: () => this.#clusterLock.giveBack(),
      ...(onSettled === undefined ? {} : { onSettled }),
    });
  }

  /**
   * Reads the quorum disks of these homes, and begins or continues their failover. No VM starts before `run`.
   * `round` is undefined if none of the disks can be read, or if none has a VM that needs anything done.
   */
  static async begin(
    options: RoundOptions,
    homes: readonly ReadyHome[],
  ): Promise<{ round?: Round; unreadable: Finding[] }> {
    const { world } = options;
    const { begun, unreadable } = await beginRound(options, homes);
    if (begun === undefined) return { unreadable };
    const { state, due, isContinued } = begun;
    const round = new Round(options, state);
    await refreshMembers(state).catch((error: unknown) => round.#tasks.failed(error));
    await options.onBegin(state);
    // Earlier failovers of these homes may have left their records open.
    for (const { home } of due) await closeOrphans(world, home.disk.home, state.notes.id, state.members);
    await round.#join(due);
    const record = recordNow(state);
    // The admins are not notified again if the failover only continues after this host's process restarted,
    // or only serves their own request.
    const isNewFailover = record.kind === 'failover' && !isContinued && state.byAdmin !== true;
    if (isNewFailover) world.notify(begunMessage(record));
    return { round, unreadable };
  }

  /** Call this when another round continues with the VMs of this one. */
  async replaced(): Promise<void> {
    await withdraw(this.#state);
  }

  /** The quorum disks that this round still works on. */
  get disks(): ReadonlySet<HomeDisk> {
    return new Set(this.#state.notes.disks.values());
  }

  /**
   * True if the round still has a disk, and work left: its last run did not reach the end, or some VMs are
   * down and should run, or are not handed over yet. Call `run` again once `isDue` resolves with true.
   */
  get isOpen(): boolean {
    const { notes, vms } = this.#state;
    return notes.disks.size > 0 && (this.#isUnfinished || vms.some((vm) => this.#hasWorkLeft(vm)));
  }

  /** True if an admin has a request for VMs that this round has given up. Never rejects. */
  async hasAdminRequest(): Promise<boolean> {
    return this.#state.notes.disks.size > 0 && (await hasAdminRequest(this.#state));
  }

  /** True if this round must still start the VM or hand it over. */
  isResponsibleFor(uuid: string): boolean {
    return this.#state.vms.some((vm) => vm.uuid === uuid && this.#hasWorkLeft(vm));
  }

  #hasWorkLeft(vm: RoundVm): boolean {
    return isDown(this.#state, vm) || homesToHandOver(vm).length > 0;
  }

  /** Number of VMs that run, whether this round started them or found them running. */
  get running(): number {
    return this.#state.vms.filter(runsSomewhere).length;
  }

  /** VMs that are down for now, for the UI. */
  get down(): Finding[] {
    return vmsDown(this.#state.vms.filter(isWaiting), unixOffset(this.#state));
  }

  /** True if the round should run again now. The VMs to retry are prepared for that run. Never rejects. */
  async isDue(): Promise<boolean> {
    try {
      return this.#isUnfinished || (await tryAgain(this.#state));
    } catch (error) {
      this.#tasks.failed(error);
      return false;
    }
  }

  /** Works on the VMs until nothing more can be done now. */
  async run(): Promise<RunResult> {
    const { signal, world } = this.#options;
    this.#end.reopen();
    this.#withdrawOldPlans();
    this.#mustGiveWay = false;
    this.#isUnfinished = true;
    this.#state.runs = true;
    try {
      while (!signal.aborted) {
        await this.#poll();
        if (this.#mustGiveWay) return 'gave-way';
        if (this.#isContinuedElsewhere()) break;
        if (!this.#resting) {
          const isReady = await this.#takeLockIfNeeded();
          if (!isReady) break;
        }
        this.#startTasks();
        await this.#options.show();
        if (await this.#end.endIfDone({ hasTasks: this.#tasks.size > 0 })) {
          this.#isUnfinished = false;
          return 'ended';
        }
        await pause(world.clock, tickMs, { signal, woken: this.#state.bell.wait() });
      }
      await this.#tasks.finish();
      return 'broken-off';
    } finally {
      // A round announces the VMs that it is about to start, and other owners leave those VMs alone. Once
      // `runs` is deleted, `announce` withdraws them.
      delete this.#state.runs;
      await announce(this.#state).catch((error: unknown) => this.#tasks.failed(error));
      await this.#clusterLock.giveBack();
    }
  }

  /** Drops the plans of the last run. They were not announced since, so other owners may have planned too. */
  #withdrawOldPlans(): void {
    const { world, vms } = this.#state;
    // An earlier owner may have asked the planned host to start the VM, and `unplan` then has it looked for
    // there. With `patientMs` 0, the first survey that does not show the VM proves that it has not started.
    const check = { since: world.clock.elapsed(), patientMs: 0 };
    for (const vm of vms) if (vm.phase === 'planned') unplan(world.log, vm, check);
  }

  /**
   * True if all quorum disks have moved away, or the disk of the first home, whose holder owns the record.
   */
  #isContinuedElsewhere(): boolean {
    return this.#state.notes.disks.size === 0 || isRecordElsewhere(this.#state);
  }

  /** Adds the VMs of these homes to the round, and tells the watch that their failover has begun. */
  async #join(read: readonly HomeWithContents[]): Promise<void> {
    await join(this.#state, read);
    await takeAdminRequests(this.#state);
    for (const { home } of read) this.#options.watch?.done(home);
  }

  /**
   * Takes the cluster lock if the round needs it. A failover needs it until nothing is left to start. A
   * rejoin needs it only once a VM may go to another host. False if the round was stopped while it waited.
   */
  async #takeLockIfNeeded(): Promise<boolean> {
    const { atHome, vms, world } = this.#state;
    if (this.#end.isSettled) return true;
    const now = world.clock.elapsed();
    const mayGoElsewhere = (vm: RoundVm): boolean =>
      mayLeaveHome(vm, now) || hasLeftHome(vm) || (vm.chosen !== undefined && vm.chosen !== world.self);
    this.#needsClusterLock ||= !atHome || vms.some(mayGoElsewhere);
    return !this.#needsClusterLock || (await this.#clusterLock.take());
  }

  /** Handles homes that arrived or left, and hosts that were lost. */
  async #poll(): Promise<void> {
    const { world } = this.#options;
    if (world.clock.elapsed() - this.#polledAt < pollEveryMs) return;
    this.#polledAt = world.clock.elapsed();
    try {
      await dropGoneDisks(this.#state);
      await this.#addNewHomes();
      await refreshMembers(this.#state);
      const hasLostRunningVm = await replanLost(this.#state, this.#options.handover);
      if (hasLostRunningVm) this.#end.reopen();
    } catch (error) {
      this.#tasks.failed(error);
    }
  }

  /** Adds the homes that have arrived. Concurrent callers share one run. */
  #addNewHomes(): Promise<void> {
    this.#joining ??= this.#joinArrived().finally(() => {
      this.#joining = undefined;
    });
    return this.#joining;
  }

  async #joinArrived(): Promise<void> {
    const { watch } = this.#options;
    if (watch === undefined || this.#end.isSettled) return;
    const arrived = await watch.poll();
    // A host that fails now does not join a failover that has ended, or that another host continues by now.
    if (this.#state.endedAt !== undefined) {
      this.#mustGiveWay ||= arrived.some(({ disk }) => !this.#gaveWayTo.has(disk));
      for (const { disk } of arrived) this.#gaveWayTo.add(disk);
      return;
    }
    await dropGoneDisks(this.#state);
    if (!isRecordElsewhere(this.#state)) await this.addHomes(arrived);
  }

  /**
   * Takes care of the VMs of these homes from now on. A home that this round already handles may be passed
   * again, to add VMs.
   */
  async addHomes(homes: readonly ReadyHome[]): Promise<void> {
    const { readOptions, world } = this.#options;
    const read = await readDisks(homes, readOptions, (_home, finding) => report(this.#state, finding));
    if (read.length === 0) return;
    this.#state.past = pastStarts(await world.records());
    await this.#join(read);
  }

  /**
   * Begins the work that is due, without waiting for it: planning, starts, handovers, and polls of guest
   * agents and disk locks.
   */
  #startTasks(): void {
    const { vms, policy, world } = this.#state;
    const { signal, handover, otherHosts } = this.#options;
    if (!this.#planning && isPlanningDue(this.#state)) this.#startPlanning();
    // The VMs of a tier may start only once all earlier tiers are ready.
    const tiers = openTiers(vms, policy, this.#guestAgents, world.clock.elapsed(), otherHosts?.members);
    this.#startVms(nextStarts(vms, tiers, policy.failover.startsPerHost));
    handover.offer(this.#state);
    const polls = [
      this.#guestAgents.ask(this.#state, tiers, signal),
      this.#diskLocks.poll(this.#state, signal),
      vms.some(({ phase, tier }) => phase === 'planned' && !tiers.has(tier)) ? otherHosts?.look() : undefined,
    ];
    for (const poll of polls) if (poll !== undefined) this.#tasks.add(poll);
  }

  #startPlanning(): void {
    const { world, signal } = this.#options;
    this.#planning = true;
    this.#tasks.add(
      planNow(this.#state, this.#timedOutHosts, () => this.#addNewHomes())
        // `later` means that members are still starting their own VMs.
        .then((result) => (result === 'later' ? this.#rest() : undefined))
        .catch(async (error: unknown) => {
          this.#tasks.failed(error);
          await pause(world.clock, tickMs, { signal });
        })
        .finally(() => {
          this.#planning = false;
        }),
    );
  }

  /** Launches these VMs if the last survey is fresh. An old survey may lack a VM that runs by now. */
  #startVms(due: readonly RoundVm[]): void {
    const { vms } = this.#state;
    const { signal } = this.#options;
    if (due.length > 0 && !isFresh(this.#state)) {
      this.#renewSurvey(due);
      return;
    }
    // A VM stays down if the heartbeat of another host shows that it may be running there.
    const { startable } = leaveDownIfHeard(this.#state, due);
    for (const vm of startable) this.#tasks.add(launch(this.#state, vm, () => !signal.aborted));
    // The hosts are asked early, while the current starts are in progress, so that the next starts need not
    // wait for the answers.
    const stillPlanned = vms.filter(({ phase }) => phase === 'planned');
    if (stillPlanned.length > 0 && isAgeing(this.#state)) this.#renewSurvey(stillPlanned);
  }

  /** Releases the cluster lock for a while: members may need it to start their own VMs. */
  async #rest(): Promise<void> {
    this.#resting = true;
    await this.#clusterLock.giveBack();
    await pause(this.#options.world.clock, restMs, { signal: this.#options.signal });
    this.#resting = false;
  }

  /** Renews the survey for these planned VMs, unless the hosts are being asked already. */
  #renewSurvey(due: readonly RoundVm[]): void {
    if (this.#planning) return;
    this.#planning = true;
    this.#tasks.add(
      refresh(this.#state, due).finally(() => {
        this.#planning = false;
      }),
    );
  }
}
