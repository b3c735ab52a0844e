import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { aborted } from '../../../src/util/time.ts';
import { createEventHub } from '../events.ts';
import { createOperations } from '../operations/operations.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';
import { hostView } from '../testing/clusterViews.ts';
import { manualClock } from '../testing/manualClock.ts';
import { scriptedLink } from '../testing/scriptedLink.ts';
import { createSupportCalls } from './supportCalls.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-support-'));
});
afterEach(() => rm(folder, { recursive: true }));

type Session = Pick<HostSession, 'view' | 'remote'>;

function answering(view: HostView, log: string, more: Partial<RemoteHost> = {}): Session {
  const remote: RemoteHost = {
    ...scriptedLink(),
    run: async ([program]) => ({
      code: 0,
      stderr: '',
      stdout: program === 'journalctl' ? log : 'virsh: 9.0.0',
    }),
    readFile: async () => null,
    ...more,
  };
  return { view: () => view, remote: () => remote };
}

function start(hosts: Session[]) {
  const clock = manualClock(Date.UTC(2026, 0, 2, 3, 4, 5));
  const operations = createOperations({
    ...{ events: createEventHub(true), clock, logger: pino({ level: 'silent' }) },
    log: { earlier: [], save: () => undefined },
  });
  const sessions = {
    views: () => hosts.map((host) => host.view()),
    get: (id: string) => hosts.find((host) => host.view().entry.id === id) as HostSession,
  };
  const calls = createSupportCalls({
    sessions,
    operations,
    clock,
    folder: async () => folder,
    app: { version: '7.8.9' },
  });
  void calls['support.save']({});
  return { operations, now: () => operations.list()[0] };
}

async function saved(hosts: Session[]) {
  const { now } = start(hosts);
  await expect.poll(() => now()?.state).toBe('done');
  return { operation: now(), text: await readFile(now()?.steps[0]?.title ?? '', 'utf8') };
}

it('saves versions, state and logs, and names the hosts that do not answer', async () => {
  const unreachable = new MinimeError({ kind: 'unreachable', message: 'n2 is not connected.' });
  const timeout = new MinimeError({ kind: 'timeout', message: 'No answer within 30 s.' });
  const { text, operation } = await saved([
    answering(hostView('n1'), 'corosync[1]: Token has not been received in 750 ms, token: 3000\u001b[2J'),
    {
      view: () => hostView('n2', [], { state: 'reconnecting' }),
      remote: () => {
        throw unreachable;
      },
    },
    answering(hostView('n3'), 'an entry of n3', { readFile: () => Promise.reject(timeout) }),
  ]);
  expect(text).toContain(
    'n1: online\nn2: reconnecting, state of 1970-01-01T00:00:00.000Z. INCOMPLETE: n2 is not connected.\n' +
      'n3: online. INCOMPLETE: No answer within 30 s.\n',
  );
  for (const kept of ['"version": "7.8.9"', 'virsh: 9.0.0', '"hostname": "n2"', '750 ms, token: 3000\\u001b'])
    expect(text).toContain(kept);
  // Its fence passwords are not known, so they could not be removed.
  expect(text).not.toContain('an entry of n3');
  expect(operation?.findings.map(({ host }) => host)).toEqual(['n2', 'n3']);
  expect(operation?.steps[0]?.detail).toBe('3 of 3 hosts');
});

it('removes planted secrets from the logs and the state of every host', async () => {
  const clusterKey = 'c0ffee12'.repeat(8);
  const cib = `<cib><primitive class="stonith"><nvpair name="password" value="PLANTED secret=&quot;f(1"/></primitive></cib>`;
  const lines = [
    `cannot parse ${clusterKey}`,
    'ipmitool -P PLANTED secret="f(1 chassis status',
    JSON.stringify({ argv: 'PLANTED secret="f(1' }),
    'fence_ipmilan --ip 192.0.2.9 --password PLANTED',
    '++ <nvpair id="fence-n1-a" name="passwd" value="PLANTED"/>',
    "+ /cib/nvpair[@id='fence-n1-snmp_priv_passwd']:  @value=PLANTED",
    'cannot post to https://hooks.example.org/services/PLANTED, or HTTP://PLANTED.example.org',
    'cannot reach smtps://admin:PLANTED@mail.example.org',
    '{"auth":{"user":"admin","pass":"PLANTED"}}',
    String.raw`{"details":"{\"smtpPassword\":\"two PLANTED words\"}"}`,
    'AUTH PLAIN PLANTED',
    'Authorization: Bearer PLANTED',
    'X-Gotify-Token: PLANTED',
    "<graphics type='vnc' passwd='PLANTED' port='-1'/>",
    'passphrase = PLANTED',
    '-----BEGIN OPENSSH PRIVATE KEY-----\nPLANTED\n-----END OPENSSH PRIVATE KEY-----',
  ];
  const [first, second] = [hostView('n1'), hostView('n2')];
  second.connection.problems = lines.map((cause) => ({
    id: 'sync-failed',
    severity: 'error',
    title: 'Failed.',
    cause,
  }));
  Object.assign(second.sections, { newer: { password: 'PLANTED' } });
  const { text } = await saved([
    answering(first, 'nothing', { readFile: async () => Buffer.from(cib) }),
    answering(second, [...lines, 'the last line'].join('\n')),
  ]);
  expect(text).not.toMatch(/PLANTED|c0ffee|f\(1/);
  expect(text).toContain('ipmitool -P [removed]\n');
  expect(text).toContain('smtps://admin:[removed]@mail.example.org');
  expect(text).toContain('the last line');
  const [, state = ''] = /===== n2: state =====\n(.*?)\n\n/s.exec(text) ?? [];
  expect(JSON.parse(state)).toMatchObject({ entry: second.entry });
});

it('overwrites no file', async () => {
  await saved([]);
  await saved([]);
  const names = await readdir(folder);
  expect(names).toHaveLength(2);
  expect(names).toContain('minime-support-2026-01-02T03-04-05.txt');
});

it('shows its progress while a host hangs, and leaves nothing if it is cancelled', async () => {
  const hang: RemoteHost['run'] = async (_argv, options) => {
    await aborted(options?.signal ?? AbortSignal.abort());
    throw new MinimeError({ kind: 'cancelled', message: 'Cancelled.' });
  };
  const { operations, now } = start([
    answering(hostView('n1'), ''),
    answering(hostView('n2'), '', { run: hang }),
  ]);
  await expect.poll(() => now()?.steps[0]?.detail).toBe('1 of 2 hosts');
  operations.cancel(now()?.id ?? '');
  await expect.poll(() => now()?.state).toBe('cancelled');
  expect(await readdir(folder)).toEqual([]);
});
