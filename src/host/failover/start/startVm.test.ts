import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import type { PassedDevice } from '../../../contract/vm/passedDevice.ts';
import { encodeDefinition } from '../../cluster/quorum-disk/format.ts';
import { noteStarting, startingVms } from '../../cluster/run-files/starting.ts';
import { keepTrials } from '../../cluster/run-files/trials.ts';
import { surveyHost } from '../../cluster/survey/ownSurvey.ts';
import { sync } from '../../protection/sync/sync.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { startVm } from './startVm.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
let folder = '';
let fake: FakeHost;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-start-'));
  fake = new FakeHost(folder);
  // Time passes only when a test advances it.
  fake.host.clock.sleep = (_ms, signal) =>
    new Promise((_resolve, reject) => {
      signal?.addEventListener('abort', () => reject(new Error('aborted')));
    });
});
afterEach(() => rm(folder, { recursive: true }));

function file({
  host = 'n2',
  clusterId = 'c1',
  key = Buffer.alloc(32, 1),
  devices = [] as PassedDevice[],
  xml = '<domain/>',
} = {}): string {
  const definition = {
    clusterId,
    host,
    uuid,
    name: 'vm',
    savedAt: 1,
    hash: '',
    memory: 1000,
    vcpus: 1,
    autostart: true,
    content: { xml, tpm: [], devices },
  };
  return encodeDefinition(definition, key).toString('base64');
}

const start = (definition = file(), home = 'n2', until = fake.now): ReturnType<typeof startVm> =>
  startVm(fake.host, { home, definition, timeoutS: 60, until });

describe('starting a VM of another host', () => {
  it('defines and starts it, and reports it as starting for a while', async () => {
    expect(await start()).toEqual({ outcome: 'running' });
    expect(fake.vms.get(uuid)?.state).toBe('running');
    expect(await startingVms(fake.host)).toHaveLength(1);
    fake.now += 15_001;
    expect(await startingVms(fake.host)).toEqual([]);
  });

  it.each<[string, string, string]>([
    ['cut short', Buffer.from('{').toString('base64'), 'cut short'],
    ['signed with another key', file({ key: Buffer.alloc(32, 2) }), 'signature'],
    ['of another host', file({ host: 'n3' }), 'n3'],
    ['of another cluster', file({ clusterId: 'c2' }), 'another cluster'],
  ])('refuses a definition %s', async (_case, definition, reason) => {
    expect(await start(definition)).toEqual({ outcome: 'refused', reason: expect.stringContaining(reason) });
    expect(fake.vms.size).toBe(0);
  });

  it('does nothing if the request is too old, unless the VM already runs', async () => {
    const late = fake.now - 1;
    expect(await start(file(), 'n2', late)).toEqual({ outcome: 'late' });
    expect(fake.vms.size).toBe(0);
    expect(await startingVms(fake.host)).toEqual([]);
    await start();
    expect(await start(file(), 'n2', late)).toEqual({ outcome: 'running' });
  });

  it('leaves a running VM alone', async () => {
    fake.define(uuid, 'vm');
    fake.onStart = () => Promise.reject(new Error('must not be started'));
    expect(await start()).toEqual({ outcome: 'running' });
  });

  it('does not start it from a file that its trial found to be another one', async () => {
    const path = '/srv/vms/a.qcow2';
    fake.mounts = [{ folder: '/srv/vms', fsType: 'nfs4', source: 'nas2:/vms', readOnly: false }];
    const otherFile = { name: path, path, mount: 'nas2:/vms at /srv/vms' };
    await keepTrials(fake.host, [
      {
        ...{ uuid, name: 'vm', home: 'n2', at: 1, definition: '', hostFingerprint: '', leftOut: [] },
        obstacles: [{ title: 'disk vda is another file', otherFile }],
      },
    ]);
    const reason = expect.stringContaining(`${path} is another file on this host.`);
    expect(await start(file({ xml: `<source file='${path}'/>` }))).toEqual({ outcome: 'failed', reason });
    expect(fake.vms.size).toBe(0);
  });

  it('reports a VM that runs as running, although the end of its start cannot be noted', async () => {
    fake.onStart = async () => {
      const notes = join(fake.host.paths.run, 'starting');
      await rm(notes, { recursive: true });
      await writeFile(notes, 'no folder');
    };
    expect(await start()).toEqual({ outcome: 'running' });
  });

  it.each([
    { from: 'its replica', replicated: true as const, staysDefined: true },
    { from: 'the saved definition', replicated: undefined, staysDefined: false },
  ])('a start from $from that a dead agent left, and that fails', async ({ replicated, staysDefined }) => {
    fake.define(uuid, 'vm');
    await fake.host.hypervisor.destroy(uuid);
    await noteStarting(fake.host, { uuid, name: 'vm', memory: 1, vcpus: 1, since: 1, until: fake.now + 1 });
    let looks = 0;
    fake.host.hypervisor.processes = async () => (looks++ === 0 ? [uuid] : []);
    const request = { home: 'n2', definition: file(), timeoutS: 60, until: fake.now, replicated };
    expect(await startVm(fake.host, request)).toMatchObject({ outcome: 'failed' });
    expect(fake.vms.has(uuid)).toBe(staysDefined);
  });

  it('removes a VM that failed to start', async () => {
    fake.onStart = () => Promise.reject(new MinimeError({ kind: 'tool-failed', message: 'no bridge' }));
    expect(await start()).toEqual({ outcome: 'failed', reason: 'no bridge' });
    expect(fake.vms.has(uuid)).toBe(false);
    expect(await startingVms(fake.host)).toEqual([]);
  });

  it('also removes it from the quorum disk if a sync has saved it meanwhile', async () => {
    await mkdir(join(folder, 'disk'));
    const saved = () => readdir(join(folder, 'disk', 'definitions'));
    fake.onStart = async () => {
      await sync(fake.host);
      expect(await saved()).toEqual([`${uuid}.json`]);
      throw new MinimeError({ kind: 'tool-failed', message: 'no bridge' });
    };
    expect(await start()).toEqual({ outcome: 'failed', reason: 'no bridge' });
    expect(await saved()).toEqual([]);
  });

  it('keeps a VM of this host that failed to start', async () => {
    fake.onStart = () => Promise.reject(new MinimeError({ kind: 'tool-failed', message: 'no bridge' }));
    expect(await start(file({ host: 'n1' }), 'n1')).toMatchObject({ outcome: 'failed' });
    expect(fake.vms.has(uuid)).toBe(true);
  });

  it('does not start a VM of this host while the storage of its disks is not mounted', async () => {
    const at = '/srv/vms/a.qcow2';
    const devices: PassedDevice[] = [{ kind: 'file', at, type: 'nfs4' }];
    const use = (path: string): void => {
      fake.define(uuid, 'vm');
      const vm = fake.vms.get(uuid);
      if (vm === undefined) throw new Error('not defined');
      const source = { kind: 'file' as const, path };
      vm.state = 'shut-off';
      vm.spec = { ...vm.spec, disks: [{ target: 'vda', device: 'disk', source, optional: false }] };
    };
    fake.host.hypervisor.checkDisks = async (disks) => {
      if (disks.length > 0) throw new MinimeError({ kind: 'conflict', message: 'It is not mounted.' });
    };
    use(at);
    const refused = { outcome: 'failed', reason: expect.stringContaining('It is not mounted.') };
    expect(await start(file({ host: 'n1', devices }), 'n1')).toEqual(refused);
    // Its disk was moved after the definition was saved.
    use('/srv/new/a.qcow2');
    expect(await start(file({ host: 'n1', devices }), 'n1')).toEqual({ outcome: 'running' });
  });

  it.each([true, false])('gives up a start that hangs; confirmed stopped: %s', async (stopped) => {
    fake.host.clock.sleep = () => Promise.resolve();
    const host = { ...fake.host, hypervisor: { ...fake.host.hypervisor } };
    host.clock = {
      ...fake.host.clock,
      sleep: (ms) => (ms === 60_000 ? Promise.resolve() : new Promise(() => undefined)),
    };
    fake.onStart = (_uuid, signal) =>
      new Promise((_resolve, reject) =>
        signal?.addEventListener('abort', () => reject(new Error('aborted'))),
      );
    if (!stopped)
      fake.onDestroy = () => Promise.reject(new MinimeError({ kind: 'timeout', message: 'who knows' }));
    const outcome = await startVm(host, { home: 'n2', definition: file(), timeoutS: 60, until: fake.now });
    expect(outcome).toMatchObject({ outcome: 'hung', stopped });
    // A VM that may still come up stays defined here.
    expect(fake.vms.has(uuid)).toBe(!stopped);
  });

  it('returns the result of a start that was already in progress when it was requested', async () => {
    let giveUp: () => void = () => undefined;
    let begun = 0;
    fake.onStart = () => {
      begun++;
      return new Promise((_resolve, reject) => {
        giveUp = () => reject(new MinimeError({ kind: 'tool-failed', message: 'no bridge' }));
      });
    };
    let free: () => void = () => undefined;
    const first = startVm(fake.host, { home: 'n2', definition: file(), timeoutS: 60, until: fake.now });
    const firstIsOver = new Promise<void>((resolve) => {
      free = resolve;
    });
    const waiting = {
      ...fake.host,
      exclusively: <T>(_name: string, work: () => Promise<T>) => firstIsOver.then(work),
    };
    const second = startVm(waiting, { home: 'n2', definition: file(), timeoutS: 60, until: fake.now });
    await expect.poll(() => begun).toBe(1);
    fake.now += 1000;
    giveUp();
    const outcome = await first;
    free();
    expect(outcome).toEqual({ outcome: 'failed', reason: 'no bridge' });
    expect(await second).toEqual(outcome);
    // A request after that starts the VM.
    fake.now += 1000;
    fake.onStart = () => Promise.resolve();
    expect(await start()).toEqual({ outcome: 'running' });
  });

  it('reports hung, not failed, while another start of the VM is in progress', async () => {
    const busy = new MinimeError({ kind: 'busy', message: 'locked' });
    const host = { ...fake.host, exclusively: () => Promise.reject(busy) };
    expect(
      await startVm(host, { home: 'n2', definition: file(), timeoutS: 1, until: fake.now }),
    ).toMatchObject({
      outcome: 'hung',
      stopped: false,
    });
  });
});

describe('a VM that is arriving by live migration', () => {
  const silent = () => Promise.reject(new MinimeError({ kind: 'unreachable', message: 'no route' }));
  const surveyOf = (host: string, ...running: string[]): HostSurvey => ({
    ...{ host, at: 0, memoryTotal: 1, memoryFree: 1, cores: 1, cpuPercent: 0 },
    running: running.map((each) => ({ uuid: each, name: 'vm', memory: 1, vcpus: 1, starting: false })),
  });
  let dropped: string[];
  beforeEach(() => {
    fake.define(uuid, 'vm');
    Object.assign(fake.vms.get(uuid) ?? {}, { state: 'paused', persistent: false, incoming: true });
    fake.engine = {
      ...fake.engine,
      members: ['n1', 'n3'].map((name, index) => ({ name, nodeId: index + 1, online: true })),
    };
    let elapsed = 0;
    fake.host.clock.elapsed = () => elapsed;
    // Only the pauses between two looks end.
    fake.host.clock.sleep = (ms) => {
      if (ms > 1000) return new Promise(() => undefined);
      elapsed += ms;
      return Promise.resolve();
    };
    dropped = [];
    fake.onDestroy = async (one) => {
      dropped.push(one);
      fake.vms.delete(one);
    };
  });
  const startAndSee = async () => ({ ...(await start()), dropped });
  const startedAnew = { outcome: 'running', dropped: [uuid] };
  const kept = (reason: string) => ({ outcome: 'hung', reason, stopped: false, dropped: [] });

  it.each([false, true])(
    'is dropped, and started here, if its sender was fenced, in doubt: %s',
    async (doubtful) => {
      fake.engine.members = fake.engine.members.map((one) => ({ ...one, online: one.name === 'n1' }));
      fake.host.engine.lossOf = async () => ({ state: 'fenced', doubtful });
      fake.host.peers.call = silent;
      expect(await startAndSee()).toEqual(startedAnew);
    },
  );

  it('is kept if its sender still runs it, although it counts as fenced', async () => {
    fake.engine.members = fake.engine.members.map((one) => ({ ...one, online: one.name === 'n1' }));
    fake.host.engine.lossOf = async () => ({ state: 'fenced', doubtful: true });
    fake.host.peers.call = (async () => surveyOf('n3', uuid)) as unknown as typeof fake.host.peers.call;
    expect(await startAndSee()).toEqual(kept('n3 is moving it there.'));
  });

  it('is dropped, and started here, if all other hosts report that they do not run it', async () => {
    fake.host.peers.call = (async () => surveyOf('n3')) as unknown as typeof fake.host.peers.call;
    expect(await startAndSee()).toEqual(startedAnew);
  });

  it('is kept if another host runs it', async () => {
    fake.host.peers.call = (async () => surveyOf('n3', uuid)) as unknown as typeof fake.host.peers.call;
    expect(await startAndSee()).toEqual(kept('n3 is moving it there.'));
  });

  it('is kept if a host that answers only through the cluster engine runs it', async () => {
    fake.host.peers.call = silent;
    fake.host.engine.documents = async (question) =>
      new Map([[`${question}.n3`, JSON.stringify(surveyOf('n3', uuid))]]);
    expect(await startAndSee()).toEqual(kept('n3 is moving it there.'));
  });

  it.each(['member', 'unfenced', 'left'] as const)(
    'is kept if a host that does not answer may be sending it: %s',
    async (state) => {
      const online = state === 'member';
      fake.engine.members = fake.engine.members.map((one) => ({
        ...one,
        online: one.name === 'n1' || online,
      }));
      fake.host.engine.lossOf = async () => ({ state });
      fake.host.peers.call = silent;
      expect(await startAndSee()).toEqual(kept('n3 may be moving it there, and does not answer.'));
    },
  );

  it('is not dropped if it has arrived while the other hosts were asked', async () => {
    fake.host.peers.call = (async () => {
      Object.assign(fake.vms.get(uuid) ?? {}, { state: 'running', persistent: true, incoming: false });
      return surveyOf('n3');
    }) as unknown as typeof fake.host.peers.call;
    expect(await start()).toEqual({ outcome: 'running' });
    expect(dropped).toEqual([]);
  });
});

describe('if libvirt restarts while a VM is being started', () => {
  const gone = new MinimeError({ kind: 'unreachable', message: 'libvirt does not answer on this host.' });
  let starts: number;
  beforeEach(() => {
    starts = 0;
    // Only the pauses between two looks end.
    fake.host.clock.sleep = (ms) => (ms === 1000 ? Promise.resolve() : new Promise(() => undefined));
  });

  it('the VM is started again, which does not count as a failed start', async () => {
    fake.onStart = async () => {
      if (++starts === 1) throw gone;
    };
    expect(await start()).toEqual({ outcome: 'running' });
    expect(starts).toBe(2);
  });

  it('the VM is not started again if it comes up nevertheless', async () => {
    fake.onStart = async () => {
      starts++;
      const vm = fake.vms.get(uuid);
      if (vm !== undefined) vm.state = 'running';
      throw gone;
    };
    expect(await start()).toEqual({ outcome: 'running' });
    expect(starts).toBe(1);
  });

  it('the start is given up once libvirt has been away for long', async () => {
    let now = 0;
    fake.host.clock.elapsed = () => now;
    fake.onStart = async () => {
      now += 1000;
      throw gone;
    };
    expect(await start()).toEqual({ outcome: 'failed', reason: gone.message });
    expect(now).toBe(21_000);
  });

  it('the VM is started again also if its start had taken long by then', async () => {
    let now = 0;
    fake.host.clock.elapsed = () => now;
    fake.onStart = async () => {
      now += 60_000;
      if (++starts === 1) throw gone;
    };
    expect(await start()).toEqual({ outcome: 'running' });
    expect(starts).toBe(2);
  });
});

describe('a survey', () => {
  beforeEach(() => {
    fake.host.clock.sleep = (ms) => (ms < 1000 ? Promise.resolve() : new Promise(() => undefined));
  });

  it('reports which VMs run and which are defined', async () => {
    fake.define(uuid, 'vm');
    const survey = await surveyHost(fake.host);
    expect(survey).toMatchObject({
      host: 'n1',
      defined: [uuid],
      running: [{ uuid, name: 'vm', starting: false }],
    });
    expect(survey.unavailable).toBeUndefined();
  });

  it('does not report a VM as running while it is being received', async () => {
    fake.define(uuid, 'vm');
    const vm = fake.vms.get(uuid);
    if (vm !== undefined) Object.assign(vm, { state: 'paused', persistent: false, incoming: true });
    // Its QEMU runs already.
    fake.host.hypervisor.processes = () => Promise.resolve([uuid]);
    expect((await surveyHost(fake.host)).running).toEqual([]);
    const now = fake.host.clock.now();
    await noteStarting(fake.host, {
      ...{ uuid, name: 'vm', memory: 0, vcpus: 1, since: now, until: now + 1000, endedAt: now },
    });
    expect((await surveyHost(fake.host)).running).toEqual([]);
  });

  it('knows which VMs run while the hypervisor does not answer', async () => {
    fake.define(uuid, 'vm');
    fake.reachable = false;
    const survey = await surveyHost(fake.host);
    expect(survey).toMatchObject({ running: [{ uuid }], unavailable: 'The hypervisor does not answer.' });
    expect(survey.defined).toBeUndefined();
  });

  it('counts the devices that are free now, and leaves it to the planner to subtract those of starting VMs', async () => {
    const type = 'GPU 10de:1eb8';
    const trial = { name: 'vm', home: 'n2', at: 1, definition: '', obstacles: [], leftOut: [] };
    const devices = [{ type, needed: 1, free: 2 }];
    await keepTrials(fake.host, [{ ...trial, uuid, devices, hostFingerprint: '' }]);
    fake.freeDevices.set(type, 0);
    const free = async () => (await surveyHost(fake.host)).trials?.[0]?.devices?.[0]?.free;
    expect(await free()).toBe(0);
    fake.define(uuid, 'vm');
    expect(await free()).toBe(0);
    const now = fake.host.clock.now();
    await noteStarting(fake.host, {
      ...{ uuid, name: 'vm', memory: 0, vcpus: 1, since: now, until: now + 1000, endedAt: now },
    });
    expect(await free()).toBe(1);
    fake.freeDevices.clear();
    expect(await free()).toBe(2);
  });

  it('reports a host in maintenance as unavailable', async () => {
    fake.documents.set('maintenance-n1', '{"since":1}');
    expect((await surveyHost(fake.host)).unavailable).toBe('n1 is in maintenance.');
    fake.documents.delete('maintenance-n1');
    fake.documents.set('maintenance-n2', '{"since":1}');
    expect((await surveyHost(fake.host)).unavailable).toBeUndefined();
  });
});
