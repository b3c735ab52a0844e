import { existsSync } from 'node:fs';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import type { BackupWork } from '../../ports/backupWork.ts';
import { workProcesses } from './workProcess.ts';

/** Leaves its process ID as a file, and reports it as the bytes read. */
const program = `
  require('node:fs').writeFileSync(__dirname + '/' + process.pid, '');
  const point = { name: '2026-12-17T02-00-00Z', at: 1, consistency: 'clean', stored: 1 };
  process.stdin.on('data', () =>
    console.log(JSON.stringify({ result: { point, read: process.pid, points: 1, deleted: 0 } })));`;

let folder: string;
let work: BackupWork;
const install = (): Promise<void> => writeFile(join(folder, 'vmcl.cjs'), program);
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-spare-'));
  await install();
  work = workProcesses([process.execPath, join(folder, 'vmcl.cjs')]);
  return async () => {
    vi.useRealTimers();
    await rm(folder, { recursive: true });
  };
});

const patiently = { timeout: 5000 };
const started = async (): Promise<number[]> => (await readdir(folder)).map(Number).filter(Number.isInteger);
const untilGone = (pid: number) => expect.poll(() => existsSync(`/proc/${pid}`), patiently).toBe(false);
const backUp = async (): Promise<number> => (await work.do('back-up', { folder, vm: 'web', limit: 0 })).read;

/** Makes the first of two backups, and resolves with the process for the second. */
async function spareOfTwo(): Promise<number> {
  work.expectBackups?.(2);
  const first = await backUp();
  work.expectBackups?.(1);
  await expect.poll(started, patiently).toHaveLength(2);
  return (await started()).find((pid) => pid !== first) ?? Number.NaN;
}

it('starts the process of the next backup ahead, and none after the last', async () => {
  const spare = await spareOfTwo();
  expect(await backUp()).toBe(spare);
  await untilGone(spare);
  expect(await started()).toHaveLength(2);
});

it.each<[string, (spare: number) => unknown]>([
  ['no backup waits any more', () => work.expectBackups?.(0)],
  ['it has waited for long', () => vi.advanceTimersByTime(10_000)],
  ['the program was updated', install],
  ['it was killed', (spare) => process.kill(spare, 'SIGKILL') && untilGone(spare)],
])('gives that process up if %s', async (_what, happen) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const spare = await spareOfTwo();
  await happen(spare);
  expect(await backUp()).not.toBe(spare);
  await untilGone(spare);
});
