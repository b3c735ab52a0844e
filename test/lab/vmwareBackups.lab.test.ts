import { createHash, randomBytes } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { MiB } from '../../src/util/units.ts';
import { waitUntil } from '../support/progress.ts';
import type { EsxiHost } from './esxi/host.ts';
import { likely, unlikely } from './esxi/switches.ts';
import { guestDiskName } from './guestXml.ts';
import { sharedMountPoint } from './names.ts';
import { type Backup, linux, repository, VmwareLab } from './vmware/vmwareLab.ts';

/** The host program on a real Linux host, against simulated ESXi hosts. The cases build on each other. */

const slot = 'scsi0:0';
const sha256 = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');
let site: VmwareLab;
let e1: EsxiHost;
let e2: EsxiHost;

const shell = (script: string): Promise<string> => site.lab.exec(linux, ['sh', '-ec', script]);

async function addVm(options: Parameters<EsxiHost['addVm']>[0]): Promise<string> {
  await e1.addVm(options);
  return await site.sees(options.name);
}

/** Writes to the disk, backs it up, and compares the restored point with it. */
async function exactBackup(name: string, uuid: string, ...options: string[]): Promise<Backup> {
  for (const offset of [512, 3 * MiB + 4096, 60 * MiB])
    await e1.write(name, slot, offset, randomBytes(70_144));
  const backup = await site.backUp(uuid, ...options);
  await shell('rm -rf /tmp/out; mkdir /tmp/out');
  await site.vmcl('backup', 'restore', uuid, '-r', repository, '--into=/tmp/out', '--format=raw');
  expect(await shell('cat /tmp/out/*-sda.raw | sha256sum')).toContain(sha256(await e1.read(name, slot)));
  await site.tidy();
  return backup;
}

async function refusal(...args: string[]): Promise<string> {
  const { exitCode, stderr } = await site.attempt(...args);
  expect(exitCode).not.toBe(0);
  expect(stderr).not.toContain('defect in Minime');
  return stderr;
}
const failedBackup = (uuid: string): Promise<string> => refusal('backup', 'run', uuid, '-r', repository);

beforeAll(async () => {
  site = await VmwareLab.start('vmware', { hosts: 2 });
  [e1, e2] = [site.site.host('e1'), site.site.host('e2')];
  for (const host of [e1, e2]) await site.add(host);
  await site.probes();
});
afterAll(() => site?.lab.down());

describe.each([
  ['likely', likely],
  ['unlikely', unlikely],
])('with the %s answers to what is unsure', (preset, switches) => {
  const name = `${preset} 'db' "1" $(reboot)`;
  let uuid = '';

  it('a host passes its probe', async () => {
    for (const host of [e1, e2]) await host.set(switches);
    await site.vmcl('vmware', 'probe', 'e1', '--again');
    const [report] = await site.probes();
    expect(report?.steps.filter(({ result }) => result !== 'passed').map(({ step }) => step)).toEqual(
      switches.marksCleanShutdown ? [] : ['mark'],
    );
    await site.tidy();
  });

  it('backups read what has changed, also after a login has lapsed', async () => {
    uuid = await addVm({ name });
    expect((await exactBackup(name, uuid)).disks[0]?.read.what).toBe('all');
    await e1.lapseLogins();
    const { read, disks } = await exactBackup(name, uuid);
    expect(disks[0]).toMatchObject({
      read: { what: 'changes' },
      via: 'nfc',
    });
    expect(read).toBeLessThan(MiB);
  });

  it('a disk is read whole after its tracking was reset, and after it has grown', async () => {
    await e1.resetTracking(name);
    expect((await exactBackup(name, uuid)).disks[0]?.read.what).toBe('all');
    await e1.growDisk(name, slot, 96 * MiB);
    await e1.write(name, slot, 90 * MiB, randomBytes(4096));
    expect((await exactBackup(name, uuid)).disks[0]?.read.what).toBe('all');
  });

  it('a point is restored to another host as it was', async () => {
    const copy = `copy of ${name}`;
    await site.vmcl(
      'backup',
      'restore-to-vmware',
      uuid,
      '-r',
      repository,
      '--host=e2',
      '--datastore=nfs',
      `--as=${copy}`,
    );
    await site.vmcl('vmware', 'start', await site.sees(copy));
    expect(sha256(await e2.read(copy, slot))).toBe(sha256(await e1.read(name, slot)));
  });
});

// Its test boot takes three minutes, so only once. The demo moves a guest with the likely answers.
describe('still with the unlikely answers', () => {
  it('a guest moves to KVM without a gap in its records, and goes back', async () => {
    const vm = 'records';
    await addVm({ name: vm, guest: 'records', autostart: true });
    await site.prepare(vm);
    await site.move(vm, 'ready', 300);
    await site.switchOver(e1, vm);
    await waitUntil('its disk is copied', async () => !(await shell(`virsh dumpxml ${vm}`)).includes('nbd'), {
      timerS: 60,
    });
    const disk = `${sharedMountPoint}/${vm}-sda.qcow2`;
    expect(await shell(`virsh domblklist ${vm}`)).toContain(disk);
    await shell(`ln ${disk} ${sharedMountPoint}/${guestDiskName(vm)}`);
    const records = await site.lab.guests.records(vm);
    expect(records.map(({ tick }) => tick)).toEqual(records.map((_, index) => index + 1));
    expect(new Set(records.map(({ boot }) => boot)).size).toBe(2);
    await site.vmcl('vmware', 'move', 'go-back', vm, '--yes');
    await site.until('it is back', ({ moves }) => moves.length === 0, 120);
    expect([(await e1.vm(vm)).on, await site.runsOnKvm(vm)]).toEqual([true, false]);
    await site.vmcl('vmware', 'force-off', await site.sees(vm));
  });
});

describe('faults', () => {
  let uuid = '';
  beforeAll(async () => {
    for (const host of [e1, e2]) await host.set(likely);
    await site.vmcl('vmware', 'probe', 'e1', '--again');
    await site.probes();
    uuid = await addVm({ name: 'web' });
    await exactBackup('web', uuid);
  });

  it('without NFC, the changes are read from a clone', async () => {
    await e1.set({ nfc: false });
    const { disks, warnings } = await exactBackup('web', uuid);
    expect([disks[0]?.via, disks[0]?.read.what, warnings?.length]).toEqual(['clone', 'changes', 1]);
  });

  it('a backup that is killed during its clone leaves nothing', async () => {
    await e1.set({ cloneMs: 60_000 });
    await shell(`systemd-run --unit=doomed vmcl backup run ${uuid} -r ${repository}`);
    await waitUntil('it clones', async () =>
      (await e1.leftovers()).folders.some((name) => name.includes('minime-')),
    );
    await shell('systemctl kill --signal=KILL doomed; systemctl kill --signal=KILL minime-agent');
    await site.tidy(60);
    await e1.set({ nfc: true, cloneMs: 0 });
    expect((await exactBackup('web', uuid)).disks[0]?.read.what).toBe('changes');
  });

  it('tracking that lies is found out', async () => {
    await e1.set({ trackingLies: true });
    expect((await exactBackup('web', uuid)).warnings?.join()).toContain('had changes that were not tracked');
    await e1.set({ trackingLies: false });
  });

  it('a datastore that runs short ends the backup', async () => {
    await e1.write('web', slot, 8 * MiB, randomBytes(40 * MiB));
    const failing = refusal('backup', 'run', uuid, '-r', repository, '--full', '--limit=1');
    await waitUntil('there is a snapshot', async () => (await e1.vm('web')).snapshots.length > 0);
    await e1.setFree('shared', 50 * MiB);
    expect(await failing).toContain('The backup of web was ended');
    await site.tidy();
    expect(await failedBackup(uuid)).toContain('the datastore shared has only');
    await e1.setFree('shared', 50_000 * MiB);
  });

  it('disks and VMs that no backup can hold are named', async () => {
    const mixed = await addVm({
      name: 'mixed',
      disks: [{}, { kind: 'independent' }, { kind: 'virtual-rdm' }, { kind: 'physical-rdm' }],
    });
    const { disks, leftOut } = await site.backUp(mixed);
    expect([disks, leftOut].map((some) => some?.map(({ target }) => target))).toEqual([
      ['sda', 'sdc'],
      ['sdb', 'sdd'],
    ]);
    expect(await failedBackup(await addVm({ name: 'secret', encrypted: true }))).toContain('It is encrypted');
  });

  it.each([
    [{ ssh: false }, { ssh: true }, /SSH/],
    [{ garbage: 'api' }, { garbage: 'nothing' }, /e1/],
  ] as const)('%o fails the backup with a reason, and the next one works', async (broken, mended, reason) => {
    await e1.set(broken);
    await e1.dropConnections();
    expect(await failedBackup(uuid)).toMatch(reason);
    await e1.set(mended);
    await site.tidy(60);
    await exactBackup('web', uuid);
  });

  it('nonsense from vim-cmd does no harm, since the API tells what has happened', async () => {
    await e1.set({ garbage: 'commands' });
    expect((await exactBackup('web', uuid)).disks[0]?.read.what).toBe('changes');
    await e1.set({ garbage: 'nothing' });
  });

  it('a new certificate or host key gets no password until the host is set up again', async () => {
    await e1.changeCertificate();
    expect(await failedBackup(uuid)).toContain('certificate');
    await site.add(e1);
    await e1.changeHostKey();
    expect(await failedBackup(uuid)).toContain('host key');
    await site.add(e1);
    await exactBackup('web', uuid);
    expect((await e1.counts()).wrongPasswords).toBeLessThan(5);
  });

  it('removing a host takes its account and key away', async () => {
    await site.vmcl('vmware', 'remove', 'e2');
    expect(Object.keys(e2.settings().accounts)).toEqual(['root']);
    expect([e1, e2].flatMap((host) => [...host.refused(), ...host.destroyed()])).toEqual([]);
  });
});
