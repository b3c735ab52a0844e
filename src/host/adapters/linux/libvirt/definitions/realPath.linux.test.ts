import { mkdir, mkdtemp, realpath, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { mountAt, realPath } from './realPath.ts';

let folder = '';
beforeEach(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'minime-links-')));
});
afterEach(() => rm(folder, { recursive: true }));

const mount = (at: string, fsType: string) => ({ folder: at, fsType, source: '', readOnly: false });

it('finds where the links of this host lead, and looks at nothing on network storage', async () => {
  const [images, nfs] = [join(folder, 'images'), join(folder, 'nfs')];
  await mkdir(join(folder, 'var'));
  await symlink('../nfs/vms', join(folder, 'var/images'));
  await symlink(join(folder, 'var/images'), images);
  // If this were followed, so would links on storage that does not answer.
  await mkdir(nfs);
  await symlink('/elsewhere', join(nfs, 'vms'));
  const mounts = [mount('/', 'ext4'), mount(nfs, 'nfs4')];
  expect(await realPath(join(images, 'a.qcow2'), mounts)).toBe(join(nfs, 'vms/a.qcow2'));
  expect(await realPath(join(folder, 'var/a.qcow2'), mounts)).toBe(join(folder, 'var/a.qcow2'));
});

it('gives up links that lead to each other', async () => {
  await symlink('b', join(folder, 'a'));
  await symlink('a', join(folder, 'b'));
  expect(await realPath(join(folder, 'a'), [mount('/', 'ext4')])).toBe(join(folder, 'a'));
});

it('finds the mount of the root folder', async () => {
  expect(await mountAt('/')).toMatchObject({ folder: '/' });
});
