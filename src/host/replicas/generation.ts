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
 */

/** Begins a new generation of the same copy, so that no earlier replica starts. */
export async function renewGeneration(host: Host, vm: VmRecord, cause: string): Promise<void> {
  const to = { id: kvmCopyId(vm.spec.copyMark), host: await nodeNameOf(host) };
  const entry = await mustBeTheVm(host, vm, to, 'replicated');
  const current = entry?.current;
  // An admin may have copied the VM to this host by hand. Such a copy has the same ID as its original.
  if (await isNewHere(host, vm, current)) await mustBeOnlyCopy(host, vm, current);
  const generation = generationIdOf(entry);
  await withOrder(host, { uuid: vm.uuid, name: vm.name, generation }, cause, (order) =>
    // The copy exists already, so the order has nothing to make.
    order.switchTo({ to, make: async () => undefined }),
  );
}

/**
 * Call this before one of two hosts goes on without having asked the other. Its replicated VMs may have
 * failed over to that host, so each gets a generation of its own when it starts here: see `startOnKvm`.
 */
export async function doubtReplicatedVms(host: Host): Promise<void> {
  if (!(await isUnchecked(host))) return;
  const [{ vms }, copies, self] = await Promise.all([
    replicaSettings(host),
    knownCopies(host),
    nodeNameOf(host),
  ]);
  const known = Object.keys(vms).flatMap((uuid) => copies.get(uuid)?.current ?? []);
  await doubtGenerations(
    host,
    known.flatMap(({ id, copy }) => (copy.host === self ? id : [])),
  );
}

/**
 * Returns the generation that a pass names. A receiver accepts passes only from the host that the generation
 * names, so this first records a new generation if none names this host.
 */
export async function generationToSend(host: Host, vm: VmRecord): Promise<string> {
  const self = await nodeNameOf(host);
  const copyId = kvmCopyId(vm.spec.copyMark);
  const current = async (): Promise<Generation | undefined> =>
    (await knownCopies(host)).get(vm.uuid)?.current;
  await mustBeWorthBackingUp(host, { ...vm, copyId });
  if ((await current())?.copy.host !== self) await renewGeneration(host, vm, 'replication');
  // The generation is missing if this host cannot read the entry that it has just written. Every receiver
  // refuses a pass that names none.
  return (await current())?.id ?? '';
}

/**
 * Returns the ID of the current generation, or the nil UUID if there is none. A VM on ESXi gets no entry in
 * the record of copies just for its replica: the entry would make the VM outdated when its files are moved.
 */
export const generationIn = (entry: CopyEntry | undefined): string =>
  entry?.current?.id ?? '00000000-0000-0000-0000-000000000000';

/** True if the record of copies names a copy on KVM. Ask this only about a VM that was on ESXi. */
export async function hasLeftVmware(host: Host, uuid: string): Promise<boolean> {
  const current = (await knownCopies(host)).get(uuid)?.current;
  return current !== undefined && vmxOfCopy(current.copy.id) === undefined;
}
