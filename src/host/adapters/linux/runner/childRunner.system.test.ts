import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { FrozenDisk } from '../disk-process/testing/frozenDisk.ts';
import { ChildRunner } from './childRunner.ts';
import { startThroughLauncher } from './launcher.ts';
import { startAsChild } from './startTool.ts';
import { withUnnamedFile } from './unnamedFile.ts';

const launcher = join(import.meta.dirname, '../../../../../resources/host/bin/launcher');
const kindOf = async (promise: Promise<unknown>): Promise<string> => {
  try {
    await promise;
    return 'resolved';
  } catch (error) {
    return error instanceof MinimeError ? error.kind : `not typed: ${String(error)}`;
  }
};

it('gives a tool time to answer after this host has stood still', async () => {
  // While this process is blocked, the tool and its time limit stand still.
  const runner = new ChildRunner((_tool, listener) => {
    setTimeout(() => listener.ended(0, null), 60);
    return { write: () => {}, endInput: () => {}, kill: () => {}, giveUp: () => {} };
  });
  const running = runner.run(['virsh', 'list'], { timeoutMs: 40 });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 70);
  expect((await running).code).toBe(0);
});

describe.each([
  ['as its children', startAsChild],
  ['through the launcher', startThroughLauncher(launcher)],
])('ChildRunner, which starts tools %s,', (_, start) => {
  const runner = new ChildRunner(start);

  it('passes arguments unchanged and resolves with any exit code', async () => {
    const nasty = `a b"c'd$(e)\n\\ü`;
    expect(await runner.must(['printf', '%s', nasty])).toBe(nasty);
    expect(await runner.run(['sh', '-c', 'echo out; echo err >&2; exit 7'])).toEqual({
      code: 7,
      stdout: 'out\n',
      stderr: 'err\n',
    });
  });

  it('passes standard input and sets the language to English', async () => {
    expect(await runner.must(['cat'], { input: 'hello' })).toBe('hello');
    expect(await runner.must(['sh', '-c', 'echo $LC_ALL'])).toBe('C\n');
  });

  it('distinguishes the kinds of failure', async () => {
    const aborted = new AbortController();
    aborted.abort();
    expect(await kindOf(runner.run(['no-such-program-here']))).toBe('unsupported');
    expect(await kindOf(runner.must(['false']))).toBe('tool-failed');
    expect(await kindOf(runner.run(['sleep', '60'], { timeoutMs: 20 }))).toBe('timeout');
    expect(await kindOf(runner.run(['sleep', '60'], { signal: aborted.signal }))).toBe('cancelled');
    expect(await kindOf(runner.run(['sh', '-c', 'kill -9 $$']))).toBe('tool-failed');
  });

  it('accepts large output, even from many tools at once', async () => {
    const many = Array.from({ length: 20 }, (_, index) =>
      runner.must(['sh', '-c', `yes ${index} | head -c 300000; exec >&- 2>&-; sleep 0.1`]),
    );
    expect((await Promise.all(many)).map((text) => [text.length, Number.parseInt(text, 10)])).toEqual(
      many.map((_, index) => [300_000, index]),
    );
    const long = 'x'.repeat(200_000);
    expect(await runner.must(['cat'], { input: long })).toBe(long);
  });

  it('does not wait for processes that a killed tool has left behind', async () => {
    // The background process keeps the pipe open after the shell is dead.
    expect(await kindOf(runner.run(['sh', '-c', 'sleep 5 & sleep 60'], { timeoutMs: 20 }))).toBe('timeout');
  });

  it('leaves only one process behind on dead storage', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-runner-'));
    const file = join(folder, 'disk', 'file');
    await mkdir(join(folder, 'disk'));
    const disk = await FrozenDisk.mount(join(folder, 'disk'));
    const touch = () => kindOf(runner.run(['touch', file], { timeoutMs: 1000, onStorage: true }));
    try {
      await writeFile(file, '');
      await disk.freeze();
      for (let times = 0; times < 3; times++) expect(await touch()).toBe('timeout');
      expect(
        execFileSync('pgrep', ['--full', `^touch ${file}`])
          .toString()
          .trim()
          .split('\n'),
      ).toHaveLength(1);
      await disk.thaw();
      await expect.poll(touch).toBe('resolved');
    } finally {
      await disk.unmount();
      await rm(folder, { recursive: true });
    }
  });

  it('cancels a running tool', async () => {
    const abort = new AbortController();
    const running = kindOf(runner.run(['sleep', '60'], { signal: abort.signal }));
    abort.abort();
    expect(await running).toBe('cancelled');
  });

  it('follows a tool line by line until it is stopped', async () => {
    const lines: string[] = [];
    let seen: () => void = () => undefined;
    const first = new Promise<void>((resolve) => {
      seen = resolve;
    });
    const follow = runner.follow(['sh', '-c', 'echo one; exec cat'], (line) => {
      lines.push(line);
      seen();
    });
    await first;
    follow.stop();
    await follow.ended;
    expect(lines).toEqual(['one']);
  });

  it('reports that a followed tool cannot be started', async () => {
    expect((await runner.follow(['no-such-program-here'], () => undefined).ended).code).toBeNull();
  });
});

describe('throughLauncher', () => {
  it('gives a tool an open file of this process', async () => {
    const runner = new ChildRunner(startThroughLauncher(launcher));
    const parent = ['sh', '-c', 'cat /proc/self/fd/3; ps -o comm= -p $PPID'];
    await runner.must(['true']);
    const found = await withUnnamedFile('hello\n', (descriptor) => runner.run(parent, { descriptor }));
    expect(found).toEqual({ code: 0, stdout: 'hello\nlauncher\n', stderr: '' });
  });

  it('reports to systemd without a process', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-notify-'));
    process.env.NOTIFY_SOCKET = join(folder, 'socket');
    // systemd-notify waits for an answer, which this socket does not give.
    const listen = `socket S, AF_UNIX, SOCK_DGRAM, 0; bind S, pack_sockaddr_un $ARGV[0]; $| = 1;
      print "listens\\n"; recv S, $_, 99, 0; print "$_\\n"`;
    const lines: string[] = [];
    let notify: Promise<unknown> | undefined;
    const runner = new ChildRunner(startThroughLauncher(launcher));
    const follow = runner.follow(['perl', '-MSocket', '-e', listen, process.env.NOTIFY_SOCKET], (line) => {
      lines.push(line);
      notify ??= runner.run(['systemd-notify', 'WATCHDOG=1']);
    });
    try {
      await follow.ended;
      expect(lines).toEqual(['listens', 'WATCHDOG=1']);
      expect(await notify).toEqual({ code: 0, stdout: '', stderr: '' });
    } finally {
      delete process.env.NOTIFY_SOCKET;
      await rm(folder, { recursive: true });
    }
  });

  it('starts the next tool after the launcher has died', async () => {
    const runner = new ChildRunner(startThroughLauncher(launcher));
    // The shell is a child of the launcher.
    expect(await kindOf(runner.run(['sh', '-c', 'kill -9 $PPID; sleep 60']))).toBe('tool-failed');
    expect(await runner.must(['echo', 'again'])).toBe('again\n');
  });
});
