import type { Finding } from '../contract/finding.ts';
import type { VmImport } from '../contract/vmware/vmImport.ts';
import { GiB } from '../util/units.ts';
import type { Machine } from './machine.ts';

/** A guest that has the driver for the bus most likely has that for the card too. */
const hardware = {
  sata: { slot: 'sata0:0', card: 'e1000e' },
  virtio: { slot: 'virtio0:0', card: 'virtio' },
  ide: { slot: 'ide0:0', card: 'e1000' },
};

/** The machine for a disk image that comes without a description. Its finding names what is only assumed. */
export function bareMachine(
  wanted: Pick<VmImport, 'memory' | 'vcpus' | 'bus'> & { name: string },
  file: string,
): Machine {
  const { name, memory = 4 * GiB, vcpus = 2, bus = 'sata' } = wanted;
  const { slot, card } = hardware[bus];
  const assumed = [
    wanted.memory === undefined ? '4 GiB of memory' : [],
    wanted.vcpus === undefined ? '2 processors' : [],
    wanted.bus === undefined ? 'its disk on SATA' : [],
    'one network card with a new MAC address',
  ].flat();
  const finding: Finding = {
    id: 'import-hardware-assumed',
    severity: 'info',
    subject: name,
    title: `${name} gets ${assumed.join(', ')}, and a clock in UTC.`,
    cause: 'A disk image does not say what hardware its VM had.',
    remedy:
      'State what it needs (vmcl: --memory, --vcpus, --bus). A cloud image may need virtio. For Windows, set the clock to local time in libvirt.',
  };
  return {
    name,
    uuid: undefined,
    annotation: '',
    memory,
    vcpus,
    coresPerSocket: vcpus,
    firmware: 'bios',
    secureBoot: false,
    isWindows: false,
    hasGenerationId: false,
    nvram: undefined,
    disks: [{ slot, file, controller: bus }],
    bootDisk: slot,
    hasCdDrive: false,
    cards: [
      {
        slot: 'ethernet0',
        model: card,
        mac: undefined,
        network: 'LAN',
        isConnected: true,
        pciSlot: undefined,
      },
    ],
    findings: [finding],
  };
}
