import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import type { PowerAction, VmResult } from '../../../contract/vm/vmPower.ts';
import { readJournal } from '../../cluster/history/journal.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { trustedRunRecord } from '../../cluster/quorum-disk/runRecord.ts';
import { announcer } from '../../cluster/run-files/announced.ts';
import { setFlag } from '../../cluster/run-files/flags.ts';
import { sync } from '../../protection/sync/sync.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { powerVms } from './power.ts';

const web = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const mail = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
let folder = '';
let fake: FakeHost;
const act = (action: PowerAction, ...uuids: string[]): Promise<VmResult[]> =>
  powerVms(fake.host, { uuids, action, by: 'ann@desk' }, new AbortController().signal);
const events = async () =>
  (await readJournal(fake.host)).events.map(({ text, by, details }) => [text, by, details ?? []]);

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-power-'));
  fake = new FakeHost(folder);
  // The clock advances by a second with each call.
  let elapsed = 0;
  fake.host.clock.elapsed = () => (elapsed += 1000);
  // Only short pauses end: nothing times out.
  fake.host.clock.sleep = (ms) => (ms <= 2000 ? Promise.resolve() : new Promise(() => undefined));
  fake.define(web, 'web');
  fake.define(mail, 'mail');
  await setFlag(fake.host, 'rejoined');
});
afterEach(() => rm(folder, { recursive: true }));

it('does what is requested, and records who requested it', async () => {
  await mkdir(join(folder, 'disk'));
  expect(await act('shut-down', web, mail)).toEqual([{ uuid: web }, { uuid: mail }]);
  fake.now += 1000;
  expect(await act('start', web)).toEqual([{ uuid: web }]);
  expect([fake.vms.get(web)?.state, fake.vms.get(mail)?.state]).toEqual(['running', 'shut-off']);
  expect(await events()).toEqual([
    ['web started on n1.', 'ann@desk', []],
    ['2 VMs shut down on n1.', 'ann@desk', ['web', 'mail']],
  ]);
});

it('records at once that a VM is to run, since this host may die before the next sync', async () => {
  await mkdir(join(folder, 'disk'));
  await act('shut-down', web, mail);
  await sync(fake.host);
  await act('start', web);
  const disk = await ownDisk(fake.host);
  const record = disk && (await trustedRunRecord(disk));
  expect(record?.vms.map(({ name }) => name)).toEqual(['web']);
});

it('warns of a start that no failover would know of', async () => {
  await act('shut-down', web);
  const [{ problem, unsaved }] = await act('start', web);
  expect([problem, unsaved.message]).toEqual([undefined, 'No other host knows that n1 has started web.']);
});

it('reports which guest ignores a request, and how to force it off, while the others shut down', async () => {
  fake.deaf.add(web);
  for (const action of ['reboot', 'shut-down'] as const) {
    const [first, second] = await act(action, web, mail);
    expect(first?.problem).toMatchObject({ kind: 'timeout', remedy: expect.stringContaining('Force off') });
    expect(second).toEqual({ uuid: mail });
  }
  expect(await act('force-off', web)).toEqual([{ uuid: web }]);
});

it('skips VMs that are already in that state, so that a request may arrive twice', async () => {
  await act('force-off', web);
  let destroyed = 0;
  fake.onDestroy = async () => void destroyed++;
  expect(await act('force-off', web)).toEqual([{ uuid: web, wasDone: true }]);
  expect(destroyed).toBe(0);
});

it('refuses an action that makes no sense in the current state, and a VM that is not here', async () => {
  await act('shut-down', web);
  const [first, second] = await act('pause', web, '11111111-1111-4111-8111-111111111111');
  expect(first?.problem).toMatchObject({ kind: 'conflict' });
  expect(second?.problem).toMatchObject({ kind: 'not-found' });
});

it('does nothing if the caller has given up', async () => {
  const signal = AbortSignal.abort();
  await expect(powerVms(fake.host, { uuids: [web], action: 'force-off' }, signal)).rejects.toThrow('aborted');
  expect(fake.vms.get(web)?.state).toBe('running');
});

it('starts nothing before the host knows which of its VMs run elsewhere', async () => {
  await act('shut-down', web);
  fake.bootId = 'boot-2';
  expect((await act('start', web))[0]?.problem).toMatchObject({ kind: 'busy' });
});

it('reports why a start failed', async () => {
  await act('shut-down', web);
  fake.onStart = () => Promise.reject(new MinimeError({ kind: 'tool-failed', message: 'No such bridge.' }));
  expect((await act('start', web))[0]?.problem).toMatchObject({
    message: 'web could not be started on n1.',
    cause: 'No such bridge.',
  });
});

it('does not start a VM that runs on a member which answers only through the cluster engine', async () => {
  await act('shut-down', web);
  fake.engine = {
    ...fake.engine,
    members: ['n1', 'n3'].map((name, index) => ({ name, nodeId: index + 1, online: true })),
  };
  fake.host.peers.call = () =>
    Promise.reject(new MinimeError({ kind: 'unreachable', message: 'No answer.' }));
  fake.host.engine.createDocument = async (name, text) => {
    const running = [{ uuid: web, name: 'web', memory: 1, vcpus: 1, starting: false }];
    const survey = { host: 'n3', at: 0, memoryTotal: 1, memoryFree: 1, cores: 1, cpuPercent: 0, running };
    if (name.startsWith('question-')) fake.documents.set(`${name}.n3`, JSON.stringify(survey));
    fake.documents.set(name, text);
    return true;
  };
  expect((await act('start', web))[0]?.problem?.kind).toBe('conflict');
  expect(fake.vms.get(web)?.state).toBe('shut-off');
});

it('does not start a VM that a silent member was asked to start', async () => {
  await mkdir(join(folder, 'disk'));
  await act('shut-down', web, mail);
  fake.engine = {
    ...fake.engine,
    members: ['n1', 'n3'].map((name, index) => ({ name, nodeId: index + 1, online: true })),
  };
  fake.host.peers.call = () =>
    Promise.reject(new MinimeError({ kind: 'unreachable', message: 'No answer.' }));
  await announcer(fake.host, 'failover')('a', { vms: [], inDoubt: [{ uuid: web, host: 'n3' }] });
  const [first, second] = await act('start', web, mail);
  expect(first?.problem?.message).toBe('web was not started on n1, because it may be running on n3.');
  expect(second).toEqual({ uuid: mail });
  // It was fenced.
  fake.engine = { ...fake.engine, members: [] };
  expect(await act('start', web)).toEqual([{ uuid: web }]);
});

it('starts a VM after some minutes if no failover takes over the doubt of an earlier one', async () => {
  await mkdir(join(folder, 'disk'));
  await act('shut-down', web);
  fake.engine = {
    ...fake.engine,
    members: ['n1', 'n3'].map((name, index) => ({ name, nodeId: index + 1, online: true })),
  };
  fake.host.peers.call = () =>
    Promise.reject(new MinimeError({ kind: 'unreachable', message: 'No answer.' }));
  const inDoubt = [{ uuid: web, host: 'n3' }];
  await announcer(fake.host, 'failover')('a', { vms: [], inDoubt, isOver: true });
  expect((await act('start', web))[0]?.problem?.kind).toBe('conflict');
  fake.now += 5 * 60_000;
  expect(await act('start', web)).toEqual([{ uuid: web }]);
});
