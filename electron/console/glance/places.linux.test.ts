import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { MinimeError } from '../../../src/contract/errors.ts';
import { candidatesOf, measured } from './places.ts';

it('offers what keeps files, and says what shares a device with VMs or the system', () => {
  const mounts = [
    '/ btrfs /dev/sda2[/root]',
    '/home btrfs /dev/sda2[/home]',
    '/boot/efi vfat /dev/sda1',
    '/run tmpfs tmpfs',
    '/scratch tmpfs tmpfs',
    '/run/media/usb exfat /dev/sdc1',
    '/vms xfs /dev/sdb',
    '/mnt/bound xfs /dev/sdb[/b]',
    '/mnt/nas autofs systemd-1',
    '/mnt/nas nfs4 [fd00::1]:/b',
    '/var/lib/docker/overlay2/a overlay overlay',
    '/development fuse.unknown x',
  ]
    .map((line) => line.split(' '))
    .map(([folder, fsType, source]) => ({ folder, fsType, source }));
  const found = candidatesOf({
    mounts,
    disks: [{ vm: 'db', folder: '/vms/a' }],
    pools: [{ name: 'a', folder: '/vms/a' }],
  });
  expect(found.map(({ path, beside = '' }) => `${path} ${beside}`.trim())).toEqual([
    '/vms/a vms',
    '/ system',
    '/home system',
    '/run/media/usb',
    '/vms vms',
    '/mnt/bound vms',
    '/mnt/nas',
    '/development',
  ]);
});

const mount = (path) => ({ path, kind: 'mount', free: null });

it('measures folders of any name, finds repositories and VMs to import, and leaves out what is no folder', async () => {
  const top = mkdtempSync(`${tmpdir()}/it's $(a) "b" %s `);
  onTestFinished(() => rmSync(top, { recursive: true }));
  mkdirSync(`${top}/old backups`);
  writeFileSync(`${top}/old backups/repository.json`, '{"format":1,"id":"0123abcd"}');
  writeFileSync(`${top}/repository.json`, '{"name":"of another program"}');
  for (const name of ['a b.OVA', 'web.vmxf', 'web.vmx.lck']) writeFileSync(`${top}/${name}`, '');
  const exec = async ([program, ...args], { onLine }) =>
    String(spawnSync(program, args).stdout).split('\n').map(onLine);
  expect(await measured({ exec }, [top, `${top}/absent`, `${top}/repository.json`].map(mount))).toEqual([
    { path: top, kind: 'mount', free: expect.any(Number) },
    { path: `${top}/old backups`, kind: 'repository', free: expect.any(Number) },
    { path: `${top}/a b.OVA`, kind: 'import', free: expect.any(Number) },
  ]);
});

it('keeps the answers of the others if one storage hangs', async () => {
  const exec = async (_argv, { onLine }) => {
    onLine('1 free 10 4096');
    throw new MinimeError({ kind: 'timeout', message: 'No answer.' });
  };
  expect((await measured({ exec }, ['/dead', '/well'].map(mount))).map(({ free }) => free)).toEqual([
    null,
    40_960,
  ]);
});

it.each([
  ['vms', 'zfs tank/vms', 'zfs tank/backups'],
  [undefined, 'zfs tank/vms', 'zfs tank2'],
  ['vms', 'nfs4 nas:/vms', 'cifs //nas/backups'],
  ['vms', 'xfs /dev/md0', 'ext4 /dev/sdc2'],
  ['system', 'xfs /dev/md0', 'xfs /dev/mapper/rl-home'],
  [undefined, 'xfs /dev/md0', 'xfs /dev/sdaa'],
])('a folder is beside %s if VMs are on %s and it is on %s', (beside, ofVms, own) => {
  const tree = `/dev/sda
\`-/dev/sda2
  |-/dev/mapper/rl-root
  \`-/dev/mapper/rl-home
/dev/sdb
\`-/dev/md0
/dev/sdc
|-/dev/sdc1
| \`-/dev/md0
\`-/dev/sdc2
/dev/sdaa
`;
  const mounts = ['/ xfs /dev/mapper/rl-root', `/vms ${ofVms}`, `/b ${own}`]
    .map((line) => line.split(' '))
    .map(([folder, fsType, source]) => ({ folder, fsType, source }));
  expect(
    candidatesOf({ mounts, disks: [{ vm: 'db', folder: '/vms' }], pools: [] }, tree).at(-1),
  ).toMatchObject({ path: '/b', beside });
});

it.each([
  ['vms', '/dev/mapper/vg-db', 'xfs', '/dev/mapper/vg-b'],
  ['vms', '/dev/zvol/tank/vms/db', 'zfs', 'tank/b'],
  [undefined, '/dev/sdc', 'xfs', '/dev/mapper/vg-b'],
])('a folder is beside %s if a VM has the device %s', (beside, device, fsType, source) => {
  const storage = { mounts: [{ folder: '/b', fsType, source }], disks: [], pools: [], devices: [device] };
  const tree = '/dev/sdb\n|-/dev/mapper/vg-db\n`-/dev/mapper/vg-b\n/dev/sdc\n';
  expect(candidatesOf(storage, tree).at(-1)).toMatchObject({ path: '/b', beside });
});

it('takes no part of a name for an answer about another folder', async () => {
  const top = mkdtempSync(`${tmpdir()}/minime-places-`);
  onTestFinished(() => rmSync(top, { recursive: true }));
  const [share, other] = [`${top}/share`, `${top}/other`];
  mkdirSync(other);
  for (const folder of ['x\n0 marker /elsewhere', 'ends with a return\r']) {
    mkdirSync(`${share}/${folder}`, { recursive: true });
    writeFileSync(`${share}/${folder}/repository.json`, '{"format":1}');
  }
  for (const name of ['x\n1 unfit\ny.ova', '\xff\n1 unfit\ny.ova', 'web.ova'])
    writeFileSync(Buffer.concat([Buffer.from(`${share}/`), Buffer.from(name, 'latin1')]), '');
  const exec = async ([program, ...args], { onLine }) =>
    String(spawnSync(program, args).stdout).split('\n').map(onLine);
  const found = await measured({ exec }, [share, other].map(mount));
  expect(found.map(({ path }) => path)).toEqual([share, `${share}/web.ova`, other]);
});
