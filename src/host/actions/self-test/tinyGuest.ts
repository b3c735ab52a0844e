import { randomBytes } from 'node:crypto';
import type { VmAbilities } from '../../../contract/host-api/selfTest.ts';
import { MiB } from '../../../util/units.ts';
import { type TestVm, testDiskBytes } from '../../ports/selfTests.ts';

export const sectorBytes = 512;
/** Where the guest writes a copy of its boot sector: when it boots, and when a key is pressed. */
export const writesAt = { boot: 6 * MiB, key: 12 * MiB };
/** From which a test boot learns that a guest has booted. */
const prompt = 'test login: ';

/** A whole guest for a PC. The BIOS loads it at 0x7c00, with the number of its drive in dl. */
function bootSector(): Buffer {
  const sector = Buffer.alloc(sectorBytes);
  const write = [0xb8, 0x00, 0x43, 0xcd, 0x13]; // mov ax, 0x4300; int 0x13: writes as the packet at si says
  sector.set([
    ...[0x31, 0xc0, 0x8e, 0xd8, 0xfc, 0xfb], // xor ax, ax; mov ds, ax; cld; sti
    ...[0xbe, 0x00, 0x7d, ...write], // mov si, 0x7d00
    ...[0x52, 0xba, 0xf8, 0x03, 0xbe, 0x20, 0x7d], // push dx; mov dx, COM1; mov si, 0x7d20
    ...[0xb9, prompt.length, 0x00, 0xf3, 0x6e, 0x5a], // mov cx, length; rep outsb; pop dx
    ...[0x31, 0xc0, 0xcd, 0x16], // xor ax, ax; int 0x16: waits for a key
    ...[0xbe, 0x10, 0x7d, ...write], // mov si, 0x7d10
    ...[0xf4, 0xeb, 0xfd], // again: hlt; jmp again
  ]);
  for (const [index, offset] of [writesAt.boot, writesAt.key].entries()) {
    // A packet of 16 bytes: one sector from 0:0x7c00, and its number on the disk.
    sector.set([16, 0, 1, 0, 0x00, 0x7c], 0x100 + 16 * index);
    sector.writeUInt32LE(offset / sectorBytes, 0x108 + 16 * index);
  }
  sector.write(prompt, 0x120);
  sector.writeUInt16LE(0xaa55, 510);
  return sector;
}

/** A disk with random data: as the guest gets it, and after both of its writes. */
export function guestDisk(): { before: Buffer; after: Buffer } {
  const sector = bootSector();
  const before = Buffer.concat([sector, randomBytes(testDiskBytes - sectorBytes)]);
  const after = Buffer.from(before);
  for (const offset of Object.values(writesAt)) after.set(sector, offset);
  return { before, after };
}

/**
 * A definition that all these hosts can run: their QEMUs differ while an admin updates one after the other. Undefined if
 * they have no PC in common. It has no network. Pure.
 */
export function guestXml(
  { name, uuid }: TestVm,
  hosts: readonly VmAbilities[],
  disk?: string,
): string | undefined {
  // Only those with a version can be sorted. Ubuntu also has some that are named after its releases.
  const machine = hosts[0]?.machines
    .filter(
      (type) =>
        /^pc-q35-[a-z]*\d[\d.]*$/.test(type) && hosts.every(({ machines }) => machines.includes(type)),
    )
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .at(-1);
  if (machine === undefined) return undefined;
  const drive = `<disk type='file' device='disk'><driver name='qemu' type='qcow2'/><source file='${disk}'/><target dev='vda' bus='virtio'/></disk>`;
  return `<domain type='${hosts.every(({ hasKvm }) => hasKvm) ? 'kvm' : 'qemu'}'>
<name>${name}</name><uuid>${uuid}</uuid><memory unit='MiB'>64</memory><vcpu>1</vcpu>
<os><type arch='x86_64' machine='${machine}'>hvm</type><boot dev='hd'/></os><features><acpi/></features>
<devices>${disk === undefined ? '' : drive}<controller type='usb' model='none'/><memballoon model='none'/></devices>
</domain>`;
}
