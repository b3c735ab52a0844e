import type { VmInDoubt } from '../../../../contract/host-api/survey.ts';
import type { RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';

/*
 * Several owners may want to start the same VM, because it is on more than one quorum disk. So each owner
 * *announces* the VMs that it is about to start before it asks the hosts, and every survey of its host shows
 * the announcement. If two owners ask at the same time, at least one learns of the other and waits.
 *
 * A VM that may be running on a host that does not answer is not announced: two owners that wait for each
 * other's unresolved starts would wait for ever. The VM is reported as *in doubt* instead, with that host.
 * Other owners then ask that host themselves, and wait only for its answer.
 */

/** Replaces this round's announcement with the VMs that it is about to start now, and returns their UUIDs. */
export async function announce(state: RoundState): Promise<ReadonlySet<string>> {
  const { vms, runs, yields, world, notes, isOver } = state;
  if (isOver === true) return new Set();
  const now = world.clock.elapsed();
  // A round starts nothing between two of its runs, or while it yields to members that start their own VMs.
  const mayStartVms = runs === true && yields !== true;
  const uuids = mayStartVms ? vms.filter((vm) => isAboutToStart(vm, now)).map(({ uuid }) => uuid) : [];
  await world.announce(notes.id, { vms: uuids, inDoubt: inDoubt(vms) });
  return new Set(uuids);
}

/**
 * Ends this round's announcements for good. Call this when another round, another process or another host
 * continues. VMs that this round still plans are not announced any more, because nothing would withdraw them.
 * Its VMs in doubt stay reported until the next owner has read the journals.
 */
export async function withdraw(state: RoundState): Promise<void> {
  const { world, notes, vms } = state;
  // The round that continues has the same id, so a second withdrawal would erase what that round announces.
  if (state.isOver === true) return;
  state.isOver = true;
  try {
    await world.announce(notes.id, { vms: [], inDoubt: inDoubt(vms), isOver: true });
  } catch (error) {
    world.log.warn({ error }, 'cannot withdraw the announcement of a failover');
  }
}

const isAboutToStart = (vm: RoundVm, now: number): boolean =>
  vm.phase === 'to-plan' || vm.phase === 'planned' || vm.phase === 'starting' || isRequestUnderWay(vm, now);

/**
 * True while a `vm.start` call that got no answer may still be carried out, which lasts `check.patientMs`.
 */
const isRequestUnderWay = ({ phase, check }: RoundVm, now: number): boolean =>
  phase === 'to-check' && check !== undefined && now - check.since < check.patientMs;

/**
 * Returns the VMs that may be running or starting on a host without this round knowing, each with that host.
 */
const inDoubt = (vms: readonly RoundVm[]): VmInDoubt[] =>
  vms.flatMap(({ uuid, phase, released, host, mayComeUpOn }) => {
    // A released VM is left to the host that has its quorum disk now.
    if (released === true) return [];
    // A VM that is down has `mayComeUpOn` if a start may still succeed on that host.
    const possibleHost = phase === 'to-check' || phase === 'starting' ? host : mayComeUpOn;
    return possibleHost === undefined ? [] : [{ uuid, host: possibleHost }];
  });
