import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { judgeMemory } from '../judgeMemory.ts';
import { confinementObstacle } from './diskObstacles.ts';

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-beside-'));
});
afterEach(() => rm(folder, { recursive: true }));

describe('SELinux', () => {
  const ask = (fsType: string) =>
    confinementObstacle('vda', fsType, { selinux: folder, config: join(folder, 'qemu.conf') });
  const isSet = async (enforce: string, nfs: string, config = ''): Promise<void> => {
    await mkdir(join(folder, 'booleans'));
    await writeFile(join(folder, 'enforce'), enforce);
    await writeFile(join(folder, 'booleans/virt_use_nfs'), nfs);
    await writeFile(join(folder, 'qemu.conf'), config);
  };

  it('keeps VMs off NFS unless it is told otherwise', async () => {
    await isSet('1', '0 0');
    expect(await ask('nfs4')).toMatchObject({ remedy: 'Allow it there: setsebool -P virt_use_nfs on.' });
    expect(await ask('ext4')).toBeUndefined();
  });

  it.each([
    ['the setting is on', '1', '1 1', ''],
    ['it only warns', '0', '0 0', ''],
    ['libvirt does not use it', '1', '0 0', 'security_driver = "none"\n'],
  ])('does not if %s', async (_what, enforce, nfs, config) => {
    await isSet(enforce, nfs, config);
    expect(await ask('nfs4')).toBeUndefined();
  });

  it('is missing on other distributions', async () => {
    expect(await ask('nfs4')).toBeUndefined();
  });
});

describe('the memory of a host', () => {
  const gib = 2 ** 30;
  const vm = (backing = ''): string =>
    `<domain type='kvm'><name>a</name><uuid>3c0de5a1-7b42-4f19-9d06-51ab2ce87f30</uuid>
     <memory unit='GiB'>2</memory>${backing}</domain>`;

  it('is too little only for a VM that never fits', async () => {
    expect(await judgeMemory(vm(), 2 * gib, folder)).toEqual({ obstacles: [], devices: [] });
    expect((await judgeMemory(vm(), gib, folder)).obstacles).toMatchObject([{ title: 'too little memory' }]);
  });

  it('must have enough free huge pages of the right size', async () => {
    const huge = vm('<memoryBacking><hugepages/></memoryBacking>');
    expect((await judgeMemory(huge, 4 * gib, folder)).obstacles).toMatchObject([
      { title: 'too few free huge pages' },
    ]);
    await mkdir(join(folder, 'hugepages-2048kB'));
    await writeFile(join(folder, 'hugepages-2048kB/free_hugepages'), '1024\n');
    expect(await judgeMemory(huge, 4 * gib, folder)).toEqual({
      obstacles: [],
      devices: [{ type: 'huge pages of 2 MiB', needed: 1024, free: 1024 }],
    });
    await writeFile(join(folder, 'hugepages-2048kB/resv_hugepages'), '1\n');
    expect((await judgeMemory(huge, 4 * gib, folder)).obstacles).toHaveLength(1);
  });
});
