import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { MiB } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { limiterOf } from './limiter.ts';

let host: Host;
let reads: { by: string; mib: number }[];
const sleep = (ms: number): Promise<void> => new Promise((resolve) => void setTimeout(resolve, ms));

beforeEach(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-limit-'));
  vi.useFakeTimers({ toFake: ['setTimeout', 'Date'] });
  // Timers fire late, as real ones do.
  const clock = { now: () => Date.now(), elapsed: () => Date.now(), sleep: (ms: number) => sleep(ms + 2) };
  host = { ...new FakeHost(folder).host, clock };
  reads = [];
  return async () => {
    vi.useRealTimers();
    await rm(folder, { recursive: true });
  };
});

/** Six reads at a time, until it is aborted. Limiters share nothing but their file, like processes. */
function reader(
  by: string,
  limit: number,
  { bytes, pauseMs, work = 'backup' }: { bytes?: number; pauseMs?: number; work?: 'backup' | 'copy' } = {},
): AbortController {
  const limiter = limiterOf(host, work, limit);
  const stop = new AbortController();
  const read = async (length = limiter.step): Promise<never> => {
    for (;;) {
      await limiter.take(length, stop.signal);
      reads.push({ by, mib: length / MiB });
      if (pauseMs !== undefined) await sleep(pauseMs);
    }
  };
  for (let count = 0; count < 6; count++) read(bytes).catch(() => undefined);
  return stop;
}

const mibOf = (name?: string): number =>
  reads.filter(({ by }) => by === (name ?? by)).reduce((sum, { mib }) => sum + mib, 0);

/** MiB that all read in the next milliseconds. */
async function during(ms: number): Promise<number> {
  reads = [];
  await vi.advanceTimersByTimeAsync(ms);
  return mibOf();
}

it('divides one limit evenly in each tenth of a second, whatever the size of the reads', async () => {
  reader('db', 100);
  reader('web', 100, { bytes: 65_536 });
  reader('wiki', 100, { bytes: MiB });
  for (let tenth = 0; tenth < 10; tenth++) expect(await during(100)).toBeLessThanOrEqual(12);
  expect(await during(1000)).toBeCloseTo(100, -1);
  for (const name of ['db', 'web', 'wiki']) expect(mibOf(name)).toBeCloseTo(33, -1);
});

it('gives the others what a slow or dead backup does not use', async () => {
  reader('db', 100);
  reader('slow', 100, { bytes: MiB, pauseMs: 1000 });
  const dying = reader('web', 100);
  await during(500);
  dying.abort();
  expect(await during(1000)).toBeCloseTo(100, -1);
  expect(mibOf('db')).toBeGreaterThan(88);
});

it('keeps each backup within its own limit, and all within the highest of those that still read', async () => {
  reader('web', 20);
  reader('wiki', 20);
  const fast = reader('db', 100);
  await during(200);
  expect(await during(1000)).toBeCloseTo(100, -1);
  expect(mibOf('web')).toBeLessThan(21);
  expect(mibOf('web')).toBeGreaterThan(10);
  fast.abort();
  await during(600);
  expect(await during(1000)).toBeCloseTo(20, 0);
});

it.each([
  ['a stall', 60_000],
  ['the clock was set back', -3_600_000],
])('neither bursts nor waits after %s', async (_what, ms) => {
  reader('db', 100);
  reader('web', 100);
  await during(500);
  vi.setSystemTime(Date.now() + ms);
  expect(await during(100)).toBeLessThanOrEqual(14);
  expect(await during(1000)).toBeCloseTo(100, -1);
});

it('counts copies apart', async () => {
  reader('db', 100);
  reader('web', 100, { work: 'copy' });
  expect(await during(1000)).toBeCloseTo(200, -1);
});

it.each([
  ['is damaged', (path: string) => writeFile(path, Buffer.alloc(24, 0xff))],
  ['cannot be written', (path: string) => mkdir(path)],
])('keeps its limit if the shared file %s', async (_what, spoil) => {
  await mkdir(join(host.paths.run, 'read-limits'), { recursive: true });
  await spoil(join(host.paths.run, 'read-limits', 'backup'));
  reader('db', 100);
  expect(await during(1000)).toBeCloseTo(100, -1);
});
