import { realpath } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { sameDiskWarnings } from '../../../contract/backups/sameDisk.ts';
import { onSameDisk, storageOfRepository } from './onSameDisk.ts';
import type { Storage } from './openRepository.ts';

/** The warnings for a repository on these disks. */
async function warnings(own: string[], vmNames: string[], besideVms: string[] = []): Promise<string[]> {
  const folder = await realpath(tmpdir());
  const disks: Record<string, string[]> = { [folder]: own, '/': ['sda'], '/web': ['sdb'] };
  const below = async (path: string) => ({ layers: disks[path] ?? [], unknown: path in disks ? [] : [path] });
  const vms = async () =>
    vmNames.map((name) => ({
      name,
      spec: { disks: [{ device: 'disk', source: { kind: 'file', path: `/${name}` } }] },
    }));
  const storage = { host: { hypervisor: { vms } }, images: { at: String }, physicalDisks: () => ({ below }) };
  const sameDisk = await onSameDisk(storage as unknown as Storage, folder);
  return sameDiskWarnings({ sameDisk, besideVms }).map(({ title }) => title);
}

it('a repository is warned of if it shares a disk, or may', async () => {
  expect(await warnings(['sda', 'sdb'], ['web'])).toEqual([
    'This folder is on the same physical disk as the system of the host, web',
  ]);
  expect(await warnings(['sdc'], ['web', 'odd'])).toEqual(['The physical disks of /odd are not known']);
  expect(await warnings(['sdc'], ['web'])).toEqual([]);
  expect(await warnings(['sdb'], ['web'], ['web'])).toEqual([]);
  expect(await warnings([], ['odd'])).toEqual([]);
});

it('a survey goes on if the disks cannot be traced, and says so', async () => {
  const host = { machine: { mounts: async () => [] }, log: { warn: () => undefined } };
  const storage = { host, images: { at: String }, physicalDisks: () => ({}) };
  expect((await storageOfRepository(storage, '/no/such/folder')).sameDisk.unknown).toEqual([
    '/no/such/folder',
  ]);
});
