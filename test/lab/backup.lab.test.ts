import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { diskKindTests } from './backup/diskKinds.ts';
import { faultTests } from './backup/faults.ts';
import { qemuUserTests } from './backup/qemuUser.ts';
import { ballastBytes, ballastOf, Recorder, recordsOf } from './backup/recorder.ts';
import { restorePlaceTests } from './backup/restorePlaces.ts';
import { type Backup, BackupSite } from './backup/site.ts';

const vm = 'recorder';

let site: BackupSite;
let guest: Recorder;
beforeAll(async () => {
  site = await BackupSite.open(process.env.MINIME_LAB ?? 'backup');
  guest = await Recorder.start(site.lab, site.host, vm);
});
afterAll(() => site?.lab.down());

const shared = (name: string): string => join(site.lab.sharedDirectory, name);
test('every restore point holds what the guest had written, restored by Minime or by qemu-img alone', async () => {
  const backups: Backup[] = [await site.backUp(vm)];
  await guest.expectStillWriting();
  backups.push(await site.backUp(vm));
  // A snapshot is taken and deleted, and a disk grows.
  await site.shell(`
    virsh snapshot-create-as ${vm} s1 --disk-only --no-metadata
    virsh blockcommit ${vm} vda --active --pivot
    virsh blockcommit ${vm} vdb --active --pivot
    virsh blockresize ${vm} vdb 200M
    rm /srv/vms/${vm}-*.s1`);
  await guest.expectStillWriting();
  backups.push(await site.backUp(vm));

  const [, second, third] = backups;
  expect(second?.disks.map(({ read }) => read)).toEqual([{ what: 'changes' }, { what: 'changes' }]);
  expect(second?.read).toBeLessThan(ballastBytes);
  expect(third?.disks.map(({ read }) => read)).toEqual([
    { what: 'changes' },
    { what: 'all', why: 'its size has changed' },
  ]);
  expect(third?.stored).toBeLessThan(ballastBytes);

  let last = 0;
  for (const { folder, name } of backups) {
    await site.shell(
      `for disk in vda vdb; do qemu-img convert -f raw -O raw ${folder}/$disk.raw /srv/vms/alone-$disk.raw; done`,
    );
    const count = await recordsOf(shared('alone-vda.raw'), shared('alone-vdb.raw'));
    expect(await site.recordsIn(vm, name)).toBe(count);
    expect(count).toBeGreaterThan(last);
    last = count;
  }
  const [one, other] = [await ballastOf(shared('alone-vda.raw')), await ballastOf(shared('alone-vdb.raw'))];
  expect(one.subarray(0, ballastBytes).equals(Buffer.alloc(ballastBytes))).toBe(false);
  expect(other.subarray(0, one.length).equals(one)).toBe(true);
});

faultTests(() => ({ site, guest }));
diskKindTests(() => site);
restorePlaceTests(() => site);
describe('with QEMU as its own user', () => {
  qemuUserTests(() => site);
});

test('a stopped VM is backed up with its UEFI variables, and restored with them as a new VM', async () => {
  await site.lab.addVm(site.host, { name: 'uefi', nvram: true });
  const folder = '/var/lib/libvirt/qemu/nvram';
  await site.shell(`mkdir -p ${folder}; echo variables >${folder}/uefi_VARS.fd`);
  await site.backUp('uefi');
  // No firmware starts with these variables, which the restore reports.
  await site.vmcl('restore', 'uefi', '-r', site.repository, '--into', '/srv/vms', '--as', 'copy');
  expect(await site.shell(`cat ${folder}/copy_VARS.fd`)).toBe('variables\n');
});

test('a VM is reverted to a restore point and continues from there', async () => {
  const { name } = await site.backUp(vm);
  const count = await site.recordsIn(vm, name);
  await guest.expectStillWriting();
  const replace = ['restore', vm, '-r', site.repository, '--point', name, '--replace', '--yes'] as const;
  const refused = await site.vmcl(...replace);
  expect(refused.stderr).toContain('runs on this host');
  expect(refused.exitCode).toBe(4);
  await site.lab.stopVm(site.host, vm);
  await site.mustVmcl(...replace);
  await site.lab.startVm(site.host, vm);
  await guest.expectStillWriting();
  const next = await site.backUp(vm);
  expect(await site.recordsIn(vm, next.name)).toBeGreaterThan(count);
  expect(await site.shell(`ls /srv/vms/${vm}-vda*`)).toBe(
    `/srv/vms/${vm}-vda-2.qcow2\n/srv/vms/${vm}-vda.qcow2\n`,
  );
});

test('a VM runs from its restore point at once; the point is kept until the disks are copied', async () => {
  const { name } = await site.backUp(vm);
  const count = await site.recordsIn(vm, name);
  const as = ['--into', '/srv/vms', '--as', 'quick', '--at-once'];
  await site.mustVmcl('restore', vm, '-r', site.repository, '--point', name, ...as);
  await site.lab.startVm(site.host, 'quick');
  await site.backUp(vm);
  await site.mustVmcl('prune', vm, '-r', site.repository, '--last', '1', '--yes');
  const pointsLeft = async (): Promise<string[]> =>
    JSON.parse(await site.mustVmcl('list', vm, '-r', site.repository, '--json')).points.map(
      (point: { name: string }) => point.name,
    );
  expect(await pointsLeft()).toContain(name);
  const inUse = async (): Promise<string> => await site.shell(`ls -A ${site.repository}/.in-use`);
  expect(await inUse()).toContain(name);

  const writes = async (): Promise<number> =>
    Number(/wr_req (\d+)/.exec(await site.shell('virsh domblkstat quick vdb'))?.[1]);
  await expect.poll(writes).toBeGreaterThan(20);
  await site.mustVmcl('finish', 'quick', '-r', site.repository);
  expect(await inUse()).toBe('');
  await site.lab.stopVm(site.host, 'quick');
  expect(await site.shell('virsh dumpxml quick --inactive')).not.toContain(site.repository);
  await site.expectPrivate();
  await site.shell(
    'for disk in vda vdb; do qemu-img convert -O raw /srv/vms/quick-$disk.qcow2 /srv/vms/quick-$disk.raw; done',
  );
  expect(await recordsOf(shared('quick-vda.raw'), shared('quick-vdb.raw'))).toBeGreaterThan(count);
  await site.backUp('quick');
});

test('a restore point is test-started on its own, its screen is saved, and nothing else is left behind', async () => {
  const domains = (): Promise<string> => site.shell('virsh list --all --name; ls /var/lib/libvirt');
  const before = await domains();
  const report = JSON.parse(
    await site.mustVmcl('test-boot', vm, '-r', site.repository, '--wait', '60', '--json'),
  );
  expect(report).toMatchObject({ outcome: 'booted', text: expect.stringContaining('asked for a login') });
  const folder = (await site.shell(`ls -d ${site.repository}/$(virsh domuuid ${vm})/*Z | tail -n 1`)).trim();
  expect(await site.shell(`head -c 4 ${folder}/screen.png`)).toContain('PNG');
  expect(await domains()).toBe(before);
  await site.expectPrivate();
  await site.mustVmcl('verify', vm, '-r', site.repository);

  const killed = site.vmcl('test-boot', vm, '-r', site.repository);
  await expect.poll(() => site.shell('virsh list --name')).toContain('minime-test-boot');
  await site.shell('kill -9 $(cat /run/backup.pid)');
  await killed;
  await expect.poll(domains).toBe(before);
});

test('the latest restore point is copied to another repository, where it does not depend on the first', async () => {
  const second = '/srv/vms/second';
  await site.mustVmcl('init', second, '--on-system-disk');
  const copy = async () =>
    JSON.parse(await site.mustVmcl('copy', vm, '-r', site.repository, '--to', second, '--json'))[0];
  expect((await copy()).made).toBe(true);
  expect((await copy()).made).toBe(false);
  const { name } = await site.backUp(vm);
  expect((await copy()).name).toBe(name);
  await site.shell(`umount ${site.repository}`);
  await site.mustVmcl('verify', vm, '-r', second);
  await site.mount();
});

test('a flipped bit is detected, and the damaged data is not restored', async () => {
  await site.shell(`
    point=$(ls -d ${site.repository}/$(virsh domuuid ${vm})/*Z | tail -n 1)
    printf 'x' | dd of=$point/vda.raw bs=1 seek=140000000 conv=notrunc 2>&1`);
  const verified = await site.vmcl('verify', vm, '-r', site.repository);
  expect(verified.exitCode).toBe(5);
  expect(verified.stdout.split('\n').filter((line) => line.includes('not what was backed up'))).toHaveLength(
    1,
  );
  await site.shell('mkdir -p /srv/vms/bad');
  const restored = await site.vmcl('restore', vm, '-r', site.repository, '--into', '/srv/vms/bad');
  expect(restored.exitCode).toBe(5);
  expect(await site.shell('ls -A /srv/vms/bad')).toBe('');

  // A VM that is started from it at once keeps a note of that in its definition.
  const as = ['--into', '/srv/vms/bad', '--as', 'bad', '--at-once'];
  await site.mustVmcl('restore', vm, '-r', site.repository, ...as);
  await site.lab.startVm(site.host, 'bad');
  expect((await site.vmcl('finish', 'bad', '-r', site.repository)).exitCode).toBe(5);
  expect(await site.shell('virsh dumpxml bad --inactive')).toMatch(/<minime:damage [^>]*>.*not what was/);
});
