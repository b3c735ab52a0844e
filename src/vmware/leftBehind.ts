import type { Finding } from '../contract/finding.ts';
import { firstOf } from '../util/words.ts';
import { isOn, type Vmx } from './vmx.ts';

/** Devices that lead to something of the VMware host. */
const hostDevices: readonly (readonly [key: RegExp, what: string])[] = [
  [/^pciPassthru\d+\.present$/i, 'a PCI device of the host'],
  [/^serial\d+\.present$/i, 'a serial port'],
  [/^parallel\d+\.present$/i, 'a parallel port'],
  [/^sharedFolder\d+\.present$/i, 'a shared folder'],
  [/^nvdimm\d+:\d+\.present$/i, 'persistent memory'],
  [/^sound\.present$/i, 'a sound card'],
];

/** What a VM loses on KVM, on whichever host. `disks`, `others`: the slots of its disks, and of drives such as tapes. */
export function leftBehind(
  vmx: Vmx,
  name: string,
  { disks, others }: { disks: readonly string[]; others: readonly string[] },
): Finding[] {
  const matches = (key: string, pattern: RegExp): boolean => pattern.test(vmx.get(key) ?? '');
  const forgetful = disks.filter((slot) => matches(`${slot}.mode`, /nonpersistent/i));
  const shared = disks.filter(
    (slot) =>
      matches(`${slot}.sharing`, /multi-writer/i) ||
      matches(slot.replace(/:.*/, '.sharedBus'), /virtual|physical/i),
  );
  const devices = [
    ...hostDevices.flatMap(([pattern, what]) =>
      vmx.keys.some((key) => pattern.test(key) && isOn(vmx, key)) ? what : [],
    ),
    ...(vmx.keys.some((key) => /^usb.*\.autoConnect\.device\d+$/i.test(key) && vmx.get(key))
      ? ['a USB device of the host']
      : []),
    ...others.map((slot) => `the device at ${slot}`),
  ];
  const all: (Finding | false)[] = [
    matches('guestOS', /^arm-/i) && {
      id: 'vmware-other-processor',
      severity: 'error',
      title: `${name} is made for ARM processors.`,
      remedy: 'Install its system again for x86, and copy its data.',
    },
    // With a TPM alone, VMware encrypts the settings but not always the disks. Their descriptors tell.
    matches('encryption.keySafe', /./) && {
      id: 'vmware-encrypted',
      severity: disks.length === 0 ? 'error' : 'warning',
      title: `${name} is encrypted by VMware, and what is encrypted cannot be read without it.`,
      remedy: 'Remove the encryption in VMware first.',
    },
    isOn(vmx, 'vtpm.present') && {
      id: 'vmware-tpm',
      severity: 'warning',
      title: `The TPM of ${name} does not come along.`,
      cause: 'Only its old hypervisor can read the keys in it.',
      remedy: 'Suspend BitLocker first, or have the recovery key at hand. Add a new TPM on KVM.',
    },
    forgetful.length > 0 && {
      id: 'vmware-disk-nonpersistent',
      severity: 'warning',
      title: `On KVM, ${name} keeps what it writes to ${firstOf(forgetful, 5)}.`,
      cause: 'VMware discards that at each power-off.',
    },
    shared.length > 0 && {
      id: 'vmware-disk-shared',
      severity: 'warning',
      title: `On KVM, ${name} has its own copy of ${firstOf(shared, 5)}.`,
      cause: 'On VMware, other VMs can write to the same disk.',
      remedy: 'Do not run it together with the other members of its cluster before they share a disk again.',
    },
    // VMware's WWN has 128 bits, and QEMU's 64.
    isOn(vmx, 'disk.EnableUUID') &&
      disks.length > 0 && {
        id: 'vmware-disk-serial',
        severity: 'warning',
        title: `On KVM, the disks of ${name} have other serial numbers and WWNs.`,
        cause: 'VMware shows the guest the UUID of each disk (disk.EnableUUID).',
        remedy:
          'If fstab, udev rules or pools name a disk by /dev/disk/by-id, use the UUID of its file system or partition first.',
      },
    devices.length > 0 && {
      id: 'vmware-device-left-out',
      severity: 'warning',
      title: `These devices of ${name} do not come along: ${firstOf(devices, 10)}.`,
      remedy: 'Add them on KVM if the guest needs them.',
    },
  ];
  return all.flatMap((finding) => (finding === false ? [] : { ...finding, subject: name }));
}
