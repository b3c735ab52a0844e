import type { Finding } from '../../../contract/finding.ts';
import type { Machine } from '../../../vmware/machine.ts';
import type { BootsWith } from '../restore/kvm/uefi/partitions.ts';

type Firmware = Machine['firmware'];

/** What the disks show. `packed`: they cannot be looked at yet. */
export type Seen = BootsWith | 'packed' | undefined;

const words = { bios: 'a BIOS', efi: 'UEFI' };

/** The admin's choice counts first, then what the files name, then what the disk needs. */
export function firmwareFor(
  machine: Machine,
  chosen: Firmware | undefined,
  seen: Seen,
): { firmware: Firmware; findings: Finding[] } {
  const { name: subject } = machine;
  const named = chosen ?? (machine.namesFirmware === true ? machine.firmware : undefined);
  const firmware = named ?? (seen === 'efi' ? 'efi' : 'bios');
  const findings: Finding[] = [];
  if ((seen === 'bios' || seen === 'efi') && seen !== firmware) {
    findings.push({
      id: 'vmware-firmware-mismatch',
      severity: 'warning',
      subject,
      title: `${subject} gets ${words[firmware]}, but its disk seems to boot only with ${words[seen]}.`,
      remedy: `Choose ${words[seen]} as its firmware (vmcl: --firmware ${seen}).`,
    });
  }
  if (named === undefined && seen !== undefined && seen !== 'bios') {
    const title = {
      efi: `${subject} gets UEFI, since its disk boots only with that.`,
      both: `${subject} gets a BIOS. Its disk can also boot with UEFI.`,
      packed: `${subject} gets UEFI if its disk needs that, which shows only once the disk is unpacked.`,
    }[seen];
    findings.push({
      id: 'vmware-firmware-from-disk',
      severity: 'info',
      subject,
      title,
      cause: 'Its files name no firmware.',
    });
  }
  return { firmware, findings };
}
