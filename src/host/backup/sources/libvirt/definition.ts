import { join } from 'node:path';
import { disksFromPoints } from '../../../../contract/backups/pointPlace.ts';
import { parseDomain } from '../../../adapters/linux/libvirt/definitions/domainXml.ts';
import type { Hypervisor, VmContent } from '../../../ports/hypervisor.ts';
import { kvmCopyId } from '../../../store/register/entry.ts';
import type { BackupSource, PointFile } from '../source.ts';

/** The files of a definition of the kind `libvirt`. `devices`: what those are that it names by their place on the host. `attached`: the disks as the running VM had them. */
export const libvirtFiles = {
  xml: 'domain.xml',
  nvram: 'nvram.fd',
  devices: 'devices.json',
  tpm: 'tpm',
  attached: 'attached.xml',
};

export const filesOf = ({ xml, nvram, tpm, devices }: VmContent): PointFile[] => [
  { path: libvirtFiles.xml, bytes: Buffer.from(xml) },
  ...(nvram === undefined ? [] : [{ path: libvirtFiles.nvram, bytes: nvram }]),
  ...(devices === undefined
    ? []
    : [{ path: libvirtFiles.devices, bytes: Buffer.from(JSON.stringify(devices)) }]),
  ...tpm.map(({ path, bytes }) => ({ path: join(libvirtFiles.tpm, path), bytes })),
];

/** The VMs that this host runs itself. Embedded hosts describe theirs in libvirt's XML too. */
export const hypervisorVms = (hypervisor: Hypervisor): Omit<BackupSource, 'snapshot'> => ({
  vms: async (wanted) =>
    (await hypervisor.vms(wanted)).map(({ uuid, name, state, spec }) => ({
      uuid,
      name,
      state,
      copyId: kvmCopyId(spec.copyMark),
      isBeingRestored: disksFromPoints(spec.disks).length > 0,
    })),
  definition: async ({ uuid }) => {
    const content = await hypervisor.content(uuid);
    const { memory, vcpus, disks: all } = parseDomain(content.xml);
    const disks = all.flatMap(({ target, device, source }) =>
      device === 'disk' && source !== undefined ? target : [],
    );
    return { kind: 'libvirt', memory, vcpus, disks, files: filesOf(content) };
  },
});
