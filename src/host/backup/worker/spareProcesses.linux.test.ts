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
  process.stdin.on('data', (line) => {
    const { params: { vm }, staysReady } = JSON.parse(line);
    const result = { point, read: process.pid, points: 1, deleted: 0 };
    const answers = { web: { result, staysReady }, old: { result }, bad: { error: { kind: 'storage', message: 'Full.' } } };
    console.log(JSON.stringify(answers[vm]));
  });`;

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
const backUp = async (vm = 'web', options = {}): Promise<number> =>
  (await work.do('back-up', { folder, vm, limit: 0 }, options)).read;
const stopTime = () => vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });

/** Makes the first of two backups, and resolves with its process. */
async function spareOfTwo(): Promise<number> {
  work.expectBackups?.(2);
  const first = await backUp();
  work.expectBackups?.(1);
  return first;
}

it('gives small backups to the same process, and ends it after the last', async () => {
  stopTime();
  const spare = await spareOfTwo();
  expect(await backUp()).toBe(spare);
  await untilGone(spare);
  expect(await started()).toHaveLength(1);
});

it('gives each process one backup at a time', async () => {
  stopTime();
  work.expectBackups?.(6);
  const three = async () => new Set(await Promise.all([backUp(), backUp(), backUp()]));
  const first = await three();
  expect(first.size).toBe(3);
  expect(await three()).toEqual(first);
  work.expectBackups?.(0);
});

it('starts the next process during the last backup of an old one', async () => {
  stopTime();
  work.expectBackups?.(20);
  const old = await backUp();
  for (let count = 0; count < 7; count++) {
    vi.advanceTimersByTime(9000);
    expect(await backUp()).toBe(old);
  }
  await expect.poll(started, patiently).toHaveLength(2);
  expect(await backUp()).not.toBe(old);
  expect(await started()).toHaveLength(2);
  work.expectBackups?.(0);
  await untilGone(old);
});

it.each<[string, () => Promise<unknown>]>([
  ['has failed', () => backUp('bad').catch(() => undefined)],
  ['was cancelled too late', () => backUp('web', { signal: AbortSignal.abort() })],
  ['took long', () => Promise.all([backUp(), Promise.resolve(vi.advanceTimersByTime(10_000))])],
  ['was made by an earlier release', () => backUp('old')],
])('takes a new process after a backup that %s', async (_what, make) => {
  stopTime();
  work.expectBackups?.(2);
  await make();
  work.expectBackups?.(1);
  const [first = 0] = await started();
  expect(await backUp()).not.toBe(first);
  await untilGone(first);
});

it.each<[string, (spare: number) => unknown]>([
  ['no backup waits any more', () => work.expectBackups?.(0)],
  ['it has waited for long', () => vi.advanceTimersByTime(10_000)],
  ['the program was updated', install],
  ['it was killed', (spare) => process.kill(spare, 'SIGKILL') && untilGone(spare)],
])('gives a process that waits up if %s', async (_what, happen) => {
  stopTime();
  const spare = await spareOfTwo();
  await happen(spare);
  expect(await backUp()).not.toBe(spare);
  await untilGone(spare);
});
