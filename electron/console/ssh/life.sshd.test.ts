import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { HostConnection } from './hostConnection.ts';
import type { HostState } from './state.ts';
import { ScriptedAdmin, TestConsole } from './testing/console.ts';
import { useFixture } from './testing/fixture.ts';
import { freePort, until } from './testing/sshd.ts';
import { TestHome } from './testing/users.ts';

function portOf(server: Server): number {
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

/** Resolves the next time the connection changes to this state. */
function becomes(host: HostConnection, wanted: HostState['state']): Promise<HostState> {
  return new Promise((resolve) => {
    const off = host.onState((state) => {
      if (state.state !== wanted) return;
      off();
      resolve(state);
    });
  });
}

describe('the life of a connection', () => {
  const t = useFixture();
  const lose = async (host: HostConnection) => {
    const reconnecting = becomes(host, 'reconnecting');
    t.sshd.breakConnections();
    await reconnecting;
  };

  it('is shown from the first attempt to the end', async () => {
    const admin = new ScriptedAdmin({ password: [t.user.password] });
    const host = t.console.host(t.address(), admin);
    const seen: HostState[] = [];
    const off = host.onState((state) => seen.push(state));
    await host.connect();
    await host.connect();
    host.disconnect();
    host.disconnect();
    off();
    expect(seen.map(({ state }) => state)).toEqual([
      ...['connecting', 'awaiting-admin', 'connecting', 'connected', 'disconnected'],
    ]);
    expect(host.state).toBe(seen.at(-1));
  });

  it('rejects commands without a connection', async () => {
    const host = t.console.host(t.address());
    await expect(host.exec(['true'])).rejects.toMatchObject({
      kind: 'unreachable',
      info: { host: '127.0.0.1' },
    });
  });

  it('a lost host rejects running commands, and reconnects without a question', async () => {
    const admin = new ScriptedAdmin({ password: [t.user.password] });
    const host = t.console.host(t.address(), admin);
    await host.connect();
    const running = [host.exec(['sleep', '100']), host.exec(['cat', '/dev/zero'], { maxOutput: 1e12 })];
    await host.run(['true']);
    const reconnecting = becomes(host, 'reconnecting');
    const lostAt = Date.now();
    t.sshd.breakConnections();
    for (const each of running) {
      await expect(each).rejects.toMatchObject({
        kind: 'unreachable',
        message: expect.stringContaining('was lost'),
      });
    }
    expect(await reconnecting).toMatchObject({ attempt: 1, error: { kind: 'unreachable' } });
    expect((await reconnecting).nextAttemptAt).toBeGreaterThan(lostAt);
    await becomes(host, 'connected');
    expect((await host.run(['echo', 'back'])).stdout).toBe('back\n');
    expect(admin.questions.map(({ purpose }) => purpose)).toEqual(['password']);
  });

  it('attempts continue while sshd is down, and connect() starts one at once', async () => {
    const host = await t.connected();
    await t.sshd.stopListening();
    t.sshd.breakConnections();
    await becomes(host, 'reconnecting');
    await expect(host.connect()).rejects.toMatchObject({
      kind: 'unreachable',
      info: { cause: expect.stringContaining('nothing listens') },
    });
    expect(host.state.state).toBe('reconnecting');
    await expect(host.exec(['true'])).rejects.toMatchObject({ kind: 'unreachable' });
    await t.sshd.start();
    await host.connect();
    expect(host.state.state).toBe('connected');
  });

  it('is restored by itself after another machine has answered at the address for a while', async () => {
    const host = await t.connected();
    await t.sshd.stopListening();
    t.sshd.newHostKey('ed25519');
    await t.sshd.start();
    onTestFinished(() => t.home.know('127.0.0.1', t.sshd));
    await lose(host);
    await expect(host.connect()).rejects.toMatchObject({ kind: 'host-key-changed' });
    expect(host.state.state).toBe('reconnecting');
    t.home.know('127.0.0.1', t.sshd);
    await becomes(host, 'connected');
  });

  it('is restored by itself once the host can run commands again', async () => {
    const host = await t.connected();
    t.user.write('.bashrc', 'echo "fork: Cannot allocate memory" >&2; exit 254\n');
    onTestFinished(() => t.user.write('.bashrc', ''));
    await lose(host);
    await expect(host.connect()).rejects.toMatchObject({ kind: 'tool-failed' });
    expect(host.state).toMatchObject({ state: 'reconnecting', error: { kind: 'tool-failed' } });
    t.user.write('.bashrc', '');
    await becomes(host, 'connected');
  });

  it('survives a restart of sshd', async () => {
    const host = await t.connected();
    const running = host.run(['sh', '-c', 'sleep 1; echo done']);
    await t.sshd.stopListening();
    await t.sshd.start();
    expect((await running).stdout).toBe('done\n');
    expect(host.state.state).toBe('connected');
  });

  it('notices a host that no longer answers', async () => {
    const host = await t.connected({ keepaliveMs: 700 });
    const running = host.exec(['sleep', '100']);
    await host.run(['true']);
    for (const pid of t.sshd.sessions()) process.kill(pid, 'SIGSTOP');
    await expect(running).rejects.toMatchObject({
      kind: 'unreachable',
      info: { cause: 'The host has stopped answering.' },
    });
    host.disconnect();
    t.sshd.breakConnections();
  });

  it('does not mistake a long upload for a lost connection', async () => {
    const host = await t.connected({ keepaliveMs: 500 });
    const slow = host.run(['sh', '-c', 'sleep 4; wc -c'], { stdin: Buffer.alloc(20_000_000) });
    expect((await slow).stdout.trim()).toBe('20000000');
  });

  it('asks the admin if the password no longer works, and ends if they decline', async () => {
    const host = t.console.host(t.address(), new ScriptedAdmin({ password: [t.user.password, null] }));
    await host.connect();
    t.user.setPassword('another-password');
    t.sshd.breakConnections();
    expect(await becomes(host, 'failed')).toMatchObject({ error: { kind: 'cancelled' } });
    t.user.setPassword(t.user.password);
  });

  it('rejects running commands after disconnecting, and does not reconnect', async () => {
    const host = await t.connected();
    const running = host.exec(['sleep', '100']);
    await host.run(['true']);
    const states: string[] = [];
    host.onState(({ state }) => states.push(state));
    host.disconnect();
    await expect(running).rejects.toMatchObject({ kind: 'cancelled' });
    // Another attempt would be announced as soon as the connection has ended.
    await until(() => t.sshd.sessions().length === 0, 'sshd has seen the end');
    await (await t.connected()).run(['true']);
    expect(states.filter((state) => state !== 'disconnected')).toEqual([]);
    expect(host.state.state).toBe('disconnected');
  });
});

describe('an unreachable host', () => {
  let home: TestHome;
  let console: TestConsole;
  let server: Server;
  let port: number;

  beforeAll(async () => {
    home = new TestHome();
    console = new TestConsole(home);
    server = createServer((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    port = portOf(server);
  });
  afterEach(() => console.close());
  afterAll(() => {
    server.close();
    home.remove();
  });

  it('a name that does not exist', async () => {
    const host = console.host({ address: 'no-such-host.invalid' });
    await expect(host.connect()).rejects.toMatchObject({
      kind: 'unreachable',
      info: {
        ...{ host: 'no-such-host.invalid', remedy: expect.stringContaining('IP address') },
        cause: expect.stringMatching(/could not be resolved|No name server/),
      },
    });
    expect(host.state).toMatchObject({ state: 'reconnecting', attempt: 1 });
  });

  it('a host that accepts the connection but sends nothing', async () => {
    const silent = createServer();
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    const host = console.host({ address: '127.0.0.1', port: portOf(silent) }, undefined, {
      dialTimeoutMs: 300,
    });
    await expect(host.connect()).rejects.toMatchObject({
      kind: 'timeout',
      message: expect.stringContaining('Logging in'),
    });
    host.disconnect();
    silent.close();
  });

  it('a port without a listener', async () => {
    const host = console.host({ address: '127.0.0.1', port: await freePort() });
    await expect(host.connect()).rejects.toMatchObject({
      kind: 'unreachable',
      info: { cause: expect.stringContaining('nothing listens'), remedy: expect.stringContaining('sshd') },
    });
  });

  it('a port with a different service', async () => {
    const host = console.host({ address: '127.0.0.1', port });
    await expect(host.connect()).rejects.toMatchObject({
      kind: 'unreachable',
      message: expect.stringContaining('does not speak SSH'),
    });
  });

  it('invalid configuration is not retried', async () => {
    const host = console.host({ address: '127.0.0.1', port });
    writeFileSync(`${home.ssh}/config`, 'Host a\nnonsense\n', { mode: 0o600 });
    await expect(host.connect()).rejects.toMatchObject({ kind: 'invalid-input' });
    expect(host.state.state).toBe('failed');
  });
});
