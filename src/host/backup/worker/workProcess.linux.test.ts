import { getPriority } from 'node:os';
import { describe, expect, it, vi } from 'vitest';
import { workProcesses } from './workProcess.ts';

const folder = '/srv/backup';
const vm = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';
/** A child program that runs this script with its request, and prints lines as `vmcl backup work` does. */
const doing = (script: string) =>
  workProcesses([
    process.execPath,
    '--eval',
    `const say = (what) => console.log(JSON.stringify(what));
     let text = '';
     process.stdin.on('data', (more) => { text += more; });
     process.stdin.once('data', () => { const request = JSON.parse(text); ${script} });`,
  ]);

describe('backup work in its own process', () => {
  it('reports its progress and its result', async () => {
    const shares: number[] = [];
    const work = doing(`
      say({ progress: { share: 0.5, read: 10 } });
      say({ result: { points: request.params.vm.length, problems: [] } });`);
    const onProgress = ({ share }: { share: number }): void => void shares.push(share);
    expect(await work.do('verify', { folder, vm }, { onProgress })).toEqual({ points: 36, problems: [] });
    expect(shares).toEqual([0.5]);
  });

  it('rejects with the error that it reports, or if it was killed', async () => {
    const full = doing(`say({ error: { kind: 'storage', message: 'It is full.' } });`);
    await expect(
      full.do('keep', { folder, vm, point: '2026-12-17T02-00-00Z', keep: true }),
    ).rejects.toMatchObject({
      kind: 'storage',
    });
    await expect(doing(`process.kill(process.pid, 'SIGKILL');`).do('survey', { folder })).rejects.toThrow(
      'killed',
    );
    await expect(doing('process.exit(7);').do('survey', { folder })).rejects.toThrow('exit code 7');
  });

  it('is what the kernel ends first if the host runs out of memory, not a VM', async () => {
    // The request may come before the parent has set it.
    const work = doing(`const look = setInterval(() => {
      const points = Number(require('node:fs').readFileSync('/proc/self/oom_score_adj', 'utf8'));
      if (points !== 1000 && performance.now() < 30_000) return;
      clearInterval(look);
      say({ result: { points, problems: [] } });
    }, 10);`);
    expect(await work.do('verify', { folder, vm })).toMatchObject({ points: 1000 });
  });

  it('yields the processor to VMs, unless it has a time limit, which it would miss on a busy host', async () => {
    // Only root can give a process more priority than its own.
    const nice = (wanted: number): string =>
      `nice ${process.getuid?.() === 0 ? wanted : Math.max(wanted, getPriority())}.`;
    // The parent sets the priority before it sends the request.
    const work = doing(
      `say({ error: { kind: 'internal', message: 'nice ' + require('node:os').getPriority() + '.' } });`,
    );
    await expect(work.do('verify', { folder, vm })).rejects.toThrow(nice(10));
    const look = { folder, make: false, onSystemDisk: false };
    await expect(work.do('look', look)).rejects.toThrow(nice(0));
  });

  it('has time to start on a busy host, but is given up if the repository hangs', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    try {
      const late = doing(`say({ result: { publicKey: 'ssh-ed25519 AAAA' } });`).do('ssh-key', { folder });
      vi.advanceTimersByTime(45_000);
      await expect(late).resolves.toEqual({ publicKey: 'ssh-ed25519 AAAA' });
      const hanging = doing('').do('ssh-key', { folder });
      vi.advanceTimersByTime(60_000);
      await expect(hanging).rejects.toThrow('no answer within 60 s');
    } finally {
      vi.useRealTimers();
    }
  });

  it('is cancelled by closing its standard input, which also happens if the agent dies', async () => {
    const work = doing(
      `process.stdin.on('end', () => say({ error: { kind: 'cancelled', message: 'It was cancelled.' } }));`,
    );
    const stop = new AbortController();
    const verifying = work.do('verify', { folder, vm }, { signal: stop.signal });
    setTimeout(() => stop.abort(), 100);
    await expect(verifying).rejects.toMatchObject({ kind: 'cancelled' });
  });

  it('is not killed before it has started the VM again that a cancelled restore had shut down', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    try {
      const work = doing(`process.stdin.on('end', () => setTimeout(
        () => say({ error: { kind: 'cancelled', message: 'The VM runs again.' } }), 300));`);
      const stop = new AbortController();
      const to = { kind: 'in-place', start: 'no' } as const;
      const params = { folder, vm, point: '2026-12-17T02-00-00Z', to };
      const restoring = work.do('restore', params, { signal: stop.signal });
      stop.abort();
      vi.advanceTimersByTime(150_000);
      await expect(restoring).rejects.toThrow('runs again');
    } finally {
      vi.useRealTimers();
    }
  });
});
