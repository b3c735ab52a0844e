import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createMessageConnection } from 'vscode-jsonrpc/node';
import { SERVE_PREAMBLE } from '../../contract/host-api/hostProtocol.ts';
import { readJournal } from '../cluster/history/journal.ts';
import type { Host } from '../host.ts';
import { FakeHost } from '../testing/fakeHost.ts';
import { runVmcl } from './cli/run.ts';
import { serve } from './consoles/consoleServer.ts';
import { shownOf } from './logChange.ts';
import { dispatchHandlers } from './peers/handlers.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
let folder = '';
let host: Host;
let logged: object[];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-changes-'));
  logged = [];
  const write = async (entry: object): Promise<void> => void logged.push(entry);
  host = { ...new FakeHost(folder).host, changeLog: { login: async () => ({ account: 'anna' }), write } };
});
afterEach(() => rm(folder, { recursive: true }));

/** Makes calls as a console does. Some fail on this host, which the log does not depend on. */
async function asConsole(calls: Record<string, object>, options: Parameters<typeof serve>[3]): Promise<void> {
  const [toHost, fromHost] = [new PassThrough(), new PassThrough()];
  const ended = serve(host, toHost, fromHost, options);
  fromHost.read(SERVE_PREAMBLE.length + 1);
  const connection = createMessageConnection(fromHost, toHost);
  connection.listen();
  for (const [name, params] of Object.entries(calls))
    await connection.sendRequest(name, params).catch(() => undefined);
  toHost.end();
  await ended;
  connection.dispose();
}

const terminal = () => ({ input: Readable.from([]), output: new PassThrough(), error: new PassThrough() });
const vmcl = (words: string): Promise<void> => runVmcl(host, words.split(' '), terminal(), () => undefined);
const power = { uuids: [uuid], action: 'force-off' };

it('logs the changes of a console once, with its account and without secrets', async () => {
  const store = { address: 'https://s3.example/b', accessKey: 'id', secretKey: 'secret' };
  const calls = { 'vm.needs': { uuid }, 'vm.power': power, 'vault.set': { name: 'far', store, save: false } };
  await asConsole(calls, { isReadOnly: true });
  await asConsole(calls, { login: { account: 'ben', from: '192.0.2.7' } });
  await asConsole({ 'moves.cancel': {} }, {});
  expect(logged).toEqual([
    { account: 'ben', from: '192.0.2.7', call: 'vm.power', params: power },
    { account: 'ben', from: '192.0.2.7', call: 'vault.set', params: { name: 'far', save: false } },
    { account: 'anna', call: 'moves.cancel', params: {} },
  ]);
});

it('logs a command once, also if it makes a call or comes from another host', async () => {
  for (const words of ['version', 'copies remove web --host n1', 'copies remove web --host n1 --yes'])
    await vmcl(words);
  await dispatchHandlers(host, 'n2')
    ['admin.call']({ call: 'vm.power', params: power, login: { account: 'ben' } })
    .catch(() => undefined);
  expect(logged).toEqual([
    { account: 'anna', command: 'copies remove', params: { arguments: ['web'], host: 'n1', yes: true } },
    { account: 'ben', peer: 'n2', call: 'vm.power', params: power },
  ]);
});

it('carries a change out although the log fails, and notes a deleted restore point in the history', async () => {
  host.changeLog = {
    login: async () => ({ account: 'anna' }),
    write: () => Promise.reject(new Error('full')),
  };
  host.backupWork = { ...host.backupWork, do: async () => ({ name: 'web' }) as never };
  const point = '2026-12-17T01-00-00Z';
  await asConsole({ 'backup.delete': { folder: '/backups', vm: uuid, point, by: 'ben@desk' } }, {});
  expect((await readJournal(host)).events).toMatchObject([
    { text: `The restore point ${point} of web was deleted from /backups.`, by: 'ben@desk' },
  ]);
});

it.each([
  ['https://id:se/c@ret@s3.example/bucket', 'https://…@s3.example/bucket'],
  ['admin:secret@board.example', '…@board.example'],
  ['https://s3.example/bucket?token=secret', 'https://s3.example/bucket?…'],
  ['ssh://backup@nas:2222/vms', 'ssh://backup@nas:2222/vms'],
])('shows %s as %s', (given, shown) => {
  expect(shownOf({ arguments: [given], option: ['passwd=secret'] })).toEqual({ arguments: [shown] });
});
