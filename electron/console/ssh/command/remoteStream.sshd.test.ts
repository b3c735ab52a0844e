import { beforeEach, describe, expect, it } from 'vitest';
import type { HostConnection } from '../hostConnection.ts';
import type { RemoteStream } from '../remoteHost.ts';
import { ScriptedAdmin } from '../testing/console.ts';
import { useFixture } from '../testing/fixture.ts';

const PREAMBLE = 'the-program-speaks-1';

/** Reads until `length` bytes have arrived or the stream has ended. */
async function read({ stream }: RemoteStream, length = Infinity): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of stream.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    size += chunk.length;
    if (size >= length) break;
  }
  return Buffer.concat(chunks);
}

describe('a stream', () => {
  const t = useFixture();
  let host: HostConnection;
  const start = (script: string, options?: { signal?: AbortSignal; timeoutMs?: number }) =>
    host.openStream(['sh', '-c', script, 'x', PREAMBLE], PREAMBLE, options);

  const noneRuns = (program: string) =>
    expect
      .poll(async () => (await host.run(['ps', '-eo', 'args'])).stdout.split('\n'))
      .not.toContain(program);

  beforeEach(async () => {
    t.user.allowSudo('ALL=(ALL) ALL', ['Defaults:USER lecture=always']);
    t.user.write('.bashrc', `head -c 8000000 /dev/zero; echo; echo ${PREAMBLE.slice(0, -1)}\n`);
    host = t.console.host(t.address(), new ScriptedAdmin({ password: [t.user.password] }));
    await host.connect();
  });

  it('starts after the preamble, as root, without noise, and carries bytes both ways', async () => {
    const remote = await start('echo noise; printf "%s\\n" "$1"; id -u; exec cat');
    expect((await read(remote, 2)).toString()).toBe('0\n');
    const bytes = Buffer.from([...Array(256).keys()]);
    remote.stream.write(bytes);
    expect((await read(remote, 256)).equals(bytes)).toBe(true);
    remote.stream.end();
    expect((await read(remote)).length).toBe(0);
    expect(await remote.closed).toEqual({ code: 0, stderr: '' });
  });

  it('in a terminal has its size and never shows the sudo password', async () => {
    // The terminal that sudo makes gets the new size a moment later.
    const resized = 'until [ "$(stty size)" != "30 90" ]; do sleep 0.05; done';
    const script = `printf "%s\\n" "$1"; id -u; stty size; ${resized}; read -r line; stty size`;
    const argv = ['sh', '-c', script, 'x', PREAMBLE];
    const terminal = await host.openTerminal(
      { columns: 90, rows: 30 },
      { command: { argv, preamble: PREAMBLE } },
    );
    expect((await read(terminal, 10)).toString()).toBe('0\r\n30 90\r\n');
    terminal.resize({ columns: 100, rows: 40 });
    terminal.stream.write('\r');
    expect((await read(terminal)).toString()).toBe('40 100\r\n');
    expect((await terminal.closed).error).toBeUndefined();
  });

  it('of the login shell has the rights of the account, and may end with any exit code', async () => {
    const terminal = await host.openTerminal({ columns: 90, rows: 30 });
    terminal.stream.write('id -u; exit 3\r');
    const said = (await read(terminal)).toString();
    expect(said).not.toMatch(/^0\r$/m);
    expect(said).toMatch(/^[1-9]\d+\r$/m);
    expect(await terminal.closed).toEqual({ code: 3, stderr: '' });
  });

  it('loses no bytes that arrive together with the preamble', async () => {
    const remote = await start('printf "%s\\nfirst" "$1"');
    expect((await read(remote)).toString()).toBe('first');
    expect(await remote.closed).toEqual({ code: 0, stderr: '' });
  });

  it('is paused while nobody reads it', async () => {
    const remote = await start('echo "$1"; exec head -c 50000000 /dev/zero');
    // Meanwhile more than that passes through the same connection: each command brings 8 MB of noise.
    for (let count = 0; count < 3; count++) await host.run(['true']);
    expect(remote.stream.readableLength).toBeLessThan(10_000_000);
    expect((await read(remote)).length).toBe(50_000_000);
    await remote.closed;
  });

  it('reports the exit code and last output of a program that fails', async () => {
    const remote = await start('echo "$1"; echo "corosync is on fire" >&2; exit 7');
    await read(remote);
    expect(await remote.closed).toMatchObject({
      code: 7,
      stderr: 'corosync is on fire\n',
      error: { kind: 'tool-failed', host: '127.0.0.1', cause: 'corosync is on fire' },
    });
  });

  it('ends the program when closed, even if that ignores its input', async () => {
    for (const program of ['exec cat >/dev/null', 'trap "" HUP; sleep 4721; echo never']) {
      const remote = await start(`echo "$1"; ${program}`);
      remote.close();
      expect(await remote.closed).not.toHaveProperty('error');
    }
    await noneRuns('sleep 4721');
  });

  it('ends with the connection and reports it', async () => {
    const remote = await start('echo "$1"; sleep 100');
    t.sshd.breakConnections();
    expect(await remote.closed).toMatchObject({ code: null, error: { kind: 'unreachable' } });
    expect((await read(remote)).length).toBe(0);
    remote.stream.write('into the void');
    await host.connect();
    const again = await start('echo "$1"');
    expect(await again.closed).toMatchObject({ code: 0 });
  });

  it('fails without the preamble: if the program ends, takes too long or is cancelled', async () => {
    await expect(start('echo "no such file" >&2; exit 3')).rejects.toMatchObject({
      kind: 'tool-failed',
      info: { cause: 'no such file', message: expect.stringContaining('exit code 3') },
    });
    await expect(start('sleep 4722', { timeoutMs: 2_000 })).rejects.toMatchObject({ kind: 'timeout' });
    const abort = new AbortController();
    const starting = start('sleep 4722', { signal: abort.signal });
    abort.abort();
    await expect(starting).rejects.toMatchObject({ kind: 'cancelled' });
    await noneRuns('sleep 4722');
  });

  it('does not need the channel of a command, but there can be only one', async () => {
    const remote = await start('echo "$1"; exec cat');
    await expect(start('echo "$1"')).rejects.toMatchObject({ kind: 'busy' });
    const many = await Promise.all(Array.from({ length: 10 }, () => host.run(['echo', 'x'])));
    expect(many).toHaveLength(10);
    remote.close();
    await remote.closed;
    (await start('echo "$1"')).close();
  });
});
