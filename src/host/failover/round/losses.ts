import type { Handover } from '../hand-over/handover.ts';
import { type BoardVm, homesToHandOver, isSettled } from '../model/board.ts';
import { setPhase } from '../model/phase.ts';
import { notHandedOver } from '../model/problems.ts';
import { clear, explain, type RoundState } from '../model/roundState.ts';
import { announce } from '../plan/announce.ts';
import { free, unplan } from '../plan/apply.ts';
import { hostsInDoubt } from '../plan/check.ts';
import { lookForAbsent } from '../plan/planning.ts';

/**
 * If a disk moved to another host, that host continues. Drops the VMs of that disk that we have not started.
 */
export async function dropGoneDisks(state: RoundState): Promise<void> {
  const { notes, vms, world } = state;
  for (const disk of notes.disks.values()) if (!(await world.isMounted(disk))) notes.disks.delete(disk.home);
  let isAnyReleased = false;
  for (const vm of vms) {
    // The record must still show what becomes of a start in progress.
    if (vm.released === true || vm.phase === 'starting') continue;
    const left = vm.homes.filter((home) => notes.disks.has(home));
    if (left.length > 0) vm.homes = left;
    else {
      release(state, vm);
      isAnyReleased = true;
    }
  }
  // The other host does not start a VM that we have announced.
  if (isAnyReleased) await announce(state);
}

/**
 * True if the quorum disk of the first home moved to another host before the failover ended. Whoever has that disk
 * continues the record, so this host needs another one for the rest.
 */
export const isRecordElsewhere = ({ losses, notes }: RoundState): boolean => {
  const [first = ''] = losses.keys();
  return !notes.disks.has(first) && !notes.hasEndedFor(first);
};

function release(state: RoundState, vm: BoardVm): void {
  clear(state, notHandedOver(vm.name, '', vm.host ?? '', ''));
  vm.released = true;
  delete vm.again;
  delete vm.heldBack;
  delete vm.mayComeUpOn;
  if (isSettled(vm)) return;
  setPhase(state.world.log, vm, 'down', `the quorum disk of ${vm.homes[0]} moved to another host`);
  vm.why = { cause: `The quorum disk of ${vm.homes[0]} was moved to another host, which continues.` };
  explain(vm, vm.why.cause);
}

/**
 * Plans VMs again that ran, or were going to start, on hosts that have died since, and that had not been
 * handed over to those hosts' disks yet. True if there were any.
 */
export async function replanLost(state: RoundState, handover: Handover): Promise<boolean> {
  const { vms, notes, members, world } = state;
  await abandonStarts(state);
  const doubtful = hostsInDoubt(vms, new Set(members));
  if (doubtful.length === 0) return false;
  const { empty } = await lookForAbsent(state, vms);
  let found = false;
  for (const vm of vms) {
    const { host, phase } = vm;
    if (host === undefined || !doubtful.includes(host)) continue;
    if (phase === 'planned') unplan(world.log, vm, { since: world.clock.elapsed(), patientMs: 0 });
    if (!empty.has(host) || homesToHandOver(vm).length === 0) continue;
    found = true;
    handover.forget(vm);
    explain(vm, `${host} died before it was handed over to it.`);
    await notes.write(vm.homes, { what: 'lost', uuid: vm.uuid, host, reason: `${host} is down.` });
    free(world.log, vm, `${host} died before the handover`);
  }
  return found;
}

/** A fenced host no longer answers: does not wait for its starts to time out. */
async function abandonStarts({ vms, starts, members, world }: RoundState): Promise<void> {
  for (const { uuid, host, phase } of vms) {
    if (phase !== 'starting' || host === undefined || members.includes(host)) continue;
    if ((await world.engine.lossOf(host)).state === 'fenced') starts.get(uuid)?.abort();
  }
}
