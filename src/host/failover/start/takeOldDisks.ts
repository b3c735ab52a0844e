import { MinimeError } from '../../../contract/errors.ts';
import type { CopyEntry } from '../../../contract/vm/copies.ts';
import { fromOldDisks } from '../../copies/words.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { goingFirst, replicaInUse, replicaLock } from '../../replicas/locks.ts';
import { oldDisks } from '../../replicas/records.ts';
import type { NamedVm } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { pollReplicas } from '../../store/voters.ts';
import { mustBeReleased } from './handOver.ts';
import { notAccepted, switchToState } from './switchToState.ts';

/*
 * When a VM fails over to its replica, its former host keeps the disks that the VM had there: its old disks.
 * This file lets an admin go back to them. A host may have several sets of old disks of a VM, and `id`
 * selects a set. `previewOldDisks` says what the admin would lose, and `takeOldDisks` makes the set the VM.
 */

/**
 * Says how many seconds of writes (`lossS`) a start from old disks would lose, and changes nothing. Rejects
 * unless an admin could start the VM from these disks.
 */
export async function previewOldDisks(
  host: Host,
  vm: NamedVm,
  id: string,
): Promise<{ entry: CopyEntry; definition: string; lossS: number; warning: string | undefined }> {
  const [old, entry] = await Promise.all([oldDisks.read(host, vm.uuid), readEntry(host, vm)]);
  // `until` is the time until which a set is kept, and is 0 once an admin has requested its deletion.
  // `takenAs` is set while an order is taking the set. In both cases the VM cannot start from the set.
  const usableSets = old?.sets.filter((set) => set.until > 0 && set.takenAs === undefined);
  const state = usableSets?.find((set) => set.state?.id === id)?.state;
  if (state === undefined || entry?.current === undefined)
    throw new MinimeError({
      kind: 'not-found',
      message: `${await nodeNameOf(host)} has no such old disks of ${vm.name}.`,
      remedy: '"vmcl replica states" lists what it can start from.',
    });
  if (entry.rivals.length > 0)
    throw new MinimeError({
      kind: 'conflict',
      message: `Two copies of ${vm.name} claim to be the VM.`,
      remedy: 'Choose one of them first: "vmcl copies list".',
    });
  // This call of `mustBeReleased` changes nothing. It checks that the VM's host is lost or would give the VM
  // up.
  const warnings = [
    (await mustBeReleased(host, entry)).warning,
    ...(await newerReplicas(host, vm, state.at)),
  ];
  const warning = warnings.filter(Boolean).join(' ') || undefined;
  // The disks lack everything since their last write. If the clock was set back to before that write, the
  // loss must not become negative, since any limit would accept that.
  const lossS = Math.ceil(Math.abs(host.clock.now() - state.at) / 1000);
  return { entry, definition: state.definition, lossS, warning };
}

/** Returns a warning for each member whose replica of the VM is newer than the old disks. */
async function newerReplicas(host: Host, { uuid }: NamedVm, oldDisksAt: number): Promise<string[]> {
  return [...(await pollReplicas(host)).answers]
    .filter(([, { held }]) => held.some((each) => each.uuid === uuid && (each.at ?? 0) > oldDisksAt))
    .map(
      ([name]) =>
        `The replica on ${name} is newer. Once the VM runs from these disks, that replica is given up.`,
    );
}

/**
 * Makes the old disks with this `id` the VM, defines it here and enters it in the run record. Rejects if that
 * would lose more than `acceptedS` seconds of writes.
 */
export function takeOldDisks(host: Host, vm: NamedVm, id: string, acceptedS: number): Promise<void> {
  return goingFirst(host, replicaLock(vm.uuid), replicaInUse(), async () => {
    // An interrupted attempt may have left a replica or old disks half placed. This completes or undoes it.
    await host.backupWork.do('settle-replica', { vm: vm.uuid });
    const { entry, definition, lossS } = await previewOldDisks(host, vm, id);
    if (lossS > acceptedS) throw notAccepted('Its old disks', lossS, entry);
    await switchToState(host, entry, {
      cause: fromOldDisks,
      definition,
      lossS,
      oldDisks: id,
      release: (mark) => mustBeReleased(host, entry, mark),
      place: (mark) => host.backupWork.do('place-old-disks', { vm: vm.uuid, id, mark }),
    });
  });
}
