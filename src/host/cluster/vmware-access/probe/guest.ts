import { createCipheriv } from 'node:crypto';
import { MiB } from '../../../../util/units.ts';

/* The probe's VM: 32 MB, no network, and a boot sector that keeps writing numbered copies of itself to its disk. */

export const probeDiskBytes = 8 * MiB;
const sectorBytes = 512;
const counterAt = 0x50;
/** Copy number N goes to the sector `first + (N % places) * apart`, so each has 64 KiB to itself. */
const ring = { first: 2048, places: 64, apart: 128 };

const code = Buffer.from(
  [
    'fa 31c0 8ed8 8ed0 bc007c fb', // segments and stack
    'ff06507c a1507c', // again: count, and take the counter
    '83e03f c1e007 050008 a3487c', // its sector goes into the request at 0x40
    'c706427c0100 be407c b80043 b280 cd13', // the BIOS writes this sector there
    'b90400 f4 e2fd', // wait for four ticks of the timer
    'ebd5', // again
  ]
    .join('')
    .replaceAll(' ', ''),
  'hex',
);

function bootSector(): Buffer {
  const sector = Buffer.alloc(sectorBytes);
  code.copy(sector);
  Buffer.from('10000100007c0000', 'hex').copy(sector, 0x40);
  sector.writeUInt16LE(0xaa55, 510);
  return sector;
}

/** The first MiB of its disk, which the guest never changes: the boot sector, then data that cannot be guessed or compressed. */
export function probeStart(): Buffer {
  const data = createCipheriv('aes-128-ctr', Buffer.alloc(16, 'minime probe'), Buffer.alloc(16)).update(
    Buffer.alloc(MiB),
  );
  bootSector().copy(data);
  return data;
}

export const isProbeDisk = (firstSector: Buffer): boolean => firstSector.equals(bootSector());

/** What the guest writes as its copy number `count`, and where. */
export function probeRecord(count: number): { offset: number; bytes: Buffer } {
  const sector = ring.first + (count % ring.places) * ring.apart;
  const bytes = bootSector();
  bytes.writeUInt16LE(sector, 0x48);
  bytes.writeUInt16LE(count, counterAt);
  return { offset: sector * sectorBytes, bytes };
}

/** The highest number that the guest has written to this disk, or 0. Undefined if the disk holds anything else. */
export function lastRecordIn(disk: Buffer): number | undefined {
  if (disk.length !== probeDiskBytes) return undefined;
  const expected = Buffer.alloc(probeDiskBytes);
  probeStart().copy(expected);
  let last = 0;
  for (let place = 0; place < ring.places; place++) {
    const count = disk.readUInt16LE(probeRecord(place).offset + counterAt);
    if (count === 0) continue;
    const { offset, bytes } = probeRecord(count);
    bytes.copy(expected, offset);
    last = Math.max(last, count);
  }
  return disk.equals(expected) ? last : undefined;
}

export const probeVmx = (name: string): Buffer =>
  Buffer.from(
    Object.entries({
      '.encoding': 'UTF-8',
      'config.version': '8',
      'virtualHW.version': '13',
      displayName: name,
      annotation: 'Minime tries this host with this VM, and removes it within minutes.',
      guestOS: 'other',
      memSize: '32',
      nvram: 'probe.nvram',
      'floppy0.present': 'FALSE',
      'pciBridge0.present': 'TRUE',
      'scsi0.present': 'TRUE',
      'scsi0.virtualDev': 'lsilogic',
      'scsi0:0.present': 'TRUE',
      'scsi0:0.deviceType': 'scsi-hardDisk',
      'scsi0:0.fileName': 'probe.vmdk',
    })
      .map(([key, value]) => `${key} = "${value}"\n`)
      .join(''),
  );
