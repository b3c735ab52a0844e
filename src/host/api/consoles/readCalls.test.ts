import { tmpdir } from 'node:os';
import { PassThrough } from 'node:stream';
import { expect, it, vi } from 'vitest';
import { createMessageConnection } from 'vscode-jsonrpc/node';
import { SERVE_PREAMBLE } from '../../../contract/host-api/hostProtocol.ts';
import { limits } from '../../../contract/limits.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { serve } from './consoleServer.ts';
import { SharedSections } from './sharedSections.ts';

it('lets a read-only console look, but not change anything', async () => {
  const { host } = new FakeHost(tmpdir());
  const [toHost, fromHost] = [new PassThrough(), new PassThrough()];
  const ended = serve(host, toHost, fromHost, { isReadOnly: true });
  fromHost.read(SERVE_PREAMBLE.length + 1);
  const connection = createMessageConnection(fromHost, toHost);
  connection.listen();
  expect(await connection.sendRequest('status', {})).toMatchObject({ sections: { vms: { vms: [] } } });
  const uuids = ['aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa'];
  const copy = { id: 'kvm:', host: 'n1', uuid: uuids[0], name: 'web' };
  const changes = {
    sync: {},
    'maintenance.enter': {},
    'vm.power': { uuids, action: 'start' },
    'copies.decide': { copy, what: 'choose' },
    'copies.stop': { copy, action: 'force-off' },
  };
  for (const [name, params] of Object.entries(changes))
    await expect(connection.sendRequest(name, params)).rejects.toMatchObject({
      data: { kind: 'not-permitted', host: 'n1' },
    });
  toHost.end();
  await ended;
  connection.dispose();
});

it('works on a few calls of all read-only consoles at a time, and refuses a flood', async () => {
  const { host } = new FakeHost(tmpdir());
  const sections = new SharedSections(host);
  const status = await sections.read();
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  const read = vi.spyOn(sections, 'read').mockImplementation(() => released.then(() => status));
  const consoles = [1, 2].map(() => {
    const [toHost, fromHost] = [new PassThrough(), new PassThrough()];
    const ended = serve(host, toHost, fromHost, { isReadOnly: true, sections });
    fromHost.read(SERVE_PREAMBLE.length + 1);
    const connection = createMessageConnection(fromHost, toHost);
    connection.listen();
    return { connection, toHost, ended };
  });
  const refused: unknown[] = [];
  const calls = consoles.flatMap(({ connection }) =>
    Array.from({ length: 50 }, () =>
      connection.sendRequest('status', {}).catch((error: unknown) => refused.push(error)),
    ),
  );
  const taken = limits.readOnlyCallsAtOnce.value + limits.readOnlyCallsWaiting.value;
  await vi.waitFor(() => expect(refused).toHaveLength(100 - taken));
  expect(refused[0]).toMatchObject({ data: { kind: 'busy' } });
  expect(read).toHaveBeenCalledTimes(limits.readOnlyCallsAtOnce.value);
  release();
  await Promise.all(calls);
  expect(read).toHaveBeenCalledTimes(taken);
  for (const { connection, toHost, ended } of consoles) {
    toHost.end();
    await ended;
    connection.dispose();
  }
});

it('closes the connection of a read-only console that asks, but never reads', async () => {
  const { host } = new FakeHost(tmpdir());
  const toHost = new PassThrough();
  const ended = serve(host, toHost, new PassThrough(), { isReadOnly: true });
  // The refusal repeats the name.
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'x'.repeat(2 ** 19) });
  for (let sent = 0; sent < 100 && !toHost.destroyed; sent++) {
    toHost.write(`Content-Length: ${body.length}\r\n\r\n${body}`);
    for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate);
  }
  await ended;
  expect(toHost.errored?.message).toContain('were not read');
});
