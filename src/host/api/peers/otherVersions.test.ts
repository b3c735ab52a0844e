import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ClusterEvent } from '../../../contract/cluster/events.ts';
import type { HostConfig } from '../../../contract/host-api/manifest.ts';
import { SshPeers } from '../../adapters/linux/ssh/peers.ts';
import { openProcess } from '../../adapters/linux/ssh/ssh.ts';
import { survey } from '../../cluster/survey/survey.ts';
import { type Clock, systemClock } from '../../ports/clock.ts';
import { changedSource, type SourceChanges } from '../../testing/changedSource.ts';

const older: SourceChanges = {
  'dispatchProtocol.ts': [["'trial.vms':", "'trial.once':"]],
  'handlers.ts': [["'trial.vms':", "'trial.once':"]],
  'cluster/events.ts': [["  'system-disk',", '']],
};
const newer: SourceChanges = {
  'handlers.ts': [
    ['surveyHost(host)', 'surveyHost(host).then((found) => ({ ...found, added: [1] }))'],
    [
      'forAnother(asker, vm.to)',
      "Object.assign(forAnother(asker, vm.to), { info: { kind: 'added', message: 'New.' } })",
    ],
  ],
};
const neighbour: SourceChanges = {
  'dispatchProtocol.ts': [['DISPATCH_PROTOCOL = ', 'DISPATCH_PROTOCOL = 1 + ']],
};
const incompatible: SourceChanges = {
  'dispatchProtocol.ts': [['DISPATCH_PROTOCOL = ', 'DISPATCH_PROTOCOL = 10 + ']],
};

let folder = '';
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-versions-'));
  await Promise.all(
    Object.entries({ older, newer, neighbour, incompatible }).map(([name, changes]) => make(name, changes)),
  );
}, 60_000);
afterAll(() => rm(folder, { recursive: true }));

/** Builds a program that answers other hosts, like `vmcl dispatch`. */
async function make(name: string, changes: SourceChanges): Promise<void> {
  await build({
    stdin: {
      contents: `
        import { FakeHost } from '../../testing/fakeHost.ts';
        import { dispatch } from './peerServer.ts';
        const { host } = new FakeHost(process.argv[2]);
        void dispatch(host, 'n9', process.stdin, process.stdout).then(() => process.exit());`,
      resolveDir: import.meta.dirname,
      loader: 'ts',
    },
    outfile: join(folder, `${name}.cjs`),
    bundle: true,
    platform: 'node',
    format: 'cjs',
    logLevel: 'silent',
    plugins: [changedSource(changes)],
  });
}

const config: HostConfig = {
  format: 1,
  clusterId: 'c1',
  clusterName: 'lab',
  nodeName: 'n9',
  quorumDisks: [],
  fencing: { method: 'sbd-disk', devices: [] },
  dispatch: { port: 7790, hosts: { n1: ['10.0.0.1'] } },
};

/** A failover waits 3 s for an answer. On a busy machine, the other program may take longer to start. */
const patientClock: Clock = {
  ...systemClock,
  sleep: (ms, signal) => systemClock.sleep(10 * ms, signal),
};

/** Calls n1, on which this build runs. */
async function asking<T>(name: string, work: (peers: SshPeers) => Promise<T>): Promise<T> {
  const peers = new SshPeers({
    config: () => Promise.resolve(config),
    clock: patientClock,
    open: () => openProcess([process.execPath, join(folder, `${name}.cjs`), join(folder, name)]),
    local: () => Promise.reject(new Error('n9 does not call itself')),
  });
  try {
    return await work(peers);
  } finally {
    await peers.close();
  }
}

const patient = { timeoutMs: 20_000 };

it('a host whose program does not know a request yet says so, and answers the next one', async () => {
  await asking('older', async (peers) => {
    await expect(peers.call('n1', 'trial.vms', {}, patient)).rejects.toMatchObject({
      info: { kind: 'unsupported', host: 'n1', remedy: expect.stringContaining('Update the host program') },
    });
    expect(await peers.call('n1', 'survey', {}, patient)).toMatchObject({ host: 'n1' });
  });
});

it('an event of a kind that an older program does not know is kept there', async () => {
  const event: ClusterEvent = {
    id: '11111111-1111-4111-8111-111111111111',
    ...{ kind: 'system-disk', severity: 'error', at: 1, changedAt: 1, notedBy: 'n9', text: 'It is full.' },
  };
  await asking('older', async (peers) => {
    await peers.call('n1', 'events.note', { events: [event] }, patient);
    const { events } = await peers.call('n1', 'events.list', {}, patient);
    expect(events).toEqual([{ ...event, kind: 'other' }]);
  });
});

it('answers and errors of a newer program are understood, except for what is new', async () => {
  await asking('newer', async (peers) => {
    const answer = await peers.call('n1', 'survey', {}, patient);
    expect(answer.host).toBe('n1');
    expect(answer).not.toHaveProperty('added');
    const params = { uuid: 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa', to: 'n2' };
    await expect(peers.call('n1', 'vm.moveTo', params, patient)).rejects.toMatchObject({
      info: { kind: 'tool-failed', message: 'New.' },
    });
  });
});

it('a host whose protocol differs by one still takes part in failovers', async () => {
  await asking('neighbour', async (peers) => {
    expect((await survey(peers, patientClock, ['n1'])).surveys).toMatchObject([{ host: 'n1' }]);
  });
});

it('a failover does not wait for a host whose program it cannot talk to, and reports why', async () => {
  await asking('incompatible', async (peers) => {
    const { surveys, silent } = await survey(peers, patientClock, ['n1']);
    expect(surveys).toEqual([]);
    expect(silent).toEqual([
      { host: 'n1', unavailable: expect.stringMatching(/protocol 1\d, the other \d/) },
    ]);
  });
});
