import { type CopyEntry, type Generation } from '../../contract/vm/copies.ts';
import { doubtGenerations } from '../cluster/run-files/doubtedGenerations.ts';
import { isNewHere, mustBeOnlyCopy } from '../copies/exports.ts';
import { mustBeTheVm, mustBeWorthBackingUp } from '../copies/gate.ts';
import { generationIdOf, withOrder } from '../copies/order.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { type VmRecord } from '../ports/hypervisor.ts';
import { kvmCopyId, vmxOfCopy } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { isUnchecked } from '../store/voters.ts';
import { replicaSettings } from './settings.ts';

/*
 * A replica belongs to one generation of its VM. A failover starts it only while that generation is current.
 * This file reads the generation from the record of copies, and begins a new one where replicas need that.
 */

/**
 * Begins a new generation of the copy on this host, so that no earlier replica starts. `cause` says why, in
 * words for the record of copies.
 */
export async function renewGeneration(host: Host, vm: VmRecord, cause: string): Promise<void> {
  const ownCopy = { id: kvmCopyId(vm.spec.copyMark), host: await nodeNameOf(host) };
  const entry = await mustBeTheVm(host, vm, ownCopy, 'replicated');
  const current = entry?.current;
  // An admin may have copied the VM to this host by hand. Such a copy has the same ID as its original.
  if (await isNewHere(host, vm, current)) await mustBeOnlyCopy(host, vm, current);
  const generation = generationIdOf(entry);
  await withOrder(host, { uuid: vm.uuid, name: vm.name, generation }, cause, (order) =>
    // The copy exists already, so the order has nothing to make.
    order.switchTo({ to: ownCopy, make: async () => undefined }),
  );
}

/**
 * Marks the generations of this host's replicated VMs as doubted. Call this before one of two hosts continues
 * without having asked the other host, because the VMs may have failed over to that host. A VM whose
 * generation is doubted gets a new generation when it starts here: see `startOnKvm`.
 */
export async function doubtReplicatedVms(host: Host): Promise<void> {
  if (await isUnchecked(host)) await doubtOwnGenerations(host);
}

/** The same for any host that goes on without the hosts that may have written last. */
export async function doubtOwnGenerations(host: Host): Promise<void> {
  const [{ vms }, copies, self] = await Promise.all([
    replicaSettings(host),
    knownCopies(host),
    nodeNameOf(host),
  ]);
  const generations = Object.keys(vms).flatMap((uuid) => copies.get(uuid)?.current ?? []);
  const ownIds = generations.filter(({ copy }) => copy.host === self).map(({ id }) => id);
  await doubtGenerations(host, ownIds);
}

/**
 * Returns the ID of the generation that the sender states in a pass. A receiver accepts passes only from the
 * host of the current generation, so a new generation is recorded first unless that host is this host.
 */
export async function generationToSend(host: Host, vm: VmRecord): Promise<string> {
  const self = await nodeNameOf(host);
  const copyId = kvmCopyId(vm.spec.copyMark);
  const readCurrent = async (): Promise<Generation | undefined> =>
    (await knownCopies(host)).get(vm.uuid)?.current;
  await mustBeWorthBackingUp(host, { ...vm, copyId });
  if ((await readCurrent())?.copy.host !== self) await renewGeneration(host, vm, 'replication');
  // The generation is missing if this host cannot read the entry that it has just written. Every receiver
  // refuses a pass with an empty ID.
  return (await readCurrent())?.id ?? '';
}

/**
 * Returns the ID of the current generation, or the nil UUID if there is none. A replicated VM on ESXi often
 * has none: it gets no entry in the record of copies just for its replica, because the entry would make the
 * VM outdated when its files are moved. Replicas are compared with this ID, whereas orders use
 * `generationIdOf`, which is empty if there is no generation.
 */
export const generationIn = (entry: CopyEntry | undefined): string =>
  entry?.current?.id ?? '00000000-0000-0000-0000-000000000000';

/** True if the record of copies names a copy on KVM. Ask this only about a VM that was on ESXi. */
export async function hasLeftVmware(host: Host, uuid: string): Promise<boolean> {
  const current = (await knownCopies(host)).get(uuid)?.current;
  return current !== undefined && vmxOfCopy(current.copy.id) === undefined;
}
