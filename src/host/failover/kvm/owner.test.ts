import { describe, expect, it } from 'vitest';
import { FailoverRig } from '../../../embedded/testing/failoverRig.ts';
import { changeMoved } from '../../cluster/quorum-disk/movedVms.ts';
import { dropDefinition } from '../stale-definitions/dropDefinition.ts';
import { ownFailovers } from './owner.ts';

const run = async (rig: FailoverRig, self: string): Promise<void> =>
  await rig.clock.until(ownFailovers(await rig.world(self), new AbortController().signal));
const record = (rig: FailoverRig) => [...rig.records.values()].at(-1);

describe('a failover', () => {
  it('starts what ran, hands it over, and reports it', async () => {
    const rig = await FailoverRig.start(3);
    const [a, b] = [await rig.vm('a', 'n1'), await rig.vm('b', 'n1')];
    const off = await rig.vm('off', 'n1', { off: true });
    await rig.kill('n1');
    await run(rig, 'n2');
    expect([a, b].map((uuid) => rig.whereIs(uuid).length)).toEqual([1, 1]);
    expect(rig.whereIs(off)).toEqual([]);
    expect(await rig.saved('n1')).toEqual([off]);
    expect((await rig.disk('n1').moved()).map(({ uuid }) => uuid).sort()).toEqual([a, b].sort());
    expect(rig.documents).toEqual([]);
    expect(record(rig)).toMatchObject({
      kind: 'failover',
      failed: ['n1'],
      owners: [{ host: 'n2' }],
      vms: [
        { name: 'a', outcome: 'running', handedOver: true },
        { name: 'b', outcome: 'running', handedOver: true },
        { name: 'off', outcome: 'not-wanted', handedOver: false },
      ],
      findings: [],
    });
    expect(record(rig)?.times.ended).toBeDefined();
  });

  it('stays a drill for the next owner after the previous one ended the drill', async () => {
    const rig = await FailoverRig.start(3);
    await rig.vm('a', 'n1');
    const drill = JSON.stringify({ by: 'ops', at: rig.clock.now(), expected: {} });
    await rig.clock.until(rig.program('n2').engine.createDocument('drill-n1', drill));
    await rig.kill('n1');
    rig.onAppend = ({ what }) => what === 'ended' && rig.pullDisk('n1', 'n3');
    await run(rig, 'n2');
    expect(rig.documents).toEqual([]);
    await rig.moveDisk('n1', 'n3');
    await run(rig, 'n3');
    expect(record(rig)).toMatchObject({
      owners: [{ host: 'n2' }, { host: 'n3' }],
      drill: { by: 'ops' },
      vms: [{ name: 'a', outcome: 'running', handedOver: true }],
    });
  });

  it('reports when its first owner mounted the disk, which is before it began', async () => {
    const rig = await FailoverRig.start(3);
    await rig.vm('a', 'n1');
    await rig.kill('n1');
    rig.onAppend = ({ what }) => what === 'planned' && rig.pullDisk('n1', 'n3');
    await run(rig, 'n2');
    await rig.moveDisk('n1', 'n3');
    await run(rig, 'n3');
    const { owners = [], times } = record(rig) ?? {};
    expect(owners.map(({ host }) => host)).toEqual(['n2', 'n3']);
    expect(times?.mounted).toBeLessThanOrEqual(times?.begun ?? 0);
  });

  it('is not repeated by a process that waited for it, for VMs that no other host can start', async () => {
    const rig = await FailoverRig.start(3);
    await rig.vm('a', 'n1', { local: true });
    await rig.kill('n1');
    const waitingSince = rig.clock.now();
    await run(rig, 'n2');
    await rig.pass(1);
    const second = ownFailovers(await rig.world('n2'), new AbortController().signal, waitingSince);
    await rig.clock.until(second);
    expect(rig.records.size).toBe(1);
  });

  it.each([
    [
      'is reported to the admins, whatever they asked for before',
      ['look-again'],
      ['failover-begun', 'failover-ended'],
    ],
    ['is not reported if an admin wants exactly these VMs to run', ['a'], []],
  ])('of a host that failed before %s', async (_title, requests, expected) => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    await rig.kill('n1');
    await run(rig, 'n2');
    // It came back, and so did its VM. Its disk still has the journal.
    const away = rig.program(rig.whereIs(a)[0] ?? '');
    await away.hypervisor.destroy(a);
    await dropDefinition(away, a);
    await rig.boot('n1');
    await changeMoved(rig.diskKey('n1'), () => []);
    await rig.vm('a', 'n1');
    await rig.kill('n1');
    const told: string[] = [];
    const world = {
      ...(await rig.world('n2')),
      pendingRetries: async () => requests.map((one) => (one === 'a' ? a : one)),
      notify: ({ kind }: { kind: string }) => void told.push(kind),
    };
    await rig.clock.until(ownFailovers(world, new AbortController().signal));
    expect(rig.whereIs(a)).toHaveLength(1);
    expect(told).toEqual(expected);
  });

  it('that breaks off leaves nothing behind that still writes to the disk', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    for (const home of ['n2', 'n3']) rig.pullDisk(home);
    await rig.kill('n1');
    const world = await rig.world('n2');
    const before = { ...world };
    let answers = true;
    world.awayDisks = () => (answers ? before.awayDisks() : Promise.reject(new Error('no list of mounts')));
    const work = ownFailovers(world, new AbortController().signal);
    await rig.pass(60_000);
    expect(rig.whereIs(a)).toHaveLength(1);
    answers = false;
    await expect(rig.clock.until(work)).rejects.toThrow('no list of mounts');
    for (const home of ['n2', 'n3']) await rig.moveDisk(home, home);
    await rig.pass(300_000);
    expect(await rig.saved('n1')).toContain(a);
  });
});

it('releases the cluster lock after the engine has refused that, so that other owners can plan', async () => {
  const rig = await FailoverRig.start(4, 1);
  await rig.vm('a', 'n1');
  await rig.kill('n1');
  const world = await rig.world('n2');
  const real = world.engine;
  let isRefusing = true;
  world.engine = {
    state: () => real.state(),
    lossOf: (host) => real.lossOf(host),
    documents: (prefix) => real.documents(prefix),
    createDocument: (name, text) => real.createDocument(name, text),
    removeDocument: (name, text) =>
      isRefusing && name === 'failover-lock'
        ? Promise.reject(new Error('cibadmin timed out'))
        : real.removeDocument(name, text),
  };
  await rig.clock.until(ownFailovers(world, new AbortController().signal));
  await rig.pass(10_000);
  expect(rig.documents).toEqual(['failover-lock']);
  isRefusing = false;

  const b = await rig.vm('b', 'n4');
  await rig.kill('n4');
  await rig.moveDisk('n4', 'n3');
  const stop = new AbortController();
  const second = ownFailovers(await rig.world('n3'), stop.signal);
  await rig.pass(120_000);
  stop.abort();
  await rig.clock.until(second);
  expect(rig.mountedOn('n1')).toBe('n2');
  expect(rig.whereIs(b)).toHaveLength(1);
  expect(rig.documents).toEqual([]);
});
