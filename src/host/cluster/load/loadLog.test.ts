import { appendFile, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { LoadLog, loadHistory } from './loadLog.ts';

const minute = 60_000;
const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
let folder = '';
let fake: FakeHost;
let busy = 0;
let total = 0;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-load-'));
  fake = new FakeHost(folder);
  fake.now = 100 * 60 * minute;
  [busy, total] = [0, 1000];
  fake.host.machine.cpu = async () => ({ busy, total, cores: 4 });
  fake.host.clock.sleep = () => Promise.resolve();
  fake.host.clock.elapsed = () => fake.now;
  fake.host.hypervisor.usage = async () => [{ uuid, cpuTimeNs: fake.now * 1e6, memoryUsed: 7 }];
});
afterEach(() => rm(folder, { recursive: true }));

async function pass(log: LoadLog, minutes: number, percent: number): Promise<void> {
  for (let index = 0; index < minutes; index++) {
    fake.now += minute;
    total += 1000;
    busy += 10 * percent;
    await log.note();
  }
}

it('keeps the last hour by the minute, and older values at a lower resolution', async () => {
  const log = new LoadLog(fake.host);
  await log.note();
  await pass(log, 120, 20);
  await pass(log, 60, 80);
  const hour = await loadHistory(fake.host, 'hour');
  expect(hour.length).toBeGreaterThan(58);
  expect(new Set(hour.slice(1).map(({ cpuPercent }) => cpuPercent))).toEqual(new Set([80]));
  const day = await loadHistory(fake.host, 'day');
  expect(day.map(({ cpuPercent }) => cpuPercent).slice(-7)).toEqual([20, 80, 80, 80, 80, 80, 80]);
  const month = await loadHistory(fake.host, 'month');
  expect(month.at(-1)?.cpuPercent).toBe(80);
  expect(month.map(({ at }) => at)).toEqual(month.map(({ at }) => at).toSorted((a, b) => a - b));
});

it('has the load of a VM for the time that it ran here', async () => {
  const log = new LoadLog(fake.host);
  await log.note();
  await pass(log, 2, 10);
  fake.host.hypervisor.usage = async () => [];
  await pass(log, 2, 10);
  const samples = await loadHistory(fake.host, 'hour', uuid);
  expect(samples).toHaveLength(3);
  expect(samples.at(-1)).toMatchObject({ cpuPercent: 100, memoryUsed: 7 });
});

it('continues after a line that was cut off, and does not grow for ever', async () => {
  const path = join(fake.host.paths.run, 'load', '1.jsonl');
  await new LoadLog(fake.host).note();
  await appendFile(path, '{"at":1,"ho\n');
  const log = new LoadLog(fake.host);
  await pass(log, 200, 10);
  expect((await readFile(path, 'utf8')).split('\n').length).toBeLessThan(80);
  expect((await loadHistory(fake.host, 'hour')).length).toBeGreaterThan(58);
});
