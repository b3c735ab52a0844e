import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { noteProgress } from '../support/progress.ts';

/**
 * Runs `work` while holding an exclusive flock(2) on `path`. The kernel releases the lock when the process
 * ends, so a crash leaves no stale lock. Calls `onWait` if another process holds it. Lock files are never
 * removed: if one were removed while another process waits for it, two could hold the lock.
 */
export async function withLock<T>(path: string, onWait: () => void, work: () => Promise<T>): Promise<T> {
  await mkdir(dirname(path), { recursive: true });
  const holder = spawn('flock', ['--exclusive', path, 'sh', '-c', 'echo locked; exec cat'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const exited = once(holder, 'exit');
  const patience = setTimeout(onWait, 1000);
  // The holder watches its own progress.
  const waiting = setInterval(() => noteProgress(`waited for ${path}`), 10_000);
  try {
    const won = await Promise.race([once(holder.stdout, 'data').then(() => true), exited.then(() => false)]);
    if (!won) throw new Error(`flock could not lock ${path}.`);
  } finally {
    clearTimeout(patience);
    clearInterval(waiting);
  }
  try {
    return await work();
  } finally {
    holder.stdin.end();
    await exited;
  }
}
