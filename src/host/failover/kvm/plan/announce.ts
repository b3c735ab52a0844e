import type { VmInDoubt } from '../../../../contract/host-api/survey.ts';
import type { RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';

/**
 * True while a `vm.start` call that got no answer may still be carried out, which is for `check.patientMs`.
 */
const mayYetStart = ({ phase, check }: RoundVm, now: number): boolean =>
  phase === 'to-check' && check !== undefined && now - check.since < check.patientMs;

const mayStart = (vm: RoundVm, now: number): boolean =>
  vm.phase === 'to-plan' || vm.phase === 'planned' || vm.phase === 'starting' || mayYetStart(vm, now);

/**
 * Announces the VMs that this round is about to start, and returns their UUIDs. Several owners may want to
 * start the same VM, because it is on more than one quorum disk. Each owner announces the VM before it asks
 * the hosts. So if two owners ask at the same time, at least one learns of the other and waits.
 *
 * A VM that may be running on a host that does not answer is not announced: two owners that wait for each
 * other's unresolved starts would wait for ever. It is reported as in doubt instead. Other owners then ask
 * that host themselves, and wait only for it.
 */
export async function announce(state: RoundState): Promise<ReadonlySet<string>> {
  const { vms, runs, yields, world, notes, isOver } = state;
  if (isOver === true) return new Set();
  const now = world.clock.elapsed();
  // A round starts nothing between two of its runs, or while it yields to members that start their own VMs.
  const isStarting = runs === true && yields !== true;
  const uuids = isStarting ? vms.filter((vm) => mayStart(vm, now)).map(({ uuid }) => uuid) : [];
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

/** Returns the VMs that may be running or starting on a host without our knowing, each with that host. */
const inDoubt = (vms: readonly RoundVm[]): VmInDoubt[] =>
  vms.flatMap(({ uuid, phase, released, host, mayComeUpOn }) => {
    const isAsked = phase === 'to-check' || phase === 'starting';
    // A VM that is down has `mayComeUpOn` if a start may still succeed there. A `released` VM is left to the
    // host that has its quorum disk now.
    const on = isAsked ? host : mayComeUpOn;
    return released === true || on === undefined ? [] : [{ uuid, host: on }];
  });
