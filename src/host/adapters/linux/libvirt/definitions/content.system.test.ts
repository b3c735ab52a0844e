import { lchown, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readIfThere } from '../state-files/nvramFiles.ts';

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-libvirt-'));
});
afterEach(() => rm(folder, { recursive: true }));

it('the files of a definition are read through a symbolic link only if root created it', async () => {
  const [secret, link] = [join(folder, 'secret'), join(folder, 'vm.fd')];
  await writeFile(secret, 'secret');
  await symlink(secret, link);
  expect((await readIfThere(link))?.toString()).toBe('secret');
  await lchown(link, 107, 107);
  expect(await readIfThere(link)).toBeUndefined();
});
