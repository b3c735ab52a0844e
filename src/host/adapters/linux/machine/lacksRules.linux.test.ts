import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LINE, OWN_FILE } from '../../../../provision/apparmor.ts';
import { lacksRules } from './lacksRules.ts';

// Only a kernel can answer for SELinux: see the suite `selinux`.
it('names AppArmor from when it is switched on until it has the line', async () => {
  const root = await mkdtemp(join(tmpdir(), 'minime-rules-'));
  onTestFinished(() => rm(root, { recursive: true }));
  const after = async (path: string, text: string): Promise<string | undefined> => {
    await mkdir(dirname(root + path), { recursive: true });
    await writeFile(root + path, `${text}\n`);
    return await lacksRules(root);
  };
  const profile = 'include if exists <abstractions/libvirt-qemu.d>';
  expect(await after('/etc/apparmor.d/abstractions/libvirt-qemu', profile)).toBeUndefined();
  expect(await after('/sys/module/apparmor/parameters/enabled', 'Y')).toBe('AppArmor');
  expect(await after(OWN_FILE, LINE)).toBeUndefined();
});
