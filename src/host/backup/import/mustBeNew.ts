import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { withCopyMark } from '../../adapters/linux/libvirt/definitions/copyMark.ts';
import { locateCopies } from '../../copies/locate.ts';
import { withOrder } from '../../copies/order.ts';
import { leftWithHostNotes, mustAllBeOff, silentVmwareNotes } from '../../copies/replaceable.ts';
import type { Host } from '../../host.ts';
import { nodeNameOf } from '../../host.ts';
import { kvmCopyId, type NamedVm, vmxOfCopy } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { lastSeenVms } from '../../wanted/vmLists.ts';
import { restoreConflict } from '../restore/diskFiles.ts';

const sameUuid = (uuid: string, where: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `A VM with the UUID ${uuid} exists already: ${where}.`,
    cause: 'This VM was imported before, or one is a copy of the other.',
    remedy: 'Import it as a copy, with a new UUID and new MAC addresses (vmcl: --as-copy).',
  });

/** True if a host has a VM with this UUID, or had one when it last answered. */
export async function isUuidInUse(host: Host, uuid: string): Promise<boolean> {
  if ((await host.hypervisor.vms()).some((each) => each.uuid === uuid)) return true;
  const { copies, off, silent } = await locateCopies(host, uuid);
  const seen = (await lastSeenVms(host)).get(uuid);
  return copies.length > 0 || [...off, ...silent.map((each) => each.host)].some((one) => one === seen?.host);
}

/**
 * Rejects with `conflict` if this host has that name or UUID, another Linux host that answers has that UUID, or the VM runs on
 * VMware. Most imports are of VMs that the cluster never had, so a silent host is an obstacle only if it last had the VM. Resolves with what becomes of
 * other copies.
 */
export async function mustBeNew(host: Host, vm: NamedVm): Promise<Finding[]> {
  const { uuid, name } = vm;
  const here = await host.hypervisor.vms();
  const twin = here.find((each) => each.uuid === uuid);
  if (twin !== undefined) throw sameUuid(uuid, `${twin.name} on this host`);
  if (here.some((each) => each.name === name)) throw restoreConflict(`There is a VM ${name} already.`);
  const found = await locateCopies(host, uuid);
  const seen = (await lastSeenVms(host)).get(uuid);
  const isUnseen =
    seen !== undefined && [...found.off, ...found.silent.map((each) => each.host)].includes(seen.host);
  const onKvm = found.copies.find(({ id }) => vmxOfCopy(id) === undefined);
  if (onKvm !== undefined) throw sameUuid(uuid, `on ${onKvm.host}`);
  const remedy = 'Shut it down there, or import it as a copy (vmcl: --as-copy).';
  mustAllBeOff(
    vm,
    await nodeNameOf(host),
    { ...found, silent: found.silent.filter((each) => each.host === seen?.host) },
    'it is not imported',
    remedy,
  );
  await silentVmwareNotes(host, vm, found);
  return [
    ...[...found.copies, ...(isUnseen ? [seen] : [])].map(
      (copy) => `${copy.host} has this VM too. That copy becomes outdated, even if its data is newer.`,
    ),
    ...(await leftWithHostNotes(host, vm, undefined, found)),
  ].map((title) => ({
    id: 'copy-outdated',
    severity: 'warning',
    title,
    remedy: 'To keep both, import it as a copy (vmcl: --as-copy).',
  }));
}

/** If the cluster knows other copies of this UUID, such as the VM that the files were taken from, they become outdated. */
export async function defineImported(host: Host, vm: NamedVm, xml: string): Promise<void> {
  const define = (text: string): Promise<void> =>
    host.hypervisor.define(vm.uuid, { xml: text, tpm: [] }, { isRestore: true });
  const { copies, off } = await locateCopies(host, vm.uuid);
  if (copies.length + off.length === 0 && (await readEntry(host, vm)) === undefined) return await define(xml);
  const self = await nodeNameOf(host);
  await withOrder(host, vm, 'VM import', (order) =>
    order.switchTo({
      to: { id: kvmCopyId(order.mark), host: self },
      make: async () => {
        await mustBeNew(host, vm);
        await define(withCopyMark(xml, order.mark));
      },
    }),
  );
}
