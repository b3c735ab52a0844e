import { expect, it } from 'vitest';
import { diskOptions } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { Schema } from '../../../adapters/linux/libvirt/needs/testing/schema.ts';
import { isKnownDevice } from '../../restore/kvm/separateNewVm.ts';
import { sourceTypes } from './chooseDisks.ts';
import { storageDevices } from './otherStorage.ts';

const schema = new Schema('/usr/share/libvirt/schemas');
const devices = schema.named(schema.domain, 'element', 'devices');
const disk = schema.named(devices, 'element', 'disk');

it('every option of a disk in the schema of libvirt is known to change what the guest sees, or not to', () => {
  const optionsOf = (nodes: typeof disk, prefix: string): string[] => [
    ...schema.names(nodes, 'attribute').map((name) => `${prefix}@${name}`),
    ...schema.names(nodes, 'element').map((name) => prefix + name),
  ];
  const all = [...optionsOf(disk, ''), ...optionsOf(schema.named(disk, 'element', 'source'), 'source/')];
  expect(all).toEqual(expect.arrayContaining(['readonly', 'source/slices', 'source/@pool']));
  expect(all.filter((option) => !Object.values(diskOptions).flat().includes(option))).toEqual([]);
});

it('every type and device of a disk is backed up, or left out for a reason', () => {
  expect(Object.keys(sourceTypes)).toEqual(
    expect.arrayContaining(['file', ...schema.valuesAt(disk, '@type')]),
  );
  expect(schema.valuesAt(disk, '@device').toSorted()).toEqual(['cdrom', 'disk', 'floppy', 'lun']);
});

it('for every device it is known whether a copy of the VM may have it', () => {
  expect(schema.names(devices, 'element')).toContain('hostdev');
  expect(schema.names(devices, 'element').filter((name) => !isKnownDevice(name))).toEqual([]);
});

it('every device is backed up, named as left out, or keeps no data', () => {
  const withoutData =
    `emulator controller lease interface input sound audio graphics video console parallel serial channel smartcard
    hub redirdev redirfilter rng shmem watchdog memballoon nvram panic iommu vsock crypto`.split(/\s+/);
  const known = ['disk', 'tpm', ...Object.keys(storageDevices), ...withoutData];
  expect(schema.names(devices, 'element').filter((name) => !known.includes(name))).toEqual([]);
});
