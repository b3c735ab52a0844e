import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { beforeEach, expect, it } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { removeBackupDisk } from '../../../backup/schedule/clusterDisks.ts';
import { readBackupSettings, setBackupSettings } from '../../../backup/schedule/settings.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { plainSpec } from '../../../testing/fakeHypervisor.ts';
import { exitCodes } from '../exitCodes.ts';
import { runVmcl } from '../run.ts';
import { addBackupDiskCommands } from './diskCommands.ts';

const device = '/dev/disk/by-id/wwn-0x5000c500a1b2c3d4';
let fake: FakeHost;
/** Work in repositories that was asked for. */
let asked: [string, unknown][];
let users: string[];
beforeEach(async () => {
  const folder = await mkdtemp(`${tmpdir()}/minime-disks-`);
  fake = new FakeHost(folder);
  fake.engine = { ...fake.engine, engine: 'running', quorate: true };
  fake.blockDevices = [
    { path: '/dev/sdb', aliases: [device], size: 2 ** 40, multipath: false, readOnly: false, identity: 'x' },
  ];
  asked = [];
  users = [];
  fake.backupWork = async (name, params) => {
    asked.push([name, params]);
    return { users };
  };
  return () => rm(folder, { recursive: true });
});

/** No time limit ends. */
const forever = (ms: number): Promise<void> => (ms > 1000 ? new Promise(() => undefined) : Promise.resolve());

async function vmcl(...argv: string[]): Promise<{ code: number | undefined; said: string }> {
  const output = new PassThrough();
  const terminal = { input: Readable.from([]), output, error: output };
  const codes: number[] = [];
  const finish = (exitCode: number): void => void codes.push(exitCode);
  await runVmcl(fake.host, ['backup', ...argv], terminal, finish, {
    addMore: (program) =>
      addBackupDiskCommands(program.command('backup'), { host: fake.host, terminal, finish }),
  });
  output.end();
  return { code: codes[0], said: await text(output) };
}

it('a disk of the cluster is formatted only after it was confirmed, and then holds a repository', async () => {
  expect((await vmcl('disks')).said).toBe(`${device}  1024.0 GiB  empty\n`);
  const shown = await vmcl('add-disk', 'san-1', device);
  expect(shown).toMatchObject({ code: exitCodes.done, said: expect.stringContaining('which erases it') });
  expect(fake.blockDevices[0]).not.toHaveProperty('signature');
  expect((await vmcl('add-disk', 'san-1', '/dev/sdc', '--yes')).code).toBe(exitCodes.refused);

  fake.host.engine.addBackupDisk = async (spec) => {
    fake.engine.backupDisks.push({ ...spec, on: 'n2', state: 'started' });
  };
  const made = await vmcl('add-disk', 'san-1', device, '--yes', '--json');
  expect(JSON.parse(made.said)).toMatchObject({ folder: 'disk://san-1', done: true });
  expect(asked).toEqual([['look', { folder: 'disk://san-1', make: true, onSystemDisk: false }]]);
  expect((await vmcl('disks')).said).toContain('holds backups, used as disk://san-1');
});

it('a backup disk is released only if no VM runs from it, and only after that was confirmed', async () => {
  const uuid = '0b7e4a51-9d3e-4a1f-8c2b-4d6e6f2d3c1a';
  fake.engine.backupDisks = [{ name: 'san-1', uuid, on: 'n1', state: 'started' }];
  users = ['6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e'];
  expect((await vmcl('remove-disk', 'san-1', '--yes')).code).toBe(exitCodes.refused);
  users = [];
  expect((await vmcl('remove-disk', 'san-1')).said).toContain('Would release');
  expect(fake.moved).toEqual([]);
  expect((await vmcl('remove-disk', 'san-1', '--yes')).code).toBe(exitCodes.done);
  expect(fake.moved).toEqual(['disk san-1 away']);
  expect((await vmcl('remove-disk', 'san-2', '--yes')).code).toBe(exitCodes.notFound);
});

it('a backup disk that no host has mounted is released only if no VM of any host needs it', async () => {
  const uuid = '0b7e4a51-9d3e-4a1f-8c2b-4d6e6f2d3c1a';
  fake.engine.backupDisks = [{ name: 'san-1', uuid, on: null, state: 'failed' }];
  fake.define(uuid, 'web');
  const vm = fake.vms.get(uuid);
  const below = [`disk://san-1/${uuid}/2026-12-17T02-00-00Z/vda.0123`];
  const disk = { target: 'vda', device: 'disk', optional: false, below } as const;
  if (vm !== undefined) vm.spec = { ...plainSpec, disks: [disk] };
  fake.host.clock.sleep = forever;
  for (const options of [[], ['--yes']]) {
    const { code, said } = await vmcl('remove-disk', 'san-1', ...options);
    expect(code).toBe(exitCodes.refused);
    expect(said).toContain('web on n1 still runs from a restore point on disk://san-1');
  }
  // The console asks the host to do it.
  const removing = () => removeBackupDisk(fake.host, { name: 'san-1', by: 'anna@desk' });
  await expect(removing()).rejects.toThrow('web on n1 still runs from');
  if (vm !== undefined) vm.spec = plainSpec;
  const call = fake.host.peers.call.bind(fake.host.peers);
  fake.host.peers.call = () =>
    Promise.reject(new MinimeError({ kind: 'unreachable', message: 'No answer.' }));
  await expect(removing()).rejects.toThrow('A VM on n1 may still run from');
  fake.host.peers.call = call;
  expect(fake.moved).toEqual([]);
  expect((await vmcl('remove-disk', 'san-1', '--yes')).code).toBe(exitCodes.done);
  expect(fake.moved).toEqual(['disk san-1 away']);
});

it('a backup disk is not released while a job uses it, and leaves the settings when it is', async () => {
  fake.engine.backupDisks = [
    { name: 'san-1', uuid: '0b7e4a51-9d3e-4a1f-8c2b-4d6e6f2d3c1a', on: 'n1', state: 'started' },
  ];
  const repositories = [
    { name: 'Main', folder: 'disk://san-1' },
    { name: 'Second', folder: '/srv/backup' },
  ];
  const common = {
    ...{ vms: { kind: 'all' as const, except: [] }, schedule: { days: [1], times: ['02:00'] } },
    ...{ retention: { last: 1, days: 0, weeks: 0, months: 0, years: 0 }, limit: 0, verify: 'no' as const },
  };
  const jobs = [
    { ...common, name: 'Nightly', repository: 'Main' },
    { ...common, name: 'Offsite', repository: 'Second', from: 'Main' },
  ];
  const by = 'anna@desk';
  await setBackupSettings(fake.host, { repositories, jobs }, { revision: 0, by });
  for (const options of [[], ['--yes']]) {
    const { code, said } = await vmcl('remove-disk', 'san-1', ...options);
    expect(code).toBe(exitCodes.refused);
    expect(said).toContain('The backup jobs Nightly, Offsite still use disk://san-1.');
  }
  // The console asks the host to do it.
  await expect(removeBackupDisk(fake.host, { name: 'san-1', by })).rejects.toMatchObject({
    kind: 'conflict',
  });
  expect(fake.moved).toEqual([]);
  await setBackupSettings(fake.host, { repositories, jobs: [] }, { revision: 1, by });
  expect((await vmcl('remove-disk', 'san-1', '--yes')).code).toBe(exitCodes.done);
  expect(fake.moved).toEqual(['disk san-1 away']);
  expect((await readBackupSettings(fake.host)).settings.repositories).toEqual(repositories.slice(1));

  // That was cut short after the cluster had released the disk.
  fake.engine.backupDisks = [];
  fake.host.clock.sleep = forever;
  await setBackupSettings(fake.host, { repositories, jobs: [] }, { revision: 3, by });
  expect((await vmcl('remove-disk', 'san-1', '--yes')).code).toBe(exitCodes.done);
  expect((await readBackupSettings(fake.host)).settings.repositories).toEqual(repositories.slice(1));
});

it('nothing is formatted if another backup disk has the name', async () => {
  const uuid = '0b7e4a51-9d3e-4a1f-8c2b-4d6e6f2d3c1a';
  fake.engine.backupDisks = [{ name: 'san-1', uuid, on: 'n1', state: 'started' }];
  expect((await vmcl('add-disk', 'san-1', device, '--yes')).code).toBe(exitCodes.refused);
  expect(fake.blockDevices[0]).not.toHaveProperty('signature');
});

it('without quorum nothing is formatted', async () => {
  fake.engine.quorate = false;
  expect((await vmcl('add-disk', 'san-1', device, '--yes')).code).toBe(exitCodes.refused);
  expect(fake.blockDevices[0]).not.toHaveProperty('signature');
});
