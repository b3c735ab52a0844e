import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { requireUnlocked, whileLocked } from './hostLock.ts';
import { HELD, LOCK_PATH, lockCommand } from './lockCommand.ts';

let folder = '';
let lock = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'minime-lock-'));
  lock = join(folder, 'lock');
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(folder, { recursive: true });
});

/** Runs the command for real, with a lock in the folder of this test. */
const onHost = ([program = '', ...args]: readonly string[]) => {
  const there = args.map((arg) => (arg === LOCK_PATH ? lock : arg));
  const { status, stdout, stderr } = spawnSync(program, there, { encoding: 'utf8' });
  return { code: status ?? -1, stdout, stderr };
};

const anna = { by: 'anna@desk', work: 'Deploy lab' };
const ben = { by: 'ben@laptop', work: 'Remove n3' };

describe('the lock of a host', () => {
  it('belongs to one console until that releases it', () => {
    expect(onHost(lockCommand('take', 'a', anna))).toMatchObject({ code: 0, stderr: '' });
    const refused = onHost(lockCommand('take', 'b', ben));
    expect(refused).toMatchObject({
      code: HELD,
      stdout: expect.stringMatching(/^anna@desk\nDeploy lab\n\d+\n$/),
    });
    expect(onHost(lockCommand('release', 'b', ben)).code).toBe(0);
    expect(onHost(lockCommand('renew', 'a', anna)).code).toBe(0);
    expect(onHost(lockCommand('release', 'a', anna)).code).toBe(0);
    expect(existsSync(lock)).toBe(false);
    expect(onHost(lockCommand('take', 'b', ben)).code).toBe(0);
  });

  it('is not held up by a user who locks its folder, and leaves no file', () => {
    const whileFolderIsLocked = (argv: string[]) => onHost(['flock', '--shared', '--close', folder, ...argv]);
    expect(whileFolderIsLocked(lockCommand('take', 'a', anna))).toMatchObject({ code: 0, stderr: '' });
    expect(whileFolderIsLocked(lockCommand('release', 'a', anna)).code).toBe(0);
    expect(readdirSync(folder)).toEqual([]);
  });

  it('can be taken from a console that is gone, which finds that out if it comes back', () => {
    onHost(lockCommand('take', 'a', anna));
    expect(onHost(lockCommand('take', 'b', ben, 0)).code).toBe(0);
    expect(onHost(lockCommand('renew', 'a', anna))).toMatchObject({
      code: HELD,
      stdout: expect.stringContaining('ben@laptop'),
    });
    onHost(lockCommand('release', 'a', anna));
    expect(readFileSync(lock, 'utf8')).toContain('ben@laptop');
  });

  it('is not renewed if another console had the host meanwhile', () => {
    expect(onHost(lockCommand('renew', 'a', anna)).code).toBe(HELD);
  });

  it.each(['', 'a', 'a\nb\nc\nd\ne\n'])('is free if its file contains %j', (content) => {
    writeFileSync(lock, content);
    expect(onHost(lockCommand('take', 'b', ben))).toMatchObject({ code: 0, stderr: '' });
  });
});

const hostNamed = (name: string): ScriptedHost => {
  const host = new ScriptedHost(name);
  host.answer = (argv) => (argv.includes(LOCK_PATH) ? onHost(argv) : undefined);
  return host;
};
const { signal } = new AbortController();
const requestOf = (...hosts: ScriptedHost[]) => ({
  hosts: new Map([...hosts, hostNamed('other')].map((host) => [host.label, host])),
  changes: ['c1', ...hosts.map(({ label }) => label)],
  signal,
});

describe('changing hosts', () => {
  it('is refused while another console does, with who and what', async () => {
    const host = hostNamed('n1');
    const free = hostNamed('n2');
    free.answer = () => ({});
    const second = vi.fn<() => Promise<void>>();
    await whileLocked({ ...requestOf(host), ...anna }, async () => {
      await expect(whileLocked({ ...requestOf(free, host), ...ben }, second)).rejects.toMatchObject({
        info: { kind: 'busy', host: 'n1', cause: 'anna@desk began “Deploy lab” less than a minute ago.' },
      });
    });
    expect(second).not.toHaveBeenCalled();
    expect(free.commands.at(-1)).toContain('release');
    await whileLocked({ ...requestOf(host), ...ben }, second);
    expect(second).toHaveBeenCalledOnce();
  });

  it('ends once another console has taken over, and leaves the hosts to that one', async () => {
    vi.useFakeTimers();
    const host = hostNamed('n1');
    const tidied = vi.fn<() => void>();
    const work = whileLocked({ ...requestOf(host), ...anna }, async (locked) => {
      onHost(lockCommand('take', 'b', ben, 0));
      await new Promise((resolve) => locked.signal.addEventListener('abort', resolve));
      expect(locked.areTaken()).toBe(true);
      await locked.hosts.get('n1')?.exec(['systemctl', 'stop', 'corosync']);
      tidied();
    });
    await Promise.all([
      expect(work).rejects.toMatchObject({
        info: { kind: 'conflict', cause: expect.stringContaining('ben@laptop') },
      }),
      vi.advanceTimersByTimeAsync(20_000),
    ]);
    expect(tidied).not.toHaveBeenCalled();
    expect(host.commands.filter((one) => one.includes('systemctl'))).toEqual([]);
    expect(readFileSync(lock, 'utf8')).toContain('ben@laptop');
  });

  it('ends at once if this computer slept while another console took over', async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    const host = hostNamed('n1');
    const work = whileLocked({ ...requestOf(host), ...anna }, async (locked) => {
      onHost(lockCommand('take', 'b', ben, 0));
      vi.setSystemTime(Date.now() + 3600_000);
      await locked.hosts.get('n1')?.exec(['systemctl', 'stop', 'corosync']);
    });
    await expect(work).rejects.toMatchObject({ info: { kind: 'conflict' } });
    expect(host.commands.filter((one) => one.includes('systemctl'))).toEqual([]);
  });

  it('can still tidy up the other hosts if one has restarted', async () => {
    vi.useFakeTimers();
    const [host, restarted] = [hostNamed('n1'), hostNamed('n2')];
    restarted.answer = (argv) => (argv.includes('renew') ? { code: HELD, stdout: '\n\n0\n' } : {});
    const stop = ['systemctl', 'stop', 'corosync.service'];
    const work = whileLocked({ ...requestOf(host, restarted), ...anna }, async ({ hosts, signal: ends }) => {
      await new Promise((resolve) => ends.addEventListener('abort', resolve));
      await Promise.allSettled([...hosts.values()].map((remote) => remote.exec(stop)));
      ends.throwIfAborted();
    });
    await Promise.all([
      expect(work).rejects.toMatchObject({ info: { kind: 'conflict', host: 'n2' } }),
      vi.advanceTimersByTimeAsync(20_000),
    ]);
    const isStopped = ({ commands }: ScriptedHost) => commands.includes(stop.join(' '));
    expect([host, restarted].map(isStopped)).toEqual([true, false]);
  });

  it('does not keep an admin from fencing a host that hangs', async () => {
    const [hangs, host] = [hostNamed('n1'), hostNamed('n2')];
    hangs.answer = () => Promise.reject(new MinimeError({ kind: 'timeout', message: 'No answer.' }));
    await requireUnlocked({ ...requestOf(hangs, host), ...ben });
    onHost(lockCommand('take', 'a', anna));
    await expect(requireUnlocked({ ...requestOf(hangs, host), ...ben })).rejects.toMatchObject({
      info: { kind: 'busy', host: 'n2' },
    });
  });

  it('needs no lock where nothing can be changed', async () => {
    const host = hostNamed('n1');
    host.answer = () => Promise.reject(new MinimeError({ kind: 'unreachable', message: 'It is off.' }));
    const usable = await whileLocked({ ...requestOf(host), ...anna }, async ({ hosts }) => [...hosts.keys()]);
    // Once it is back, another console may have it.
    expect(usable).toEqual([]);
  });
});
