import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';
import { endDrill } from '../../../cluster/history/drillMark.ts';
import { runAgainMessage } from '../../../cluster/notify/message.ts';
import { survey } from '../../../cluster/survey/survey.ts';
import { raiseAlarm } from '../../shared/alarm.ts';
import { outcomeMessage } from '../../shared/report.ts';
import { isWaiting } from '../model/again.ts';
import { setPhase } from '../model/phase.ts';
import { changed, isDown, type RoundState, recordNow } from '../model/roundState.ts';
import { homesToHandOver, isSettled, type RoundVm } from '../model/roundVm.ts';
import { notifyEndOfAlarm } from './allClear.ts';
import type { RoundOptions } from './beginRound.ts';

/**
 * Once nothing has been left to start for this long, the failover counts as ended, even if handovers
 * continue.
 */
const handoverMs = 30_000;
/**
 * While a member is silent, the VMs that found no host are planned again every `retryMs`, until this owner
 * has worked for `silentMs`.
 */
const silentMs = 60_000;
const retryMs = 10_000;

interface RoundEndOptions extends Pick<RoundOptions, 'onSettled'> {
  state: RoundState;
  /** Members that do not answer. */
  silent: ReadonlySet<string>;
  /** Lets other owners plan. */
  releaseLock: () => Promise<void>;
}

/** Finds out when a round is over, and writes that down. */
export class RoundEnd {
  readonly #options: RoundEndOptions;
  readonly #notifier = new EndNotifier();
  #settledAt: number | undefined;
  #hasCalledOnSettled = false;
  #retriedAt = Number.NEGATIVE_INFINITY;

  constructor(options: RoundEndOptions) {
    this.#options = options;
  }

  /** True if nothing is left to start. VMs may still have to be handed over. */
  get isSettled(): boolean {
    return this.#settledAt !== undefined;
  }

  /** Call this when there is something to start again. */
  reopen(): void {
    this.#settledAt = undefined;
  }

  /**
   * True if the round is over for now. In that case this method has also saved the record, journaled the end
   * and notified the admins. `isWorking` is true while starts or other tasks are in progress.
   */
  async isOver(isWorking: boolean): Promise<boolean> {
    const { state, releaseLock, onSettled } = this.#options;
    const { vms, world, notes, losses } = state;
    if (isWorking || !vms.every(isSettled)) {
      this.#settledAt = undefined;
      return false;
    }
    const now = world.clock.elapsed();
    const isFirstEnd = state.endedAt === undefined;
    if (isFirstEnd && this.#mayGetHosts(now)) return false;
    if (this.#settledAt === undefined) {
      // Nothing more will be planned, so other owners need not wait until everything is handed over.
      this.#settledAt = now;
      await releaseLock();
      if (!this.#hasCalledOnSettled) await onSettled?.();
      this.#hasCalledOnSettled = true;
    }
    if (vms.some((vm) => homesToHandOver(vm).length > 0) && now - this.#settledAt < handoverMs) return false;
    // The periodic checks of the VMs after the end count from now.
    if (isFirstEnd) state.lookedAt = now;
    state.endedAt ??= Math.floor(world.clock.now());
    // The record is saved on this host before the journals say `ended`, so that an ended failover is not
    // examined again (see `closeEnded`).
    await world.saveRecord(recordNow(state));
    // A journal stays open while one of its VMs may still come up on some host. The next owner must know of
    // such starts, and it disregards a journal that has ended.
    const inDoubt = vms.filter(({ phase, mayComeUpOn }) => phase === 'down' && mayComeUpOn !== undefined);
    const endedHomes = [...losses.keys()].filter(
      (home) => !inDoubt.some(({ homes }) => homes.includes(home)),
    );
    if (endedHomes.length > 0) await notes.write(endedHomes, { what: 'ended' });
    changed(state);
    const record = recordNow(state);
    await this.#notifier.tell(state, record, isFirstEnd);
    if (isFirstEnd && record.drill !== undefined) await endDrill(world.engine, record.failed);
    return true;
  }

  /**
   * True while silent hosts may still answer and have room. Until then, VMs without a host are planned again
   * from time to time.
   */
  #mayGetHosts(now: number): boolean {
    const { state, silent } = this.#options;
    const waiting = state.vms.filter(
      ({ phase, noHost, mayComeUpOn }) => phase === 'down' && noHost === true && mayComeUpOn === undefined,
    );
    if (waiting.length === 0 || silent.size === 0) return false;
    if (now - state.joinedAt > silentMs) return false;
    if (now - this.#retriedAt < retryMs) return true;
    this.#retriedAt = now;
    for (const vm of waiting) {
      setPhase(state.world.log, vm, 'to-plan', 'silent hosts may have room by now');
      vm.reasons = [];
    }
    return true;
  }
}

/**
 * How long a rejoin retries a VM before it notifies the admins. A VM that starts at the second or third try
 * after a boot is not worth waking an admin.
 */
const quietMs = 60_000;

/**
 * Notifies the admins how a failover ended: once for each VM that stays down, and once when all of them run,
 * not at every try.
 */
class EndNotifier {
  /** UUIDs of the VMs that have been reported to the admins as down. */
  #told: ReadonlySet<string> = new Set();

  /**
   * Sends the message that is due, if any, and raises or ends the alarms of the failed hosts. An alarm is the
   * cluster's note of the VMs that were reported as down. `isFirstEnd` is true if the failover ends for the
   * first time.
   */
  async tell(state: RoundState, record: FailoverRecord, isFirstEnd: boolean): Promise<void> {
    const { vms, world } = state;
    const now = world.clock.elapsed();
    // Only a rejoin may put off its message for `quietMs`, because it is sure to try again and to get here
    // again. A failover makes no further try while no host has room.
    const isNews = (vm: RoundVm): boolean =>
      !this.#told.has(vm.uuid) &&
      (!state.atHome || !isWaiting(vm) || now - (vm.retry?.since ?? now) >= quietMs);
    const down = vms.filter((vm) => isDown(state, vm));
    const message = outcomeMessage(record, {
      isFirstEnd: isFirstEnd && state.byAdmin !== true,
      hasNewlyDown: down.some(isNews),
    });
    if (message !== undefined) world.notify(message);
    if (down.length > 0) {
      if (message === undefined) return;
      this.#told = new Set(down.map(({ uuid }) => uuid));
      // The alarm names all VMs that the message calls down. That includes VMs that no failover waits for,
      // such as those with a local disk.
      const reported = vms.filter((vm) => isDown(state, vm) || ['down', 'refused'].includes(vm.phase));
      for (const home of record.failed)
        await raiseAlarm(
          world,
          home,
          reported.filter(({ homes }) => homes.includes(home)).map(({ figures }) => figures),
        );
      return;
    }
    this.#told = new Set();
    // No VM is down any more. Each ended alarm has the VMs that it named; a home without an alarm gives
    // undefined.
    const endedAlarms = await Promise.all(record.failed.map((home) => world.endAlarm(home)));
    if (message !== undefined || endedAlarms.every((each) => each === undefined)) return;
    // The VMs that this round has started are known to run. The other VMs of the alarms must be checked.
    const started = new Set(vms.filter(({ phase }) => phase === 'running').map(({ uuid }) => uuid));
    const reportedDown = endedAlarms.flatMap((each) => each ?? []).filter(({ uuid }) => !started.has(uuid));
    const heirs = await heirsWithVmsDown(state, record);
    for (const heir of heirs) await raiseAlarm(world, heir, reportedDown);
    if (heirs.length === 0)
      await notifyEndOfAlarm(world, record.failed, reportedDown, (running) =>
        runAgainMessage(record, running),
      );
  }
}

/**
 * Returns the hosts that have taken over a VM of this round, and do not run it. A VM leaves the run record
 * once another host has taken its replica, even if it fails to start there. That host reports the VM from
 * then on.
 */
async function heirsWithVmsDown({ vms, world }: RoundState, { failed }: FailoverRecord): Promise<string[]> {
  const withdrawn = new Set(vms.flatMap(({ uuid, phase }) => (phase === 'not-wanted' ? uuid : [])));
  if (withdrawn.size === 0) return [];
  const taken = (await world.missingVms()).filter(
    ({ uuid, host }) => withdrawn.has(uuid) && !failed.includes(host),
  );
  const { surveys } = await survey(world.peers, world.clock, [...new Set(taken.map(({ host }) => host))]);
  const running = new Set(surveys.flatMap((each) => each.running.map(({ uuid }) => uuid)));
  return [...new Set(taken.flatMap(({ uuid, host }) => (running.has(uuid) ? [] : host)))];
}
