import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { beforeEach, expect, it, vi } from 'vitest';
import { blockDevices } from '../../../src/provision/blockDevices.ts';
import { fenceAgents } from './facts/hostFacts.ts';
import { probeOf } from './facts/probe.ts';
import { watchdogsOf } from './facts/watchdogs.ts';
import { autostartOf } from './plan/inspection.ts';
import { servesBackups } from './removal/servedBackups.ts';
import { mustHaveCopiedDisks } from './removal/unfinishedRestores.ts';
import { localHost } from './testing/localHost.ts';

let root = '';
beforeEach(() => {
  root = mkdtempSync(`${tmpdir()}/minime-names-`);
  return () => rmSync(root, { recursive: true });
});

// The real tools run on a private folder. Only root can make devices, so ordinary files stand for them.
const remote = localHost('n1');
const { answer } = remote;
remote.answer = (argv, options) =>
  answer(
    argv.map((word, at) =>
      argv[at - 1] === '-type' ? 'f' : word.replace(/^(?=\/(dev|etc|home|usr|sbin)\b)/, root),
    ),
    options,
  );
const probe = probeOf(remote);
const node = { name: 'n1', hostId: 'n1', remote };

function put(folder: string, names: string[], content = ''): void {
  mkdirSync(`${root}${folder}`, { recursive: true });
  for (const name of names) writeFileSync(`${root}${folder}/${name}`, content, { mode: 0o755 });
}

it('a line break in a name forges no fence agent', async () => {
  put('/usr/sbin', ['fence_ipmilan', 'fence_x\nreboot']);
  expect(await fenceAgents(probe)).toEqual(['fence_ipmilan']);
});

it('a line break in a name forges no watchdog', async () => {
  put('/dev', ['watchdog0', 'watchdog\nforged']);
  expect((await watchdogsOf(probe)).devices).toEqual([`${root}/dev/watchdog0`]);
});

it('a line break in a name forges no name of a disk', async () => {
  put('/dev', ['sda', 'x\n0:0 forged']);
  const disk = {
    name: '/dev/sda',
    wwn: null,
    serial: null,
    mountpoint: null,
    'maj:min': '0:0',
    type: 'disk',
    size: 2 ** 30,
    ro: false,
  };
  const found = await blockDevices({
    ...probe,
    output: async () => JSON.stringify({ blockdevices: [disk] }),
    exec: async (...argv) =>
      argv[0] === 'find' ? await probe.exec(...argv) : { code: 0, stdout: '', stderr: '' },
  });
  expect(found).toMatchObject([{ path: `${root}/dev/sda`, aliases: [] }]);
});

it('a line break in a name forges no VM with autostart', async () => {
  put('/etc/libvirt/qemu/autostart', ['a\u2028b.xml', 'x\nforged.xml']);
  expect(await autostartOf(probe)).toEqual(['a\u2028b']);
});

it('a line break in a name forges no VM that is being restored', async () => {
  put('/etc/libvirt/qemu', ['web.xml', 'x\nforged.xml', 'web.bak'], '/run/minime/restore-points.sock');
  await expect(mustHaveCopiedDisks(node, probe)).rejects.toThrow('the disks of web on n1');
});

it('a line break in a name forges no program that serves backups', async () => {
  await remote.writeFile('/etc/passwd', 'anna:x:1000:1000::/home/anna:/bin/sh\n', { mode: '0644' });
  put('/home/anna/.minime', ['vmcl-1.cjs', 'vmcl-\nforged.cjs']);
  const finding = vi.fn<(finding: { cause: string }) => void>();
  await servesBackups(node, { reporter: { finding } });
  expect(finding.mock.lastCall[0].cause).toBe(
    `Other hosts keep backups there, through ${root}/home/anna/.minime/vmcl-1.cjs.`,
  );
});
