import { expect, it } from 'vitest';
import { machineOf } from '../../../../vmware/machine.ts';
import { parseVmx } from '../../../../vmware/vmx.ts';
import { restoredVmx } from './restoredVmx.ts';

const original = Buffer.from(`displayName = "db"
uuid.bios = "56 4d 00 01 02 03 04 05-06 07 08 09 0a 0b 0c 0d"
SCHED.swap.derivedName = "/vmfs/volumes/old/db/db.vswp"
scsi0.present = "TRUE"
scsi0:0.present = "TRUE"
SCSI0:0.FILENAME = "/vmfs/volumes/old/db/db-000002.vmdk"
scsi0:1.present = "TRUE"
scsi0:1.fileName = "/vmfs/volumes/old/db/lun.vmdk"
scsi0:10.present = "TRUE"
scsi0:10.fileName = "/vmfs/volumes/old/db/logs.vmdk"
ethernet0.present = "TRUE"
ethernet0.addressType = "static"
ethernet0.address = "00:50:56:00:00:01"
`);
const disks = new Map([
  ['scsi0:0', 'new-sda.vmdk'],
  ['scsi0:1', undefined],
  ['scsi0:10', 'new-sdc.vmdk'],
]);
const before = machineOf(parseVmx(original));

it('names no file of the original, and keeps its identity', () => {
  const bytes = restoredVmx(original, { base: 'new', disks, copy: undefined });
  expect(Buffer.from(bytes).toString()).not.toContain('/old/');
  expect(machineOf(parseVmx(bytes))).toMatchObject({
    ...{ name: 'db', uuid: before.uuid, cards: before.cards },
    disks: [{ file: 'new-sda.vmdk' }, { slot: 'scsi0:10', file: 'new-sdc.vmdk' }],
  });
});

it('gives a copy its own identity, and no network', () => {
  const copy = { name: '100%2f "db"', uuid: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e' };
  const machine = machineOf(parseVmx(restoredVmx(original, { base: 'new', disks, copy })));
  expect(machine).toMatchObject({ ...copy, cards: [{ mac: undefined, isConnected: false }] });
});
