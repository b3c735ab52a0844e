import { describe, expect, it } from 'vitest';
import type { SharedDisk } from '../../../../contract/backups/backupDisk.ts';
import { diskNameFor, type PlaceForm, readPlace } from './placeForm.ts';

const form: PlaceForm = {
  ...{ kind: 'machine', folder: '/srv/backup/', address: 'nas', port: '', user: 'backup' },
  ...{ disk: null, confirmed: '' },
};

it('reads the location of a new repository', () => {
  expect(readPlace(form)).toEqual({
    value: { kind: 'machine', folder: '/srv/backup', machine: { address: 'nas', user: 'backup' } },
  });
  expect(readPlace({ ...form, kind: 'folder' })).toEqual({
    value: { kind: 'folder', folder: '/srv/backup' },
  });
});

it('reports what is wrong with all fields at once', () => {
  const read = readPlace({ ...form, folder: 'backup', address: '' });
  expect(Object.keys('problems' in read ? read.problems : {})).toEqual(['address', 'folder']);
});

describe('a disk', () => {
  const device = '/dev/disk/by-id/wwn-0x5000c500a1b2c3d4';
  const disk: SharedDisk = { device, size: 2 ** 40, holds: 'nothing' };
  const read = (more: Partial<PlaceForm>) => readPlace({ ...form, kind: 'disk', disk, ...more });
  const value = { kind: 'disk', device };

  it('is erased or taken over only after the admin has typed the confirmation', () => {
    expect(read({ disk: null })).toHaveProperty('problems.disk');
    expect(read({})).toHaveProperty('problems.confirmed');
    expect(read({ confirmed: 'Erase ' })).toEqual({ value });
    const known: SharedDisk = { ...disk, holds: 'backups' };
    expect(read({ disk: known, confirmed: 'erase' })).toHaveProperty('problems.confirmed');
    expect(read({ disk: known, confirmed: 'take over' })).toEqual({ value });
    expect(read({ disk: { ...known, name: 'san-1' } })).toEqual({ value });
  });

  it.each([
    ['SAN 1', 'san-1'],
    ['Größe & Co.', 'gr-e-co'],
    ['备份', 'backups'],
    ['a'.repeat(60), 'a'.repeat(32)],
  ])('is named after its repository: %s', (repository, name) => {
    expect(diskNameFor(repository)).toBe(name);
  });
});
