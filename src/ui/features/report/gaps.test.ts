import { expect, it } from 'vitest';
import { daysIn, rangeOfMonth } from '../../../health/logbook/days.ts';
import { reportOf } from '../../../health/logbook/month.ts';
import { gapsOf } from './gaps.ts';

const month = '2026-12';
const at = (date) => new Date(2026, 11, date, 12).getTime();
const web = { uuid: 'u', name: 'web' };
const of = { ...web, repository: 'Main' };
const counts = { total: 2, running: 2, down: 0, refused: 0 };
const failover = { id: 'f', kind: 'failover', failed: ['n1'], begun: at(9), state: 'ended', counts };

/** A month that lacks nothing. */
const perfect = () => ({
  logbook: {
    pages: daysIn(rangeOfMonth(month)).map((day) => ({
      day,
      lines: [
        { ...of, kind: 'back-up', weekdays: [1, 2, 3, 4, 5, 6, 7], points: { [day]: {} } },
        { ...of, kind: 'copy', repository: 'Vault', points: { [day]: { lockedUntil: at(60) } } },
        ...['verify', 'test-boot'].map((kind) => ({ ...of, kind, passed: 1 })),
      ],
    })),
    first: '2026-03-01',
    today: '2027-01-05',
    silent: [],
  },
  backups: { rows: [of], tasks: [] },
  vms: [web],
  failovers: [{ ...failover, drill: true }],
  events: [
    { kind: 'drill', at: at(9) },
    { kind: 'update', at: at(12), severity: 'info', text: 'All hosts are updated.' },
  ],
});

function gapsAfter(change) {
  const sources = perfect();
  const lines = (kind) =>
    sources.logbook.pages.flatMap((page) => page.lines.filter((line) => line.kind === kind));
  change(sources, lines);
  return gapsOf(month, reportOf(month, sources), sources.logbook, true).map(({ text }) => text);
}

it('finds nothing missing in a whole month, and counts a point once that two hosts have noted', () => {
  expect(gapsAfter(() => undefined)).toEqual([]);
  const sources = perfect();
  sources.logbook.pages.push(sources.logbook.pages[3]);
  expect(reportOf(month, sources).vms).toMatchObject([{ points: 31, copies: { copied: 31, locked: 31 } }]);
});

it.each([
  [
    'web got no restore point in the repository "Main" in 3 nights: 3 Dec to 4 Dec, 31 Dec.',
    ({ logbook }) => [30, 3, 2].map((index) => logbook.pages.splice(index, 1)),
  ],
  [
    'in 1 night: 2 Dec. The last error: It is full.',
    (_, lines) => Object.assign(lines('back-up')[1], { points: {}, failed: 3, error: 'It is full.' }),
  ],
  ['of web lack vdb on 1 Dec.', (_, lines) => (lines('back-up')[0].points = { a: { lacks: 'vdb' } })],
  ['No restore point is recorded for db.', ({ vms }) => vms.push({ uuid: 'd', name: 'db' })],
  [
    'A verification of web failed on 5 Dec 2026: A block differs.',
    (_, lines) => Object.assign(lines('verify')[4], { failed: 1, error: 'A block differs.' }),
  ],
  ['No verification has passed for web.', (_, lines) => lines('verify').map((line) => (line.passed = 0))],
  [
    'No test boot has passed for web.',
    (_, lines) => lines('test-boot').map((line) => Object.assign(line, { passed: 0, unclear: 1 })),
  ],
  ['No locked copy was made of web.', (_, lines) => lines('copy').map((line) => (line.points = { a: {} }))],
  [
    'on 9 Dec 2026: not all VMs were restarted',
    ({ failovers }) => failovers.push({ ...failover, counts: { ...counts, running: 1, down: 1 } }),
  ],
  ['1 fire drill began, but led to no failover.', ({ failovers }) => failovers.pop()],
  [
    'The copies of web were overdue on 2 days, last on 31 Dec 2026.',
    (_, lines) =>
      lines('copy')
        .slice(-2)
        .map((line) => Object.assign(line, { points: {}, isLate: true })),
  ],
  ['No fire drill was held.', ({ failovers, events }) => [failovers.pop(), events.shift()]],
  ['No host was updated through Minime.', ({ events }) => (events[1].at = at(32))],
  [
    'It has stopped.',
    ({ events }) => Object.assign(events[1], { severity: 'error', text: 'It has stopped.' }),
  ],
  ['The logbook of n2 could not be read', ({ logbook }) => logbook.silent.push('n2')],
  ['The records of backups begin on 2 Dec 2026.', ({ logbook }) => (logbook.first = '2026-12-02')],
  ['The month is not over', ({ logbook }) => (logbook.today = '2026-12-31')],
  [
    'no longer have their whole history from before 9 Dec 2026',
    ({ events }) => events.push(...Array.from({ length: 300 }, () => ({ kind: 'vm-power', at: at(20) }))),
  ],
])('says: %s', (sentence, change) => expect(gapsAfter(change)).toEqual([expect.stringContaining(sentence)]));

it('keeps a VM that was deleted since, under the name that it had', () => {
  const sources = { ...perfect(), vms: [], backups: { rows: [], tasks: [] } };
  expect(reportOf(month, sources).vms).toMatchObject([{ name: 'web', points: 31 }]);
});
