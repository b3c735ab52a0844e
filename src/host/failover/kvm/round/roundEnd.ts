import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';
import { endDrill } from '../../../cluster/history/drillMark.ts';
import { runAgainMessage } from '../../../cluster/notify/message.ts';
import { survey } from '../../../cluster/survey/survey.ts';
import type { NamedVm } from '../../../store/register/entry.ts';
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
/** How long after this owner began the round its end may wait for silent members, which may have room. */
const silentMs = 60_000;
/** How often the VMs that found no host are planned again during that wait. */
const retryMs = 10_000;

interface RoundEndOptions extends Pick<RoundOptions, 'onSettled'> {
  state: RoundState;
  /** Members that do not answer. */
  silent: ReadonlySet<string>;
  /** Lets other owners plan. */
  releaseLock: () => Promise<void>;
}

/**
 * Ends a round. The round calls `endIfDone` in each pass. The round is first settled, which means that
 * nothing is left to start, and ends once its VMs are handed over too, or the handover has had its time. A
 * round that retries VMs ends again after each retry.
 */
export class RoundEnd {
  readonly #options: RoundEndOptions;
  readonly #notifier = new EndNotifier();
  /**
   * Since when nothing has been left to start, in monotonic time. Undefined while the round is not settled.
   */
  #settledAt: number | undefined;
  #hasCalledOnSettled = false;
  /** When `#planAgainIfDue` last had VMs planned again, in monotonic time. */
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
   * Ends the round if nothing more can be done for now, and returns true in that case. `hasTasks` is true
   * while starts or other tasks are in progress.
   */
  async endIfDone({ hasTasks }: { hasTasks: boolean }): Promise<boolean> {
    const { state, releaseLock, onSettled } = this.#options;
    const { vms, world } = state;
    if (hasTasks || !vms.every(isSettled)) {
      this.#settledAt = undefined;
      return false;
    }
    const now = world.clock.elapsed();
    const isFirstEnd = state.endedAt === undefined;
    const withoutHost = vms.filter(foundNoHost);
    if (isFirstEnd && withoutHost.length > 0 && this.#maySilentHostsAnswer(now)) {
      this.#planAgainIfDue(withoutHost, now);
      return false;
    }
    if (this.#settledAt === undefined) {
      // Nothing more will be planned, so other owners need not wait until everything is handed over.
      this.#settledAt = now;
      await releaseLock();
      if (!this.#hasCalledOnSettled) await onSettled?.();
      this.#hasCalledOnSettled = true;
    }
    const isHandingOver = vms.some((vm) => homesToHandOver(vm).length > 0);
    if (isHandingOver && now - this.#settledAt < handoverMs) return false;
    // `tryAgain` checks the VMs periodically after the end, and counts its period from `lookedAt`.
    if (isFirstEnd) state.lookedAt = now;
    state.endedAt ??= Math.floor(world.clock.now());
    // The record is saved on this host before the journals say `ended`, so that an ended failover is not
    // examined again (see `closeEnded`).
    await world.saveRecord(recordNow(state));
    const endedHomes = homesWithoutDoubt(state.losses.keys(), vms);
    if (endedHomes.length > 0) await state.notes.write(endedHomes, { what: 'ended' });
    changed(state);
    const record = recordNow(state);
    await this.#notifier.notify(state, record, { isFirstEnd });
    if (isFirstEnd && record.drill !== undefined) await endDrill(world.engine, record.failed);
    return true;
  }

  /** True while the first end may wait for silent members, which may have room once they answer. */
  #maySilentHostsAnswer(now: number): boolean {
    const { state, silent } = this.#options;
    return silent.size > 0 && now - state.joinedAt <= silentMs;
  }

  /** Has these VMs planned again, unless the last call that did so was less than `retryMs` ago. */
  #planAgainIfDue(vms: readonly RoundVm[], now: number): void {
    if (now - this.#retriedAt < retryMs) return;
    this.#retriedAt = now;
    for (const vm of vms) {
      setPhase(this.#options.state.world.log, vm, 'to-plan', 'silent hosts may have room by now');
      vm.reasons = [];
    }
  }
}

/** True if the VM is down because the last plan had no host for it, and no start of it is in doubt. */
const foundNoHost = ({ phase, noHost, mayComeUpOn }: RoundVm): boolean =>
  phase === 'down' && noHost === true && mayComeUpOn === undefined;

/**
 * Returns the homes whose journals may end. A journal stays open while one of its VMs may still come up on
 * some host: the next owner must know of such starts, and it disregards a journal that has ended.
 */
function homesWithoutDoubt(homes: Iterable<string>, vms: readonly RoundVm[]): string[] {
  const inDoubt = vms.filter(({ phase, mayComeUpOn }) => phase === 'down' && mayComeUpOn !== undefined);
  return [...homes].filter((home) => !inDoubt.some((vm) => vm.homes.includes(home)));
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
  #reportedDown: ReadonlySet<string> = new Set();

  /**
   * Sends the message that is due, if any, and raises or ends the alarms of the failed hosts. An alarm is the
   * cluster's note of the VMs that were reported as down. `isFirstEnd` is true if the failover ends for the
   * first time.
   */
  async notify(
    state: RoundState,
    record: FailoverRecord,
    { isFirstEnd }: { isFirstEnd: boolean },
  ): Promise<void> {
    const { vms, world } = state;
    const now = world.clock.elapsed();
    // A rejoin puts off its message about a VM for `quietMs`, because it is sure to try again and to get here
    // again. A failover must not do so: it makes no further try while no host has room.
    const isPutOff = (vm: RoundVm): boolean =>
      state.atHome && isWaiting(vm) && now - (vm.retry?.since ?? now) < quietMs;
    const down = vms.filter((vm) => isDown(state, vm));
    const message = outcomeMessage(record, {
      isFirstEnd: isFirstEnd && state.byAdmin !== true,
      hasNewlyDown: down.some((vm) => !this.#reportedDown.has(vm.uuid) && !isPutOff(vm)),
    });
    if (message !== undefined) world.notify(message);
    if (down.length > 0) {
      if (message === undefined) return;
      this.#reportedDown = new Set(down.map(({ uuid }) => uuid));
      await raiseAlarms(state, record);
      return;
    }
    this.#reportedDown = new Set();
    // No VM is down any more. `endAlarm` returns the VMs that the alarm named, or undefined if there was
    // none.
    const endedAlarms = await Promise.all(record.failed.map((home) => world.endAlarm(home)));
    const hadAlarm = endedAlarms.some((alarmVms) => alarmVms !== undefined);
    // If a message has just been sent, the admins get no second one about the end of the alarms.
    if (hadAlarm && message === undefined) {
      const vmsOfAlarms = endedAlarms.flatMap((alarmVms) => alarmVms ?? []);
      await followUpEndedAlarms(state, record, vmsOfAlarms);
    }
  }
}

/** Notifies the admins that the alarms about `vmsOfAlarms` have ended, or passes them on to other hosts. */
async function followUpEndedAlarms(
  state: RoundState,
  record: FailoverRecord,
  vmsOfAlarms: readonly NamedVm[],
): Promise<void> {
  const { vms, world } = state;
  // The VMs that this round has started are known to run. The other VMs of the alarms must be checked.
  const started = new Set(vms.filter(({ phase }) => phase === 'running').map(({ uuid }) => uuid));
  const toCheck = vmsOfAlarms.filter(({ uuid }) => !started.has(uuid));
  // If another host has taken over a VM and does not run it, the alarm continues under that host's name.
  const newHosts = await newHostsWithVmsDown(state, record);
  for (const host of newHosts) await raiseAlarm(world, host, toCheck);
  if (newHosts.length === 0)
    await notifyEndOfAlarm(world, record.failed, toCheck, (running) => runAgainMessage(record, running));
}

/**
 * Raises the alarm of each failed host. An alarm names all VMs of its host that the message calls down. That
 * includes VMs that no failover waits for, such as VMs with a local disk.
 */
async function raiseAlarms(state: RoundState, { failed }: FailoverRecord): Promise<void> {
  // `isDown` covers only the VMs that this round may yet start, so the two phases add those that it never
  // will.
  const allDown = state.vms.filter((vm) => isDown(state, vm) || ['down', 'refused'].includes(vm.phase));
  for (const home of failed) {
    const vmsOfHome = allDown.filter(({ homes }) => homes.includes(home)).map(({ figures }) => figures);
    await raiseAlarm(state.world, home, vmsOfHome);
  }
}

/**
 * Returns the hosts that have taken over a VM of this round, and do not run it. A VM leaves the run record
 * once another host has taken its replica, even if it fails to start there. That host reports the VM from
 * then on.
 */
async function newHostsWithVmsDown(
  { vms, world }: RoundState,
  { failed }: FailoverRecord,
): Promise<string[]> {
  // These VMs are not in the run record, or have been withdrawn from it.
  const withdrawn = new Set(vms.filter(({ phase }) => phase === 'not-wanted').map(({ uuid }) => uuid));
  if (withdrawn.size === 0) return [];
  const takenOver = (await world.missingVms()).filter(
    ({ uuid, host }) => withdrawn.has(uuid) && !failed.includes(host),
  );
  const { surveys } = await survey(world.peers, world.clock, hostsOf(takenOver));
  const running = new Set(surveys.flatMap((each) => each.running.map(({ uuid }) => uuid)));
  return hostsOf(takenOver.filter(({ uuid }) => !running.has(uuid)));
}

const hostsOf = (vms: readonly { host: string }[]): string[] => [...new Set(vms.map(({ host }) => host))];
