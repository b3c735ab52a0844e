import { setPhase } from '../model/phase.ts';
import { notHandedOver } from '../model/problems.ts';
import { clear, explain, type RoundState } from '../model/roundState.ts';
import { isSettled, type RoundVm } from '../model/roundVm.ts';
import { announce } from './announce.ts';

/**
 * If a disk moved to another host, that host continues. Drops the VMs of that disk that we have not started.
 */
export async function dropGoneDisks(state: RoundState): Promise<void> {
  await forgetGoneDisks(state);
  await releaseVmsWithoutDisk(state);
}

export async function forgetGoneDisks({ notes, world }: RoundState): Promise<void> {
  for (const disk of notes.disks.values()) if (!(await world.isMounted(disk))) notes.disks.delete(disk.home);
}

/** The VMs are released before this first waits, so the round cannot start one of them in between. */
export async function releaseVmsWithoutDisk(state: RoundState): Promise<void> {
  const { notes, vms } = state;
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

function release(state: RoundState, vm: RoundVm): void {
  clear(state, notHandedOver(vm.name, '', vm.host ?? '', ''));
  vm.released = true;
  delete vm.retry;
  delete vm.heldBack;
  delete vm.mayComeUpOn;
  if (isSettled(vm)) return;
  setPhase(state.world.log, vm, 'down', `the quorum disk of ${vm.homes[0]} moved to another host`);
  vm.why = { cause: `The quorum disk of ${vm.homes[0]} was moved to another host, which continues.` };
  explain(vm, vm.why.cause);
}
