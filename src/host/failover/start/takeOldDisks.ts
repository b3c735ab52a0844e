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

/**
 * Says what a start from old disks would lose, and changes nothing. Old disks are those that the VM had on
 * this host before a failover, and `id` selects one set of them. Rejects unless an admin could start the VM
 * from that set.
 */
export async function previewOldDisks(
  host: Host,
  vm: NamedVm,
  id: string,
): Promise<{ entry: CopyEntry; definition: string; lossS: number; warning: string | undefined }> {
  const [old, entry] = await Promise.all([oldDisks.read(host, vm.uuid), readEntry(host, vm)]);
  // A set cannot start if an admin has requested its deletion, which sets the end of its keeping (`until`) to
  // 0, or if an order is taking it (`takenAs`).
  const state = old?.sets.find(
    (set) => set.state?.id === id && set.until > 0 && set.takenAs === undefined,
  )?.state;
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
  // Without a mark, `mustBeReleased` only checks that the VM's host is lost or would give the VM up.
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

/** Returns a warning for each member whose replica of the VM is newer than the time `than`. */
async function newerReplicas(host: Host, { uuid }: NamedVm, than: number): Promise<string[]> {
  return [...(await pollReplicas(host)).answers]
    .filter(([, { held }]) => held.some((each) => each.uuid === uuid && (each.at ?? 0) > than))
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
      release: (mark) => mustBeReleased(host, entry, mark),
      place: (mark) => host.backupWork.do('place-old-disks', { vm: vm.uuid, id, mark }),
    });
  });
}
