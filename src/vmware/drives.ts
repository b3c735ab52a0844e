import type { Finding } from '../contract/finding.ts';
import { firstOf } from '../util/words.ts';
import { element, type XmlElement } from '../util/xml.ts';
import { controllerOf, type Machine, type MachineDisk } from './machine.ts';

/** `sda` … `sdz`, `sdaa` … */
const letters = (index: number): string =>
  (index < 26 ? '' : letters(Math.floor(index / 26) - 1)) + String.fromCharCode(97 + (index % 26));

/** libvirt's name of each disk, by its slot. The same on every host, whichever controller the disk gets there. */
export const targetsOf = ({ disks }: { disks: readonly { slot: string }[] }): Map<string, string> =>
  new Map(disks.map(({ slot }, index) => [slot, `sd${letters(index)}`]));

/** Such a guest may have no other driver, and only QEMU's older chipset has IDE. */
export const bootsFromIde = ({ firmware, bootDisk }: Machine): boolean =>
  firmware === 'bios' && bootDisk?.startsWith('ide') === true;

/**
 * The SCSI controllers that QEMU has too. Its `lsilogic` is another chip than VMware's and needs another driver, which
 * fewer guests have than that for SATA.
 */
const scsiModels = new Map([
  ['pvscsi', { model: 'vmpvscsi', device: 'pvscsi', most: 64 }],
  ['lsisas1068', { model: 'lsisas1068', device: 'mptsas1068', most: 8 }],
  ['virtio-scsi', { model: 'virtio-scsi', device: 'virtio-scsi-pci', most: 256 }],
]);
const sataPorts = 6;

interface Place {
  bus: string;
  controller: number;
  target: number;
  unit: number;
}

interface DriveOptions {
  pathOf(slot: string): string;
  format: 'raw' | 'qcow2';
  has(device: string): boolean;
}

const placed = (
  dev: string | undefined,
  { bus, controller, target, unit }: Place,
): (XmlElement | undefined)[] => [
  element('target', { dev, bus }),
  bus === 'virtio'
    ? undefined
    : element('address', {
        type: 'drive',
        controller: bus === 'ide' ? '0' : String(controller),
        bus: bus === 'ide' ? String(controller) : '0',
        target: String(target),
        unit: String(unit),
      }),
];

/** On SAS, the firmware boots from a disk without an address, but Linux does not see it. */
const wwnOf = ({ uuid = '0'.repeat(12) }: Machine, index: number): XmlElement =>
  element('wwn', {}, `5${uuid.slice(-12)}${index.toString(16).padStart(3, '0')}`);

/** The place of a drive or card in the boot order. By default, an installer's CD starts only while the disk is blank. */
export function bootOf(machine: Machine, slot: string): XmlElement | undefined {
  const { firmware, bootOrder = [], bootDisk = [], disks, media = [], cards } = machine;
  // UEFI looks only at the disks in this list, and VMware's own list stays behind.
  const others = [...(firmware === 'efi' ? disks : []), ...media].map((one) => one.slot);
  const present = new Set([...disks, ...media, ...cards].map((one) => one.slot));
  const order = [...new Set([bootOrder, bootDisk, others].flat())].filter((one) => present.has(one));
  return order.includes(slot) ? element('boot', { order: String(order.indexOf(slot) + 1) }) : undefined;
}

/** Disks, their controllers, and CD drives. A disk stays on its kind of controller if it can; otherwise SATA. */
export function drivesOf(
  machine: Machine,
  options: DriveOptions,
): { devices: XmlElement[]; findings: Finding[] } {
  const targets = targetsOf(machine);
  const scsi = new Map<string, { index: number; model: string; used: number }>();
  let sataUsed = 0;
  const onSata = (): Place => {
    const index = sataUsed++;
    return { bus: 'sata', controller: Math.floor(index / sataPorts), target: 0, unit: index % sataPorts };
  };
  const placeOf = ({ slot, controller }: MachineDisk): Place => {
    if (/^ide[01]:[01]$/.test(slot) && bootsFromIde(machine))
      return { bus: 'ide', controller: Number(slot[3]), target: 0, unit: Number(slot[5]) };
    if (controller === 'virtio') return { bus: 'virtio', controller: 0, target: 0, unit: 0 };
    const same = scsiModels.get(controller);
    // QEMU's UEFI firmware cannot boot from those of VMware.
    const canBoot = machine.firmware === 'bios' || controller === 'virtio-scsi';
    if (same === undefined || !canBoot || !options.has(same.device)) return onSata();
    const one = scsi.get(controllerOf(slot)) ?? { index: scsi.size, model: same.model, used: 0 };
    scsi.set(controllerOf(slot), one);
    return one.used < same.most
      ? { bus: 'scsi', controller: one.index, target: one.used++, unit: 0 }
      : onSata();
  };
  const disks = machine.disks.map((disk) => ({ ...disk, place: placeOf(disk) }));
  const moved = disks.flatMap(({ slot, controller, place }) =>
    place.bus === 'sata' && controller !== 'sata' ? `${slot} (${controller})` : [],
  );
  const { media = [] } = machine;
  const cds = (media.length === 0 && machine.hasCdDrive ? [undefined] : media).map((medium, index) =>
    element('disk', { type: 'file', device: 'cdrom' }, [
      medium && element('driver', { name: 'qemu', type: 'raw' }),
      medium && element('source', { file: options.pathOf(medium.slot) }),
      ...placed(
        `sd${letters(disks.length + index)}`,
        medium?.controller === 'ide' ? placeOf(medium) : onSata(),
      ),
      element('readonly'),
      medium && bootOf(machine, medium.slot),
    ]),
  );
  return {
    devices: [
      ...disks.map(({ slot, controller, place }, index) =>
        element('disk', { type: 'file', device: 'disk' }, [
          element('driver', { name: 'qemu', type: options.format }),
          element('source', { file: options.pathOf(slot) }),
          ...placed(targets.get(slot), place),
          controller === 'lsisas1068' && place.bus === 'scsi' ? wwnOf(machine, index) : undefined,
          bootOf(machine, slot),
        ]),
      ),
      ...cds,
      ...[...scsi.values()].map(({ index, model }) =>
        element('controller', { type: 'scsi', index: String(index), model }),
      ),
    ],
    findings: moved.length === 0 ? [] : [onOtherController(machine.name, moved)],
  };
}

const onOtherController = (name: string, disks: readonly string[]): Finding => ({
  id: 'vmware-controller-replaced',
  severity: 'info',
  subject: name,
  title: `On KVM, these disks of ${name} are on SATA: ${firstOf(disks, 5)}.`,
  cause: 'QEMU lacks their controller, or its firmware cannot boot from it.',
  remedy:
    'If the guest does not find its disks, add the driver for AHCI to it while it runs on its old hypervisor.',
});
