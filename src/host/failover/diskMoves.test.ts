import { beforeEach, expect, it } from 'vitest';
import { MinimeError } from '../../contract/errors.ts';
import { ownFailovers } from './owner.ts';
import { FakeCluster, GB } from './testing/fakeCluster.ts';

let cluster: FakeCluster;
let a: string;
const pass = (ms: number): Promise<void> => cluster.clock.until(cluster.clock.sleep(ms));

/** n1 and n4 fail together. A VM of n4 finds no room, so the failover on n2 continues while n4 is down. */
beforeEach(() => {
  cluster = new FakeCluster('n1', 'n2', 'n3', 'n4');
  a = cluster.vm('a', 'n1');
  cluster.vm('big', 'n4', { memory: 65 * GB });
  cluster.host('n2').memory = GB;
  cluster.host('n3').startMs = 5000;
  cluster.kill('n1');
  cluster.kill('n4');
});

it('starts no VM whose quorum disk moved to another host just before', async () => {
  const disk = cluster.disk('n1');
  disk.onAppend = async ({ what }) => {
    if (what !== 'starting' || disk.mountedOn !== 'n2') return;
    disk.mountedOn = 'n3';
    throw new MinimeError({ kind: 'not-found', message: 'gone' });
  };
  void ownFailovers(cluster.world('n2'), new AbortController().signal);
  await pass(60_000);
  expect(disk.mountedOn).toBe('n3');
  expect(cluster.whereIs(a)).toEqual([]);
});

it('leaves a VM alone whose quorum disk moved to another host during its start', async () => {
  void ownFailovers(cluster.world('n2'), new AbortController().signal);
  while (!cluster.host('n3').running.has(a)) await pass(100);
  cluster.host('n1').up = true;
  cluster.disk('n1').mountedOn = 'n1';
  await pass(60_000);
  expect(cluster.whereIs(a)).toEqual(['n3']);
  expect(cluster.shown.map(({ id }) => id)).toEqual(['vms-stay-down']);
  // It moves home, where its owner shuts it down.
  cluster.host('n3').running.delete(a);
  await pass(600_000);
  expect(cluster.whereIs(a)).toEqual([]);
});

it('adds a host that came back, and fails again before the failover has ended', async () => {
  cluster = new FakeCluster('n1', 'n2', 'n3', 'n4');
  a = cluster.vm('a', 'n1', { off: true });
  cluster.vm('b', 'n4');
  for (const host of ['n2', 'n3']) cluster.host(host).startMs = 30_000;
  cluster.kill('n1');
  cluster.kill('n4');
  const work = ownFailovers(cluster.world('n2'), new AbortController().signal);
  await pass(5000);
  Object.assign(cluster.host('n1'), { up: true, running: new Map([[a, false]]) });
  cluster.disk('n1').mountedOn = 'n1';
  cluster.sync('n1');
  await pass(5000);
  cluster.kill('n1');
  await cluster.clock.until(work);
  expect(cluster.whereIs(a)).toHaveLength(1);
  const [record, ...others] = cluster.records.values();
  expect(others).toEqual([]);
  expect(record?.vms.map(({ name, outcome }) => `${name} ${outcome}`).sort()).toEqual([
    'a running',
    'b running',
  ]);
});

it('writes another record for the other host if the first of two failed hosts comes back', async () => {
  cluster = new FakeCluster('n1', 'n2', 'n3', 'n4');
  cluster.vm('a', 'n1');
  const b = cluster.vm('b', 'n4');
  for (const host of ['n2', 'n3']) cluster.host(host).startMs = 10_000;
  cluster.kill('n1');
  cluster.kill('n4');
  const work = ownFailovers(cluster.world('n2'), new AbortController().signal);
  await pass(5000);
  cluster.host('n1').up = true;
  cluster.disk('n1').mountedOn = 'n1';
  await cluster.clock.until(work);
  expect(cluster.whereIs(b)).toHaveLength(1);
  // n1 continues the record that its own disk names.
  const ofHome = cluster.disk('n1').lines[0]?.id;
  expect([...cluster.records.values()].filter(({ times }) => times.ended !== undefined)).toMatchObject([
    { id: expect.not.stringMatching(ofHome ?? ''), failed: ['n4'], vms: [{ name: 'b', outcome: 'running' }] },
  ]);
});

it('still tries its VMs again while the quorum disk of another failed host cannot be read', async () => {
  cluster = new FakeCluster('n1', 'n2', 'n3', 'n4');
  a = cluster.vm('a', 'n1', { memory: 20 * GB });
  cluster.vm('b', 'n4');
  for (const host of ['n2', 'n3', 'n4']) cluster.host(host).memory = 8 * GB;
  cluster.kill('n1');
  void ownFailovers(cluster.world('n2'), new AbortController().signal);
  await pass(60_000);
  cluster.disk('n4').definitions = async () => {
    await cluster.clock.sleep(5000);
    throw new MinimeError({ kind: 'storage', message: 'Input/output error' });
  };
  cluster.kill('n4');
  await pass(10_000);
  cluster.host('n3').memory = 64 * GB;
  await pass(300_000);
  expect(cluster.whereIs(a)).toEqual(['n3']);
});
