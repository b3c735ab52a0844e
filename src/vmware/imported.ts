import type { Finding } from '../contract/finding.ts';
import { limits } from '../contract/limits.ts';
import { firstOf } from '../util/words.ts';
import { isHarmless } from './harmlessKeys.ts';
import { cdDrivesOf, type Machine, type MachineDisk, machineOf, type Slots } from './machine.ts';
import { isOn, type Vmx } from './vmx.ts';

/** Names from a foreign file, for a finding. */
export const listOf = (names: readonly string[]): string =>
  firstOf([...new Set(names.map((name) => name.slice(0, 200)))], limits.importNames.value);

export const mediumLeftOut = (name: string, file: string, cause: string): Finding => ({
  id: 'vmware-medium-left-out',
  severity: 'warning',
  subject: name,
  title: `${file} is not in a drive of ${name} on KVM.`,
  cause,
  remedy: 'Add it in libvirt if the guest needs it.',
});

function mediaOf(vmx: Vmx, name: string, slots?: Slots): { media: MachineDisk[]; findings: Finding[] } {
  const media: MachineDisk[] = [];
  const findings: Finding[] = [];
  const isConnected = (slot: string): boolean => isOn(vmx, `${slot}.startConnected`, true);
  for (const drive of cdDrivesOf(vmx, slots)) {
    const { slot, file } = drive;
    const isImage = /image/i.test(vmx.get(`${slot}.deviceType`) ?? '') || /\.iso$/i.test(file);
    const isUsed = isConnected(slot) && !isOn(vmx, `${slot}.clientDevice`);
    if (/^(?:|auto detect|emptyBackingString)$/i.test(file)) continue;
    if (isImage && isUsed) media.push(drive);
    else if (isUsed) findings.push(mediumLeftOut(name, file, 'It is a drive of the old host.'));
    else if (isImage)
      findings.push({ ...mediumLeftOut(name, file, 'Its drive was not connected.'), severity: 'info' });
  }
  for (const slot of ['floppy0', 'floppy1']) {
    const file = vmx.get(`${slot}.fileName`);
    const isImage = /^file$/i.test(vmx.get(`${slot}.fileType`) ?? '');
    if (file && isOn(vmx, `${slot}.present`, slot === 'floppy0') && (isImage || isConnected(slot)))
      findings.push(mediumLeftOut(name, file, 'The VM gets no floppy drive.'));
  }
  return { media, findings };
}

/** The slots that `bios.bootOrder` names. Undefined for a word that is not known. */
function bootOrderOf(vmx: Vmx, { bootDisk, cards }: Machine, media: MachineDisk[]): (string | undefined)[] {
  return (vmx.get('bios.bootOrder')?.toLowerCase().match(/\w+/g) ?? []).flatMap((kind) => {
    if (kind === 'hdd') return bootDisk ?? [];
    if (kind === 'cdrom') return media.map(({ slot }) => slot);
    return kind === 'floppy' ? [] : cards.find(({ slot }) => slot === kind)?.slot;
  });
}

/** Keys that were read, but whose value the machine has not got. */
function notUnderstood(vmx: Vmx, machine: Machine): string[] {
  const { firmware, uuid, cards, vcpus, coresPerSocket, disks, bootDisk = '' } = machine;
  const preferred =
    vmx
      .get('bios.hddOrder')
      ?.toLowerCase()
      .split(/[\s,]+/) ?? [];
  return [
    ...(preferred.includes(bootDisk) ? [] : ['bios.hddOrder']),
    ...disks.map(({ slot }) => `${slot}.mode`).filter((key) => !isHarmless(vmx, key)),
    // Such a guest gets Apple's hardware from its hypervisor.
    ...(/^(?:darwin|macos)/i.test(vmx.get('guestOS') ?? '') ? ['guestOS'] : []),
    ...(vmx.get('firmware')?.trim().toLowerCase() === firmware ? [] : ['firmware']),
    ...(uuid === undefined ? ['uuid.bios'] : []),
    ...(vcpus % coresPerSocket === 0 ? [] : ['cpuid.coresPerSocket']),
    ...cards.flatMap(({ slot, mac }) => (mac ? [] : [`${slot}.address`, `${slot}.generatedAddress`])),
  ].filter((key) => vmx.get(key));
}

/**
 * The machine for an import: with its CDs and its boot order, and with a finding for every key that was not read and is
 * not known to be harmless. `unread`: more for that finding. It shows no values, since they may be passwords.
 */
export function importedMachineOf(whole: Vmx, unread: readonly string[] = [], slots?: Slots): Machine {
  const read = new Set<string>();
  const cut: string[] = [];
  const vmx: Vmx = {
    keys: whole.keys,
    get: (key) => {
      const most = (key === 'annotation' ? limits.importNotes : limits.importValue).value;
      const value = whole.get(key);
      read.add(key.toLowerCase());
      if ((value?.length ?? 0) > most && !isHarmless(whole, key)) cut.push(`${key} after ${most} characters`);
      return value?.slice(0, most);
    },
  };
  const machine = machineOf(vmx, slots);
  const { name } = machine;
  const { media, findings } = mediaOf(vmx, name, slots);
  const bootOrder = bootOrderOf(vmx, machine, media);
  const refused = notUnderstood(vmx, machine);
  const lost = [
    ...unread,
    ...refused,
    ...cut,
    ...(bootOrder.includes(undefined) ? ['bios.bootOrder'] : []),
    ...whole.keys.filter((key) => !read.has(key.toLowerCase()) && !isHarmless(whole, key)),
  ];
  if (lost.length > 0) {
    findings.push({
      id: 'vmware-settings-left-out',
      severity: 'warning',
      subject: name,
      title: `These settings of ${name} do not come along: ${listOf(lost)}.`,
      remedy: 'Look them up in its .vmx or .ovf. Set in libvirt what the guest needs.',
    });
  }
  return {
    ...machine,
    media,
    bootOrder: bootOrder.filter((slot) => slot !== undefined),
    namesFirmware: Boolean(vmx.get('firmware')) && !refused.includes('firmware'),
    findings: [...machine.findings, ...findings],
  };
}
