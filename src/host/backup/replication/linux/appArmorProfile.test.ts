import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { liftWriteDenial } from './appArmorProfile.ts';

it('only the image below the overlay loses its denial, and a host without AppArmor gets no file', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-profiles-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await liftWriteDenial('id', '/vms/my web.qcow2', folder);
  expect(await readdir(folder)).toEqual([]);
  const path = join(folder, 'libvirt-id.files');
  const others = '  "/vms/my web.qcow2" rk,\n  "/vms/template" rk,\n  deny "/vms/template" w,\n';
  await writeFile(path, `${others}  deny "/vms/my web.qcow2" w,\n`);
  await liftWriteDenial('id', '/vms/my web.qcow2', folder);
  expect(await readFile(path, 'utf8')).toBe(others);
});
