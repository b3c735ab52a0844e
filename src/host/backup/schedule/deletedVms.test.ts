import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { BackupScheduler } from './scheduler.ts';
import { setBackupSettings } from './settings.ts';

const uuid = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';
const folder = '/srv/backup';

let fake: FakeHost;
/** The hosts that have the VM. */
let having: string[];
let silent: string | undefined;
let ended: unknown[];
/** Lets so many hours pass, then looks. */
let after: (hours: number) => Promise<void>;

beforeEach(async () => {
  const home = await mkdtemp(join(tmpdir(), 'minime-deleted-'));
  fake = new FakeHost(home);
  const addresses = { n2: ['192.0.2.2'], n1: ['192.0.2.1'] };
  if (fake.config !== undefined) fake.config = { ...fake.config, dispatch: { port: 7790, hosts: addresses } };
  let elapsed = 0;
  fake.host.clock.elapsed = () => elapsed;
  [having, silent, ended] = [[], undefined, []];
  fake.host.peers.call = async (name) => {
    if (name === silent) throw new Error('no answer');
    return { defined: having.includes(name) ? [uuid] : [], running: [] } as never;
  };
  fake.backupWork = async (name, params) => {
    if (name === 'end-uses') ended.push(params);
    return { id: 'r', size: 100, free: 50, clones: true, perDay: 0, vms: [], users: [uuid] };
  };
  const settings = { repositories: [{ name: 'Main', folder }], jobs: [] };
  await setBackupSettings(fake.host, settings, { revision: 0, by: 'anna' });
  const scheduler = await BackupScheduler.begin(fake.host);
  after = async (hours) => {
    elapsed += hours * 3_600_000;
    await scheduler.look();
  };
  return async () => {
    await scheduler.stop();
    await rm(home, { recursive: true });
  };
});

it('a restore point is free again a day after the VM that ran from it was deleted', async () => {
  await after(1);
  await after(23);
  expect(ended).toEqual([]);
  await after(1);
  expect(ended).toEqual([{ folder, vms: [uuid], searched: { id: 'c1', hosts: ['n1', 'n2'] } }]);
});

it('a restore point stays protected while a host has the VM, or does not answer', async () => {
  having = ['n2'];
  await after(1);
  await after(24);
  having = [];
  await after(1);
  silent = 'n2';
  await after(24);
  [having, silent] = [['n2'], undefined];
  await after(1);
  having = [];
  await after(1);
  await after(23);
  expect(ended).toEqual([]);
});
