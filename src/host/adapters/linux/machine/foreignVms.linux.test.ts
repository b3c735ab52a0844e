import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findForeignVms } from './foreignVms.ts';

const runner = {
  run: async ([program, ...words]) => ({
    code: 0,
    stderr: '',
    stdout: execFileSync(program, words, { encoding: 'utf8' }),
  }),
};

it('finds VMs of users and of other programs, running or not, and none of the system', async () => {
  const root = await mkdtemp(join(tmpdir(), 'minime-foreign-'));
  onTestFinished(() => rm(root, { recursive: true }));
  const commands = [
    'qemu-system-x86_64 -name guest=desk,debug-threads=on',
    'qemu-kvm -name guest=web -object file=/var/lib/libvirt/qemu/domain-1-web/master-key.aes',
    'qemu-system-x86_64 -S -machine none,accel=kvm',
    'kvm -name a,,b',
    'qemu-system-aarch64 -hda x',
    'qemu-img convert -name x',
    'VBoxHeadless --comment box',
    'vmware-vmx -s x /vms/w.vmx',
  ].map((line) => line.split(' '));
  const files = [
    ['etc/passwd', 'ops:x:1000:1000::/home/ops:/bin/sh\nfar:x:1001:1001::/net/far:/bin/sh\n'],
    ...['desk', 'off $(x)\n'].map((name) => [`home/ops/.config/libvirt/qemu/${name}.xml`, '']),
    ['net/far/.config/libvirt/qemu/far.xml', ''],
    ['etc/libvirt/lxc/jail.xml', ''],
    ...commands.flatMap((words, pid) => [
      [`proc/${pid}/comm`, `${words[0].slice(0, 15)}\n`],
      [`proc/${pid}/cmdline`, `${words.join('\0')}\0`],
      [`proc/${pid}/status`, 'Uid:\t1000\t1000\n'],
    ]),
  ];
  for (const [path, text] of files) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  }
  const found = await findForeignVms(runner, [{ folder: '/net', fsType: 'autofs', source: 'auto' }], root);
  expect(found.map(({ user, name, kind }) => `${user}|${name}|${kind}`)).toEqual([
    'ops|/vms/w.vmx|VMware Workstation',
    'ops|a VM of QEMU|QEMU',
    'ops|a,b|QEMU',
    'ops|box|VirtualBox',
    'ops|desk|qemu:///session',
    'ops|off $(x) |qemu:///session',
    'root|jail|lxc:///system',
  ]);
});
