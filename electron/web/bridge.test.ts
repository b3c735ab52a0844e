import { once } from 'node:events';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket as NodeWebSocket, WebSocketServer } from 'ws';
import type { ConsoleEvent, Snapshot } from '../../src/contract/console-api/consoleApi.ts';
import type { StreamReply } from '../../src/contract/console-api/stream.ts';
// Both ends of the link are tested together, against the real server; only this test may see both.
// oxlint-disable-next-line no-restricted-imports
import { followConsole } from '../../src/ui/bridge/follow.ts';
// oxlint-disable-next-line no-restricted-imports
import { connectWebBridge, type WebPage } from '../../src/ui/bridge/webBridge.ts';
import { type TestShell, testShell } from './testing/testShell.ts';

/** What a browser gives the page, with real sockets. */
function testPage(address: string, session: Map<string, string> = new Map()) {
  const url = new URL(address);
  const sockets: NodeWebSocket[] = [];
  const replaceState = vi.fn<WebPage['history']['replaceState']>();
  const page: WebPage = {
    location: { host: url.host, protocol: url.protocol, hash: url.hash, pathname: url.pathname },
    history: { replaceState },
    sessionStorage: {
      getItem: (name) => session.get(name) ?? null,
      setItem: (name, value) => void session.set(name, value),
      removeItem: (name) => void session.delete(name),
    },
    openSocket(target) {
      if (finished)
        return {
          ...{ addEventListener: () => undefined, send: () => undefined, close: () => undefined },
          binaryType: '',
        };
      const socket = new NodeWebSocket(target, { origin: url.origin });
      socket.on('error', () => undefined); // A browser's socket needs no such listener.
      sockets.push(socket);
      return socket;
    },
  };
  let finished = false;
  onTestFinished(() => {
    finished = true;
    for (const socket of sockets) socket.terminate();
  });
  return { page, sockets, replaceState, session };
}

const event = (sequence: number): ConsoleEvent => ({ sequence, name: 'host.removed', data: { hostId: 'h' } });

const snapshot = (sequence: number): Snapshot => ({
  sequence,
  app: { version: '0', shell: 'web', secretStorage: 'memory', notices: [] },
  settings: { theme: 'system' },
  hosts: [],
  prompts: [],
  operations: [],
  readiness: [],
  embedded: null,
});

function answerSnapshots(shell: TestShell, sequence: () => number) {
  shell.answer = () => Promise.resolve({ ok: true, value: snapshot(sequence()) });
}

describe('the bridge of a web page', () => {
  test('removes the key from the address and carries calls and events', async () => {
    const shell = await testShell();
    shell.answer = (name, input) => Promise.resolve({ ok: true, value: { name, input } });
    const { page, replaceState, session } = testPage(shell.newAddress());
    const bridge = await connectWebBridge(page);
    expect(replaceState).toHaveBeenCalledWith(null, '', '/');
    expect([...session.keys()]).toEqual(['minime-session']);

    expect(await bridge.call('hosts.connect', { hostId: 'h1' })).toEqual({
      ok: true,
      value: { name: 'hosts.connect', input: { hostId: 'h1' } },
    });
    const received = new Promise((resolve) => bridge.onEvent(resolve));
    shell.emit(event(1));
    expect(await received).toEqual(event(1));
  });

  test('carries streams as bytes, and ends them when the page closes', async () => {
    const shell = await testShell();
    const { page, sockets } = testPage(shell.newAddress());
    const bridge = await connectWebBridge(page);
    const replies: StreamReply[] = [];
    bridge.onStream((reply) => replies.push(reply));
    const data = Uint8Array.from({ length: 70_000 }, (_, index) => index);
    bridge.sendToStream({ type: 'data', id: 3, data });
    bridge.sendToStream({ type: 'taken', id: 3, bytes: 5 });
    await vi.waitFor(() => expect(replies).toHaveLength(2));
    expect(replies).toEqual([
      { type: 'data', id: 3, data },
      { type: 'taken', id: 3, bytes: 5 },
    ]);
    sockets[0]?.terminate();
    await vi.waitFor(() => expect(shell.endedPages).toBe(1));
  });

  test('reports a refusal with a text that can be shown, and does not retry', async () => {
    const shell = await testShell();
    const { page, sockets } = testPage(`http://127.0.0.1:${shell.port}/#key=wrong`);
    await expect(connectWebBridge(page)).rejects.toMatchObject({ info: { kind: 'not-permitted' } });
    await new Promise((resolve) => sockets[0]?.once('close', resolve));
    expect(sockets).toHaveLength(1);
  });

  test('is let in although the answer to its key was lost with the link', async () => {
    const shell = await testShell();
    const { page, sockets } = testPage(shell.newAddress());
    const connecting = connectWebBridge(page);
    const [first] = sockets;
    first?.once('message', () => {
      first.removeAllListeners('message');
      first.once('message', () => first.terminate());
    });
    const bridge = await connecting;
    expect(await bridge.call('hosts.connect', { hostId: 'h1' })).toEqual({ ok: true, value: {} });
  });

  test('is let in again after a reload', async () => {
    const shell = await testShell();
    const first = testPage(shell.newAddress());
    await connectWebBridge(first.page);
    const reloaded = await connectWebBridge(testPage(`http://127.0.0.1:${shell.port}/`, first.session).page);
    expect(await reloaded.call('hosts.connect', { hostId: 'h1' })).toEqual({ ok: true, value: {} });
  });

  test('reports a broken link, fails pending calls, and returns with a fresh snapshot', async () => {
    const shell = await testShell();
    let sequence = 5;
    answerSnapshots(shell, () => sequence);
    const { page, sockets } = testPage(shell.newAddress());
    const bridge = await connectWebBridge(page);
    const seen: string[] = [];
    const end = followConsole(bridge, {
      onSnapshot: (taken) => seen.push(`snapshot ${taken.sequence}`),
      onEvent: (one) => seen.push(`event ${one.sequence}`),
      onLink: (connected) => seen.push(connected ? 'connected' : 'broken'),
      onError: (error) => seen.push(error.kind),
    });
    await vi.waitFor(() => expect(seen).toEqual(['snapshot 5']));

    shell.answer = () => new Promise(() => undefined);
    const underWay = bridge.call('hosts.connect', { hostId: 'h1' });
    await vi.waitFor(() => expect(shell.calls.at(-1)?.name).toBe('hosts.connect'));
    sequence = 9;
    answerSnapshots(shell, () => sequence);
    sockets[0]?.terminate();
    expect(await underWay).toMatchObject({ ok: false, error: { kind: 'unreachable' } });
    expect(await bridge.call('hosts.connect', { hostId: 'h1' })).toMatchObject({ ok: false });
    await vi.waitFor(() => expect(seen).toEqual(['snapshot 5', 'broken', 'connected', 'snapshot 9']));
    shell.emit(event(10));
    await vi.waitFor(() => expect(seen.at(-1)).toBe('event 10'));
    end();
    shell.emit(event(11));
    await bridge.call('snapshot', {});
    expect(seen.at(-1)).toBe('event 10');
  });

  test('reconnects to a restarted web shell and reports that it does not know this page', async () => {
    const shell = await testShell();
    const { page, sockets } = testPage(shell.newAddress());
    const bridge = await connectWebBridge(page);
    const ends: unknown[] = [];
    bridge.onLink((connected, end) => ends.push([connected, end?.kind]));
    for (const socket of sockets) socket.terminate();
    await shell.close();
    await testShell({ port: shell.port });
    await vi.waitFor(async () =>
      expect(await bridge.call('snapshot', {})).toMatchObject({
        ok: false,
        error: { kind: 'not-permitted' },
      }),
    );
    expect(ends).toEqual([
      [false, undefined],
      [false, 'not-permitted'],
    ]);
  });

  test('reports that Minime was closed, and does not retry', async () => {
    const shell = await testShell();
    const { page, sockets, session } = testPage(shell.newAddress());
    const bridge = await connectWebBridge(page);
    const ends: unknown[] = [];
    bridge.onLink((connected, end) => ends.push([connected, end?.message]));
    const closed = Promise.all(sockets.map((socket) => once(socket, 'close')));
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    await shell.close();
    await closed;
    expect(ends).toEqual([[false, 'Minime was closed.']]);
    expect(await bridge.call('snapshot', {})).toMatchObject({ error: { message: 'Minime was closed.' } });
    await vi.advanceTimersByTimeAsync(60_000);
    expect(sockets).toHaveLength(1);
    expect(session.size).toBe(0);
  });

  test('reports the end at once, without waiting until the socket has closed', async () => {
    const shell = await testShell();
    const { page, sockets } = testPage(shell.newAddress());
    const bridge = await connectWebBridge(page);
    for (const socket of sockets) socket.removeAllListeners('close');
    const end = new Promise((resolve) => bridge.onLink((_connected, why) => resolve(why?.message)));
    await shell.close();
    expect(await end).toBe('Minime was closed.');
  });

  test('trusts no other program on the port of a web shell that has ended, and sends it nothing secret', async () => {
    const shell = await testShell();
    const { page, sockets, session } = testPage(shell.newAddress());
    const bridge = await connectWebBridge(page);
    const secret = session.get('minime-session') ?? 'none';
    const events: unknown[] = [];
    bridge.onEvent((one) => events.push(one));
    for (const socket of sockets) socket.terminate();
    await shell.close();

    const heard: string[] = [];
    const impostor = new WebSocketServer({ port: shell.port, host: '127.0.0.1', path: '/link' });
    onTestFinished(() => impostor.close());
    impostor.on('connection', (socket) =>
      socket.on('message', (data) => {
        heard.push((data as Buffer).toString());
        const token = 'x'.repeat(43);
        socket.send(JSON.stringify({ type: 'proof', nonce: token, proof: token }));
        socket.send(JSON.stringify({ type: 'welcome', session: 'anything' }));
        socket.send(JSON.stringify({ type: 'event', event: event(7) }));
      }),
    );
    await vi.waitFor(async () =>
      expect(await bridge.call('snapshot', {})).toMatchObject({
        error: { message: expect.stringContaining('Another program answers') },
      }),
    );
    expect(events).toEqual([]);
    expect(heard).toHaveLength(1);
    expect(heard.join()).not.toContain(secret);
  });
});

describe('following the console', () => {
  test('drops events that the snapshot includes, and keeps those that arrived while it was on its way', async () => {
    const shell = await testShell();
    const { page } = testPage(shell.newAddress());
    const bridge = await connectWebBridge(page);
    shell.answer = async () => {
      for (const sequence of [1, 2, 3]) shell.emit(event(sequence));
      await Promise.resolve();
      return { ok: true, value: snapshot(2) };
    };
    const seen: (string | number)[] = [];
    followConsole(bridge, {
      onSnapshot: () => seen.push('snapshot'),
      onEvent: (one) => seen.push(one.sequence),
      onLink: () => undefined,
      onError: () => undefined,
    });
    await vi.waitFor(() => expect(seen).toEqual(['snapshot', 3]));
    shell.emit(event(3));
    shell.emit(event(4));
    await vi.waitFor(() => expect(seen).toEqual(['snapshot', 3, 4]));
  });
});
