import { posix } from 'node:path';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import type { VmwareVm } from '../../../../contract/vmware/vmwareState.ts';
import { identityIn } from '../../../../vmware/diskIdentity.ts';
import { domainName, domainOf } from '../../../../vmware/domain.ts';
import { type MachineDisk, machineOf } from '../../../../vmware/machine.ts';
import { parseVmx } from '../../../../vmware/vmx.ts';
import type { Reached } from '../../../cluster/vmware-access/reach.ts';
import { networksOf } from '../../../cluster/vmware-access/settings.ts';
import { libvirtFiles } from '../libvirt/definition.ts';
import type { Definition, PointFile } from '../source.ts';

/** What a point of a VMware VM has beside the translation for libvirt. */
export const vmwareFiles = {
  vmx: 'vmware/vm.vmx',
  nvram: 'vmware/vm.nvram',
  descriptor: (target: string): string => `vmware/${target}.vmdk`,
  /** For a disk whose descriptor does not tell it: that of a snapshot's delta, or one within a large file. */
  diskUuid: (target: string): string => `vmware/${target}.uuid`,
};

export interface VmFiles {
  definition: Definition;
  /** The names of its disks in the point, by slot. */
  targets: ReadonlyMap<string, string>;
  /** The disks as the `.vmx` names them. */
  named: readonly MachineDisk[];
  warnings: string[];
}

/** Must be read before the snapshot, which rewrites the `.vmx`. */
export async function readVmFiles({ host, vmware }: Reached, vm: VmwareVm): Promise<VmFiles> {
  const [vmx, descriptors] = await Promise.all([
    vmware.readFile(vm.vmx, limits.vmxFile.value),
    Promise.all(
      vm.disks.map(({ file }) => vmware.readFile(file, limits.pointFile.value).catch(() => undefined)),
    ),
  ]);
  const machine = { ...machineOf(parseVmx(vmx)), uuid: vm.uuid, name: vm.name };
  const { xml, targets } = domainOf(machine, {
    networks: await networksOf(host),
    pathOf: (slot) => `/var/lib/libvirt/images/${domainName(vm.name)}-${slot.replace(':', '-')}.qcow2`,
    format: 'qcow2',
  });
  const files: PointFile[] = [
    { path: libvirtFiles.xml, bytes: Buffer.from(xml) },
    { path: vmwareFiles.vmx, bytes: vmx },
  ];
  const warnings: string[] = [];
  const add = async (path: string, from: string): Promise<void> => {
    files.push({ path, bytes: await vmware.readFile(from, limits.pointFile.value) });
  };
  const nvram = posix.resolve(posix.dirname(vm.vmx), machine.nvram ?? vm.vmx.replace(/\.vmx$/i, '.nvram'));
  await add(vmwareFiles.nvram, nvram).catch((error: unknown) => {
    // There is none before its first start, and a BIOS boots without it.
    const { kind, message } = toErrorInfo(error);
    if (kind !== 'not-found' && machine.firmware === 'efi')
      warnings.push(`Its UEFI variables could not be copied. ${message}`);
  });
  for (const [index, { slot, uuid }] of vm.disks.entries()) {
    const target = targets.get(slot);
    if (target === undefined) continue;
    const descriptor = descriptors[index];
    if (descriptor !== undefined) files.push({ path: vmwareFiles.descriptor(target), bytes: descriptor });
    if (uuid !== undefined && !identityIn(descriptor).has('uuid'))
      files.push({ path: vmwareFiles.diskUuid(target), bytes: Buffer.from(uuid) });
  }
  const { memory, vcpus } = machine;
  return {
    definition: { kind: 'libvirt', memory, vcpus, disks: [...targets.values()], files },
    targets,
    named: machine.disks,
    warnings,
  };
}

/** Returns the number of a snapshot's delta, and undefined for any other disk. */
const deltaOf = (file: string): string | undefined => /-(\d{6})\.vmdk$/.exec(file)?.[1];

/**
 * Rejects with `conflict` if the host shows other deltas of a VM that is off than its `.vmx` names. A host
 * keeps showing what it has read when it registered the VM. If the VM has got a snapshot on another host
 * since, those files lack all later writes.
 */
export function mustShowNamedDisks({ known }: Reached, vm: VmwareVm, named: VmFiles['named']): void {
  if (vm.power !== 'off' || known.workstation !== undefined) return;
  const other = named.find(({ slot, file }) =>
    vm.disks.some((shown) => shown.slot === slot && deltaOf(shown.file) !== deltaOf(file)),
  );
  if (other === undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${known.name} shows an earlier state of ${vm.name}, so its disks are not read.`,
    cause: `Its .vmx names ${other.file} now. The VM may have run on another host since ${known.name} read it.`,
    remedy: `Try again once it runs, or after "vim-cmd vmsvc/reload ${vm.id}" on ${known.name}.`,
  });
}
