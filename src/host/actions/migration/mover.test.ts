import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { initialPolicy } from '../../../contract/cluster/policy.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { DispatchCallName } from '../../../contract/host-api/dispatchProtocol.ts';
import { noEngine } from '../../adapters/linux/pacemaker/compose.ts';
import { readJournal } from '../../cluster/history/journal.ts';
import { setPolicy } from '../../cluster/policy/policy.ts';
import { movedOrNone } from '../../cluster/quorum-disk/movedVms.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { backupStatusFile } from '../../cluster/run-files/backupStatus.ts';
import { setFlag } from '../../cluster/run-files/flags.ts';
import { addRequest, dropRequest, readRequests } from '../../cluster/run-files/moveRequests.ts';
import { readMoves } from '../../cluster/run-files/moves.ts';
import type { Host } from '../../host.ts';
import { NotConverging } from '../../ports/hypervisor.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { plainSpec } from '../../testing/fakeHypervisor.ts';
import { shutDownHost } from '../shutdown/shutdown.ts';
import { tendMoves } from './automatic.ts';
import { moveTo } from './calls.ts';
import { noteStayed } from './handover.ts';
import { runMoves } from './mover.ts';

const gib = 2 ** 30;
const uuids = {
  web: 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa',
  db: 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb',
};
type Vm = keyof typeof uuids;

let folder = '';
let fake: FakeHost;
let host: Host;
/** The other hosts, with their free memory. */
let others: Record<string, { free: number; cpuPercent: number; running: string[]; unavailable?: string }>;
/** What happens while a VM is on its way. */
let onTheWay: (vm: Vm, to: string) => Promise<void>;
let elapsed = 0;

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
/** Long enough for several rounds of the mover. */
const rounds = async (): Promise<void> => {
  for (let left = 500; left > 0; left--) await turn();
};

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-mover-'));
  await mkdir(join(folder, 'disk'));
  fake = new FakeHost(folder);
  others = { n2: { free: 40 * gib, cpuPercent: 5, running: [] } };
  onTheWay = () => Promise.resolve();
  const call = async (to: string, name: DispatchCallName): Promise<unknown> => {
    if (name !== 'survey') return { home: null, secured: true, known: false };
    const { free = 0, cpuPercent = 0, running = [], unavailable } = others[to] ?? {};
    const vms = running.map((uuid) => ({ uuid, name: uuid, memory: gib, vcpus: 1, starting: false }));
    const room = { memoryTotal: 64 * gib, memoryFree: free, cores: 8, cpuPercent };
    return { host: to, at: 0, ...room, running: vms, defined: running, unavailable };
  };
  host = {
    ...fake.host,
    clock: {
      ...fake.host.clock,
      elapsed: () => elapsed,
      sleep: async (ms, signal) => {
        // The time limit of a shutdown, which is not reached here.
        if (ms > 60_000) await new Promise((_resolve, reject) => signal?.addEventListener('abort', reject));
        await turn();
        // A time limit that was not reached takes no time.
        if (signal?.aborted !== true) elapsed += ms;
      },
    },
    engine: { ...fake.host.engine, state: async () => ({ ...noEngine, members: membersOf(others) }) },
    peers: { ...fake.host.peers, call: call as unknown as Host['peers']['call'] },
    hypervisor: {
      ...fake.host.hypervisor,
      migrate: async (uuid, to) => {
        const vm = fake.vms.get(uuid);
        if (vm?.state !== 'running') throw new Error('domain is not running');
        await onTheWay(vm.name as Vm, to);
        vm.state = 'shut-off';
        others[to]?.running.push(uuid);
      },
    },
  };
  for (const name of ['web', 'db'] as const) {
    fake.define(uuids[name], name);
    const vm = fake.vms.get(uuids[name]);
    if (vm !== undefined) vm.spec = { ...plainSpec, memory: 8 * gib };
  }
});
afterEach(() => rm(folder, { recursive: true }));

const membersOf = (hosts: object) =>
  ['n1', ...Object.keys(hosts)].map((name, index) => ({ name, nodeId: index + 1, online: true }));

async function evacuate(): Promise<Record<string, string>> {
  await addRequest(host, { kind: 'evacuate', reason: 'maintenance' });
  await runMoves(host, new AbortController().signal);
  const vms = (await readMoves(host))?.vms ?? [];
  return Object.fromEntries(vms.map(({ name, state, to }) => [name, `${state} ${to ?? ''}`.trim()]));
}

it('notes where VMs went, except those that an admin migrated', async () => {
  await addRequest(host, { kind: 'vm', uuid: uuids.db, to: 'n2', reason: 'migration', at: 1 });
  await evacuate();
  const { events } = await readJournal(host);
  expect(events.map(({ text }) => text)).toEqual(['web migrated from n1 to n2.']);
});

it('leaves a VM that does not converge where it is, tries no other host, and says why', async () => {
  others.n3 = { free: 20 * gib, cpuPercent: 5, running: [] };
  const tries: Vm[] = [];
  onTheWay = async (vm) => {
    tries.push(vm);
    if (vm === 'db')
      throw new NotConverging({ kind: 'tool-failed', message: 'It is busy.', remedy: 'Wait.' });
  };
  expect(await evacuate()).toEqual({
    web: expect.stringMatching(/^moved/),
    db: expect.stringMatching(/^failed/),
  });
  expect(tries.sort()).toEqual(['db', 'web']);
  expect((await readMoves(host))?.vms).toContainEqual(
    expect.objectContaining({ reason: 'It is busy. Wait.' }),
  );
  expect((await readJournal(host)).events).toContainEqual(
    expect.objectContaining({
      severity: 'warning',
      text: expect.stringMatching(/^db was not migrated/),
      details: ['It is busy. Wait.'],
    }),
  );
});

it('does not decide that there is no room while the memory of a moving VM counts twice', async () => {
  others = { n2: { free: 21 * gib, cpuPercent: 5, running: [] } };
  onTheWay = async (_vm, to) => {
    const target = others[to];
    if (target !== undefined) target.free -= 8 * gib;
    await rounds();
  };
  expect(await evacuate()).toEqual({ web: 'moved n2', db: 'moved n2' });
});

it('leaves a VM alone that was shut down while it waited for its turn', async () => {
  onTheWay = async (vm) => {
    const other = fake.vms.get(uuids[vm === 'web' ? 'db' : 'web']);
    if (other !== undefined) other.state = 'shut-off';
    await rounds();
  };
  expect(Object.values(await evacuate())).toEqual(['moved n2']);
});

it('waits for a VM that is still arriving, and moves it on', async () => {
  const web = fake.vms.get(uuids.web);
  if (web === undefined) throw new Error('no VM');
  Object.assign(web, { state: 'paused', persistent: false, incoming: true });
  onTheWay = async () => {
    void rounds().then(() => Object.assign(web, { state: 'running', persistent: true, incoming: undefined }));
  };
  expect(await evacuate()).toEqual({ db: 'moved n2', web: 'moved n2' });
});

it('does not wait forever for a VM that never arrives, and reports it', async () => {
  const web = fake.vms.get(uuids.web);
  if (web === undefined) throw new Error('no VM');
  Object.assign(web, { state: 'paused', persistent: false, incoming: true });
  expect(await evacuate()).toEqual({ db: 'moved n2', web: 'stays' });
  const reasons = (await readMoves(host))?.vms.map(({ reason }) => reason);
  expect(reasons).toContain('It was still on its way here after 30 minutes.');
});

it('empties a host even if the host that asked for one of its VMs cannot take it', async () => {
  others = {
    n2: { free: 40 * gib, cpuPercent: 5, running: [] },
    n3: { free: 40 * gib, cpuPercent: 99, running: [] },
  };
  await addRequest(host, { kind: 'vm', uuid: uuids.web, to: 'n3', reason: 'failback' });
  expect(await evacuate()).toEqual({ db: 'moved n2', web: 'moved n2' });
});

it('tries a VM again that another host asks for once more while others are moving', async () => {
  others = {
    n2: { free: 40 * gib, cpuPercent: 5, running: [] },
    n3: { free: 40 * gib, cpuPercent: 5, running: [], unavailable: 'n3 is in maintenance.' },
  };
  await moveTo(host, { uuid: uuids.web, to: 'n3' });
  await moveTo(host, { uuid: uuids.db, to: 'n2' });
  onTheWay = async () => {
    await rounds();
    others['n3'] = { free: 40 * gib, cpuPercent: 5, running: [] };
    fake.now += 60_000;
    await moveTo(host, { uuid: uuids.web, to: 'n3' });
    onTheWay = () => Promise.resolve();
  };
  await runMoves(host, new AbortController().signal);
  await runMoves(host, new AbortController().signal);
  expect(others['n3']?.running).toEqual([uuids.web]);
});

it('ends moves that were cancelled while the cluster engine did not answer', async () => {
  await setFlag(host, 'rejoined');
  const { engine } = host;
  onTheWay = () => {
    const state = () =>
      Promise.reject(new MinimeError({ kind: 'timeout', message: 'crm_mon gave no answer.' }));
    host.engine = { ...engine, state };
    return Promise.reject(new MinimeError({ kind: 'busy', message: 'A backup is being made.' }));
  };
  await expect(evacuate()).rejects.toMatchObject({ kind: 'timeout' });
  const moves = await readMoves(host);
  expect(moves).toBeDefined();
  expect(moves?.endedAt).toBeUndefined();
  for (const request of await readRequests(host)) await dropRequest(host, request);
  host.engine = engine;
  // Without these notes, only what consoles see of the moves tells that they have not ended.
  for (const uuid of Object.values(uuids)) await noteStayed(host, uuid);
  host.agent.startMoves = async () => void (await runMoves(host, new AbortController().signal));
  await tendMoves(host);
  expect(await readMoves(host)).toMatchObject({ endedAt: expect.any(Number), vms: [] });
});

it('tries a busy VM again, even if the clock is set back', async () => {
  onTheWay = async () => {
    onTheWay = () => Promise.resolve();
    fake.now -= 3600_000;
    throw new MinimeError({ kind: 'busy', message: 'A backup is being made.' });
  };
  expect(await evacuate()).toEqual({ web: 'moved n2', db: 'moved n2' });
});

it('moves no VM while its restore is being planned, which holds no lock yet', async () => {
  const vm = { uuid: uuids.web, name: 'web' };
  const show = (state) =>
    backupStatusFile(host).show({
      ...{ repositories: [], vms: [], problems: [] },
      tasks: [{ id: '1', kind: 'restore', vm, repository: 'Main', state, askedAt: 0 }],
    });
  await show('running');
  const moved = [];
  onTheWay = async (name) => void moved.push(name);
  // The clock of this test runs as fast as it can, so it stands still while the restore ends.
  const sleep = host.clock.sleep.bind(host.clock);
  let movedBefore;
  host.clock.sleep = async (ms, signal) => {
    const { reason = '' } = (await readMoves(host)).vms.find(({ name }) => name === 'web') ?? {};
    if (movedBefore === undefined && reason.includes('is being restored')) {
      movedBefore = [...moved];
      await show('done');
    }
    await sleep(ms, signal);
  };
  expect(await evacuate()).toEqual({ web: 'moved n2', db: 'moved n2' });
  expect(movedBefore.filter((name) => name === 'web')).toEqual([]);
});

it.each(['while it moves it itself', 'while it waits for its turn'])(
  'hands over a VM that a migration of an earlier agent takes elsewhere %s',
  async (when) => {
    others = {
      n2: { free: 40 * gib, cpuPercent: 5, running: [] },
      n3: { free: 0, cpuPercent: 5, running: [] },
    };
    const { peers } = host;
    const call: typeof peers.call = async (to, name, params, options) =>
      name === 'vm.home'
        ? ({ home: { name: 'n3', since: 1 } } as never)
        : await peers.call(to, name, params, options);
    host = { ...host, peers: { ...peers, call } };
    onTheWay = async (vm) => {
      onTheWay = () => Promise.resolve();
      const isItself = when === 'while it moves it itself';
      const uuid = uuids[isItself === (vm === 'web') ? 'web' : 'db'];
      Object.assign(fake.vms.get(uuid) ?? {}, { state: 'shut-off' });
      others['n3']?.running.push(uuid);
      if (isItself) throw new Error('domain is not running');
      const isSettled = async (): Promise<boolean> =>
        (await readMoves(host))?.vms.some((each) => each.uuid === uuid && each.state === 'moved') === true;
      while (!(await isSettled())) await turn();
    };
    expect(Object.values(await evacuate()).sort()).toEqual(['moved n2', 'moved n3']);
    await runMoves(host, new AbortController().signal);
    expect([...fake.vms.keys()]).toEqual([]);
    // They belong to n3, so this host must not list them as its own.
    const disk = await ownDisk(host);
    expect(disk && (await movedOrNone(disk))).toEqual([]);
  },
);

it('empties a host that shuts down, even if the cluster engine does not answer once', async () => {
  const failover = { ...initialPolicy.failover, hostShutdown: 'migrate' as const };
  await setPolicy(host, { ...initialPolicy, failover }, 'test');
  const { engine } = host;
  onTheWay = async () => {
    const state = () => {
      host.engine = engine;
      return Promise.reject(new MinimeError({ kind: 'timeout', message: 'crm_mon gave no answer.' }));
    };
    host.engine = { ...engine, state };
    await rounds();
  };
  const shutdown = vi.spyOn(host.hypervisor, 'shutdown');
  await shutDownHost(host);
  expect(others['n2']?.running.sort()).toEqual([uuids.web, uuids.db]);
  expect(shutdown).not.toHaveBeenCalled();
});

it('tells the other host what the disks of the VM are', async () => {
  const disk = { kind: 'file' as const, at: '/srv/vms/web.qcow2', type: 'nfs4' };
  const gpu = { kind: 'pci' as const, at: '0000:03:00.0', type: 'GPU 10de:1eb8' };
  const web = fake.vms.get(uuids.web);
  if (web !== undefined) web.content = { ...web.content, devices: [disk, gpu] };
  const told: unknown[] = [];
  const { peers } = host;
  const call: typeof peers.call = async (to, name, params, options) => {
    if (name === 'vm.expect') told.push(params);
    return await peers.call(to, name, params, options);
  };
  host = { ...host, peers: { ...peers, call } };
  await evacuate();
  expect(told).toContainEqual(expect.objectContaining({ uuid: uuids.web, disks: [disk] }));
});
