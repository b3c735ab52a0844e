import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { keepPage } from '../../store/logbook/copies.ts';
import { daysOf, readPages, writePage } from '../../store/logbook/pages.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { LogbookWriter } from './logbookWriter.ts';

const vm = { uuid: 'u', name: 'web' };
const subject = { kind: 'back-up', vm, repository: 'Main' };
const job = { name: 'Nightly', repository: 'Main', vms: { kind: 'all', except: [] } };
const settings = { jobs: [{ ...job, schedule: { days: [1, 2, 3, 4, 5], times: ['23:00'] } }] };
/* 7 December 2026 is a Monday. */
const at = (date, hour) => new Date(2026, 11, date, hour).getTime();
const pointAt = (time, more = {}) => ({
  name: `${new Date(time).toISOString().slice(0, 19).replaceAll(':', '-')}Z`,
  at: time,
  ...more,
});

let fake;
let other;
let writer;
beforeEach(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-logbook-'));
  [fake, other] = ['n1', 'n2'].map((name) => new FakeHost(join(folder, name)));
  writer = new LogbookWriter(fake.host, () => settings);
  return () => rm(folder, { recursive: true, maxRetries: 5 });
});

const linesOn = async ({ host }) =>
  (await readPages(host, { from: '2026-01-01', to: '2028-01-01' })).pages.flatMap(({ day, lines }) =>
    lines.map((line) => ({ day: day.slice(5), ...line })),
  );
async function observe(now, row, { isUnderWay = false, repositories = [] } = {}) {
  fake.now = now;
  writer.observe(
    { vms: [{ ...vm, job: 'Nightly', repository: 'Main', ...row }], repositories },
    () => isUnderWay,
  );
  await writer.write();
}

it('counts a backup that is made after midnight for the night in which it was due, with its failures', async () => {
  const fail = (kind) =>
    writer.watch(subject, () => Promise.reject(new MinimeError({ kind, message: kind })));
  fake.now = at(7, 23);
  for (const kind of ['storage', 'busy', 'cancelled'])
    await expect(fail(kind)(new AbortController().signal)).rejects.toThrow(kind);
  const last = pointAt(at(8, 2), { leftOut: [{ target: 'vdb', kind: 'unreadable' }, { kind: 'excluded' }] });
  await observe(at(8, 3), { last });
  expect(await linesOn(fake)).toEqual([
    {
      ...{ day: '12-07', kind: 'back-up', ...vm, repository: 'Main', weekdays: [1, 2, 3, 4, 5] },
      ...{ failed: 1, error: 'storage', points: { [last.name]: { lacks: 'vdb' } } },
    },
  ]);
});

it('notes a night whose backup cannot even begin, but not one whose backup is still running', async () => {
  const due = { dueSince: at(7, 23), last: pointAt(at(1, 23)), error: { message: 'It is not mounted.' } };
  await observe(at(8, 0), due, { isUnderWay: true });
  expect(await linesOn(fake)).toEqual([]);
  await observe(at(8, 1), due);
  await observe(at(9, 1), due);
  expect((await linesOn(fake)).map(({ day, error }) => `${day} ${error}`)).toEqual([
    '12-07 It is not mounted.',
    '12-08 It is not mounted.',
  ]);
});

it('owes no night to a VM that has just been created, until its first backup cannot be made', async () => {
  await observe(at(8, 18), { dueSince: at(7, 23) });
  expect(await linesOn(fake)).toEqual([]);
  await observe(at(9, 1), { dueSince: at(8, 23), error: { message: 'It is not mounted.' } });
  expect(await linesOn(fake)).toMatchObject([{ day: '12-08', error: 'It is not mounted.' }]);
});

it('notes the days on which a copy is late, since none can fail while its vault is away', async () => {
  const row = { repository: 'Vault', from: 'Main', dueSince: at(7, 23) };
  await observe(at(8, 14), { ...row, late: false });
  await observe(at(9, 14), { ...row, late: true });
  expect(await linesOn(fake)).toMatchObject([{ day: '12-09', kind: 'copy', isLate: true }]);
});

it('calls a copy locked only while no host can get around its lock', async () => {
  const last = pointAt(at(7, 23), { seal: { until: at(30, 0), isLocked: true } });
  const row = { last, repository: 'Vault', from: 'Main' };
  await observe(at(8, 12), row);
  expect(await linesOn(fake)).toMatchObject([
    { day: '12-07', points: { [last.name]: { lockedUntil: at(30, 0) } } },
  ]);
  await observe(at(8, 13), row, { repositories: [{ name: 'Vault', vault: { isBypassed: true } }] });
  expect((await linesOn(fake))[0].points).toEqual({ [last.name]: {} });
});

it('keeps what it cannot write until it can, and goes on in the page of the previous agent', async () => {
  fake.now = at(8, 14);
  const check = { ...subject, kind: 'verify' };
  const blocked = join(fake.host.paths.state, 'logbook');
  await mkdir(fake.host.paths.state, { recursive: true });
  await writeFile(blocked, 'no folder');
  writer.count(check, 'passed');
  await writer.write();
  await rm(blocked);
  await writer.write();
  const next = new LogbookWriter(fake.host, () => settings);
  next.count(check, 'passed');
  await next.write();
  expect(await linesOn(fake)).toMatchObject([{ day: '12-08', kind: 'verify', passed: 2 }]);
});

it('sends its pages to another host, also those that this has missed while it was off', async () => {
  fake.config = { ...fake.config, dispatch: { port: 1, hosts: { n1: ['a'], n2: ['b'] } } };
  fake.host.clock.elapsed = () => fake.now;
  let calls = 0;
  let isOff = true;
  const call = async (_host, _name, sent) => {
    calls++;
    if (isOff) throw new MinimeError({ kind: 'unreachable', message: 'It is off.' });
    return await keepPage(other.host, 'n1', sent);
  };
  fake.host.peers = { ...fake.host.peers, call };
  for (let date = 1; date <= 12; date++) await observe(at(date, 23), { last: pointAt(at(date, 23)) });
  await writer.save(false);
  await expect.poll(() => calls).toBe(1);
  isOff = false;
  const copied = async () => {
    fake.now += 600_000;
    await writer.save(false);
    return (await linesOn(other)).length;
  };
  await expect.poll(copied).toBe(12);
  expect(await linesOn(other)).toEqual(await linesOn(fake));
});

it('stores only the own book of a sender, never an older version, and 400 days at most', async () => {
  const page = (day, revision = 1) => ({ book: 'n1.a', day, revision, lines: [] });
  await expect(keepPage(other.host, 'n3', { book: 'n1.a' })).rejects.toThrow('only its own logbook');
  for (const revision of [2, 1])
    await keepPage(other.host, 'n1', { book: 'n1.a', page: page('2028-01-01', revision) });
  const folder = join(other.host.paths.state, 'logbook/n1.a');
  const dayOf = (index) => new Date(Date.UTC(2026, 0, 1 + index)).toISOString().slice(0, 10);
  await Promise.all(
    Array.from({ length: 400 }, (_, index) => writeFile(join(folder, `${dayOf(index)}.json`), '')),
  );
  await writePage(other.host, page(dayOf(400)));
  expect((await daysOf(other.host, 'n1.a'))[0]).toBe(dayOf(2));
  const { pages } = await readPages(other.host, { from: '2026-01-01', to: '2028-01-01' });
  expect(pages).toEqual([page(dayOf(400)), page('2028-01-01', 2)]);
});
