import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { HostConfig } from '../../../../contract/host-api/manifest.ts';
import { callLocally } from '../../../api/peers/local.ts';
import { dispatch } from '../../../api/peers/peerServer.ts';
import { type Clock, systemClock } from '../../../ports/clock.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { SshPeers } from './peers.ts';
import { openProcess, type Transport } from './ssh.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
let folder = '';
/** The other host. It reports the name n1, as every fake host does. */
let other: FakeHost;
let opened: string[];
let transports: (Transport & { die(said: string): void })[];
const closing: Promise<void>[] = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-peers-'));
  other = new FakeHost(folder);
  opened = [];
  transports = [];
});
afterEach(async () => {
  for (const transport of transports) transport.stop();
  await Promise.all(closing.splice(0));
  await rm(folder, { recursive: true });
});

/** A connection to `vmcl dispatch` on the other host. `banner`: output that a shell may print first. */
function connect(banner = 'Welcome!\n', withoutAgent = false): Transport {
  const input = new PassThrough();
  const output = new PassThrough();
  output.write(banner);
  closing.push(dispatch(other.host, 'n9', input, output, { withoutAgent }));
  let end: (said: string) => void = () => undefined;
  const ended = new Promise<string>((resolve) => {
    end = resolve;
  });
  const die = (said: string): void => {
    input.end();
    output.end();
    end(said);
  };
  const transport = { input, output, ended, stop: () => die(''), die };
  transports.push(transport);
  return transport;
}

/** An address where nothing answers. */
function nobody(said: string | undefined): Transport {
  return {
    input: new PassThrough(),
    output: new PassThrough(),
    ended: said === undefined ? new Promise(() => undefined) : Promise.resolve(said),
    stop: () => undefined,
  };
}

const config: HostConfig = {
  format: 1,
  clusterId: 'c1',
  clusterName: 'lab',
  nodeName: 'n9',
  quorumDisks: [],
  fencing: { method: 'sbd-disk', devices: [] },
  dispatch: { port: 7790, hosts: { n1: ['10.0.0.1', '10.0.1.1'], n2: ['10.0.0.2'] } },
};

function peers(open: (address: string) => Transport = () => connect(), clock: Clock = systemClock): SshPeers {
  return new SshPeers({
    config: () => Promise.resolve(config),
    clock,
    open: (argv) => {
      const address = (argv.at(-1) ?? '').replace('root@', '');
      opened.push(address);
      return open(address);
    },
    local: (_self, name, params, options) => callLocally(other.host, name, params, options),
  });
}

const patient = { timeoutMs: 30_000 };

describe('calling another host', () => {
  it('opens one connection and reuses it', async () => {
    other.define(uuid, 'vm');
    const asking = peers();
    const surveys = await Promise.all([1, 2].map(() => asking.call('n1', 'survey', {}, patient)));
    expect(surveys.map(({ running }) => running.length)).toEqual([1, 1]);
    expect(await asking.call('n1', 'vm.ready', { uuid }, patient)).toEqual({ agent: null });
    expect(opened).toEqual(['10.0.0.1']);
  });

  it('connects in advance to all hosts that are reachable', async () => {
    const asking = peers((address) => (address === '10.0.0.2' ? nobody('No route to host') : connect()));
    await asking.warmUp();
    expect(opened).toEqual(['10.0.0.1', '10.0.0.2']);
    expect(await asking.call('n1', 'vm.ready', { uuid }, patient)).toEqual({ agent: null });
    expect(opened).toHaveLength(2);
    await expect(asking.call('n2', 'survey', {}, patient)).rejects.toMatchObject({
      info: { kind: 'unreachable', host: 'n2' },
    });
  });

  it('reconnects after the connection broke', async () => {
    const asking = peers();
    await asking.call('n1', 'vm.ready', { uuid }, patient);
    transports[0]?.die('Connection reset by peer');
    await expect.poll(() => asking.call('n1', 'vm.ready', { uuid }, patient)).toEqual({ agent: null });
    expect(opened).toEqual(['10.0.0.1', '10.0.0.1']);
  });

  it('opens a new connection if the idle one is just closing', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    try {
      // ssh takes a moment to end.
      const asking = peers(() => ({ ...connect(), stop: () => undefined }));
      await asking.call('n1', 'vm.ready', { uuid }, patient);
      vi.advanceTimersByTime(60_000);
      expect(await asking.call('n1', 'vm.ready', { uuid }, patient)).toEqual({ agent: null });
      expect(opened).toEqual(['10.0.0.1', '10.0.0.1']);
    } finally {
      vi.useRealTimers();
    }
  });

  it('replaces a busy connection that was opened before the agent ran, and keeps the next', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    try {
      const asking = peers(() => connect('', opened.length === 1));
      for (let call = 0; call < 20; call++) {
        await asking.call('n1', 'vm.ready', { uuid }, patient);
        vi.advanceTimersByTime(10_000);
      }
      expect(opened).toHaveLength(2);
    } finally {
      vi.useRealTimers();
    }
  });

  it('uses the second address if the first refuses', async () => {
    const asking = peers((address) => (address === '10.0.0.1' ? nobody('Connection refused') : connect()));
    expect(await asking.call('n1', 'vm.ready', { uuid }, patient)).toEqual({ agent: null });
  });

  it('uses the second address if the first does not answer', async () => {
    const noPatience: Clock = {
      ...systemClock,
      sleep: (ms, signal) => (ms <= 500 ? Promise.resolve() : systemClock.sleep(ms, signal)),
    };
    const asking = peers((address) => (address === '10.0.0.1' ? nobody(undefined) : connect()), noPatience);
    expect(await asking.call('n1', 'vm.ready', { uuid }, patient)).toEqual({ agent: null });
  });

  it.each([
    ['nothing answers there', 'echo "No route to host" >&2; exit 255', 'No route to host'],
    ['something else answers', 'echo SSH-2.0', 'What answers there is not vmcl.'],
  ])('is unreachable if %s', async (_case, ssh, cause) => {
    const call = peers(() => openProcess(['sh', '-c', ssh])).call('n1', 'survey', {}, patient);
    await expect(call).rejects.toMatchObject({ info: { kind: 'unreachable', host: 'n1', cause } });
  });

  it('refuses a host that reports another name', async () => {
    await expect(peers().call('n2', 'survey', {}, patient)).rejects.toMatchObject({
      info: { kind: 'unreachable', cause: expect.stringContaining('n1') },
    });
  });

  it('rejects if the connection breaks during a call', async () => {
    other.host.hypervisor.agentAnswers = () => new Promise(() => undefined);
    const asking = peers();
    await asking.call('n1', 'hello', { protocol: 1 }, patient);
    const call = asking.call('n1', 'vm.ready', { uuid }, patient);
    transports[0]?.die('Timeout, server not responding.');
    await expect(call).rejects.toMatchObject({
      info: { kind: 'unreachable', cause: 'Timeout, server not responding.' },
    });
    // The other host waits for this call, which never ends, so the cleanup must not wait too.
    void closing.splice(0);
  });

  it('gives up after its timeout, and when it is cancelled', async () => {
    const asking = peers(() => nobody(undefined));
    await expect(asking.call('n1', 'survey', {}, { timeoutMs: 1 })).rejects.toMatchObject({
      kind: 'timeout',
    });
    const abort = new AbortController();
    const call = asking.call('n1', 'survey', {}, { ...patient, signal: abort.signal });
    abort.abort();
    await expect(call).rejects.toMatchObject({ kind: 'cancelled' });
    const signal = AbortSignal.abort();
    await expect(asking.call('n1', 'survey', {}, { ...patient, signal })).rejects.toMatchObject({
      kind: 'cancelled',
    });
  });

  it('passes on the error of the other host', async () => {
    other.reachable = false;
    await expect(peers().call('n1', 'vm.ready', { uuid }, patient)).rejects.toMatchObject({
      info: { kind: 'unreachable', message: 'The hypervisor does not answer.', host: 'n1' },
    });
    await expect(peers().call('n1', 'vm.ready', { uuid: 'x' }, patient)).rejects.toMatchObject({
      kind: 'invalid-input',
    });
  });

  it('answers calls to this host without a connection', async () => {
    other.define(uuid, 'vm');
    expect(await peers().call('n9', 'vm.ready', { uuid }, patient)).toEqual({ agent: null });
    expect(opened).toEqual([]);
  });
});

describe('dispatch', () => {
  it('finishes a call that has begun, even if the caller is gone', async () => {
    let finish: () => void = () => undefined;
    let begun: () => void = () => undefined;
    const started = new Promise<void>((resolve) => {
      begun = resolve;
    });
    other.host.hypervisor.agentAnswers = () => {
      begun();
      return new Promise((resolve) => {
        finish = () => resolve(true);
      });
    };
    const asking = peers();
    const call = asking.call('n1', 'vm.ready', { uuid }, patient).catch(() => undefined);
    await started;
    transports[0]?.die('gone');
    await call;
    let over = false;
    void closing[0]?.then(() => {
      over = true;
    });
    await new Promise((resolve) => setImmediate(resolve));
    expect(over).toBe(false);
    finish();
    await closing[0];
  });

  it('logs which host moves or starts a VM here, but not one that only reads', async () => {
    const noted: unknown[] = [];
    other.host.log.info = (fields) => noted.push(fields);
    const asking = peers();
    await asking.call('n1', 'survey', {}, patient);
    await asking.call('n1', 'vm.moveTo', { uuid, to: 'n9' }, patient).catch(() => undefined);
    expect(noted).toEqual([{ peer: 'n9', call: 'vm.moveTo', params: { uuid, to: 'n9' } }]);
  });

  it('logs no warning about a host that chose another address before its first request', async () => {
    const complaints: unknown[] = [];
    other.host.log.warn = (fields) => complaints.push(fields);
    const [input, output] = [new PassThrough(), new PassThrough()];
    const answering = dispatch(other.host, 'n9', input, output);
    output.destroy(Object.assign(new Error('write EPIPE'), { code: 'EPIPE' }));
    input.destroy();
    await answering;
    expect(complaints).toEqual([]);
  });
});
