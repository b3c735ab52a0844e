import { chmod, mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { linuxForVms } from '../../../backup/restore/kvm/linuxForVms.ts';
import { runner } from '../../../backup/testing/sampleRepository.ts';

const forVms = linuxForVms(runner);
const domain = (
  devices = '',
): string => `<domain><name>web</name><uuid>6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e</uuid>
  <seclabel type='static' model='dac'><label>nobody:+65534</label></seclabel><devices>${devices}</devices></domain>`;

let folder: string;
beforeEach(async () => {
  // Other users may not be able to enter the folder for tests.
  folder = await mkdtemp('/tmp/minime-qemu-user-');
  return () => rm(folder, { recursive: true });
});

it('refuses a folder below one that the user of the VM cannot enter, and leaves nothing there', async () => {
  const disks = join(folder, 'disks');
  await mkdir(disks, { mode: 0o755 });
  await expect(forVms.mustReach(domain(), disks)).rejects.toMatchObject({ kind: 'not-permitted' });
  await chmod(folder, 0o711);
  await forVms.mustReach(domain(), disks);
  expect(await readdir(disks)).toEqual([]);
});

it('gives a disk to the user of the VM alone', async () => {
  const path = join(folder, 'disk');
  await writeFile(path, '', { mode: 0o644 });
  await forVms.handOver(domain(), path);
  expect(await stat(path)).toMatchObject({ uid: 65534, gid: 65534, mode: 0o100600 });
});

it('names the files and networks that a VM needs and the host lacks', async () => {
  const disk = (name: string, more = ''): string =>
    `<disk type='file'><source file='${folder}/${name}' ${more}/><target dev='vda'/></disk>`;
  await writeFile(join(folder, 'there'), '');
  const xml =
    domain(`${disk('there')}${disk('made')}${disk('gone')}${disk('optional', "startupPolicy='optional'")}
    <interface type='bridge'><source bridge='no-such'/></interface>
    <interface type='network'><source network='no-such'/></interface>`);
  expect(await forVms.lacks(xml, [join(folder, 'made')])).toEqual([
    join(folder, 'gone'),
    'the bridge no-such',
    'the active network no-such',
  ]);
});
