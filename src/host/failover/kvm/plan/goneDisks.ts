import { setPhase } from '../model/phase.ts';
import { notHandedOver } from '../model/problems.ts';
import { clear, explain, type RoundState } from '../model/roundState.ts';
import { isSettled, type RoundVm } from '../model/roundVm.ts';
import { announce } from './announce.ts';

/**
 * If a quorum disk has moved to another host, that host continues its failover. So this round forgets the
 * disk, and gives up the VMs that are on none of its other disks. The round calls this at each poll.
 */
export async function dropGoneDisks(state: RoundState): Promise<void> {
  await forgetGoneDisks(state);
  await releaseVmsWithoutDisk(state);
}

/** Removes the quorum disks that are no longer mounted here from the round. */
export async function forgetGoneDisks({ notes, world }: RoundState): Promise<void> {
  for (const disk of notes.disks.values()) if (!(await world.isMounted(disk))) notes.disks.delete(disk.home);
}

/**
 * Gives up the VMs that are on none of the quorum disks that the round still has. All of them are released
 * before the first `await`, so the round cannot start one of them in between.
 */
export async function releaseVmsWithoutDisk(state: RoundState): Promise<void> {
  const { notes, vms } = state;
  let isAnyReleased = false;
  for (const vm of vms) {
    // A VM that is starting is not released yet: the record must still show how its start ends.
    if (vm.released === true || vm.phase === 'starting') continue;
    const [firstHome, ...otherHomes] = vm.homes.filter((home) => notes.disks.has(home));
    if (firstHome === undefined) {
      release(state, vm);
      isAnyReleased = true;
    } else {
      // The VM is on a disk that is still here, so it stays in the round.
      vm.homes = [firstHome, ...otherHomes];
    }
  }
  // The host that has the disk now does not start a VM while this round announces that VM as about to start.
  // A new announcement leaves the released VMs out.
  if (isAnyReleased) await announce(state);
}

/**
 * Leaves the VM to the host that has its quorum disk now. This round neither retries it nor hands it over.
 */
function release(state: RoundState, vm: RoundVm): void {
  // The VM and its new host identify the problem, so its home and its cause are left empty.
  if (vm.host !== undefined) clear(state, notHandedOver(vm.name, '', vm.host, ''));
  vm.released = true;
  delete vm.retry;
  delete vm.heldBack;
  delete vm.mayComeUpOn;
  // A VM that already runs, or is otherwise dealt with, keeps its phase for the record.
  if (isSettled(vm)) return;
  setPhase(state.world.log, vm, 'down', `the quorum disk of ${vm.homes[0]} moved to another host`);
  vm.why = { cause: `The quorum disk of ${vm.homes[0]} was moved to another host, which continues.` };
  explain(vm, vm.why.cause);
}
