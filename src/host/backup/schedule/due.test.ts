import { describe, expect, it } from 'vitest';
import type { BackupJob, BackupSettings } from '../../../contract/backups/backup.ts';
import { isChosen } from '../../../contract/backups/chosenVms.ts';
import { backupStatuses, dueNow, type Known, verificationDue } from './due.ts';
import { lastDue, nextDue } from './schedule.ts';

const at = (day: number, time: string): number => new Date(`2026-12-${day}T${time}:00`).getTime();
const nightly = { days: [1, 2, 3, 4, 5, 6, 7], times: ['02:00'] };
const retention = { last: 1, days: 7, weeks: 0, months: 0, years: 0 };
const job: BackupJob = {
  ...{ name: 'Nightly', repository: 'Main', schedule: nightly, retention, limit: 100, verify: 'blocks' },
  vms: { kind: 'all', except: [] },
};
const settings: BackupSettings = { repositories: [{ name: 'Main', folder: '/srv/backup' }], jobs: [job] };
const web = { uuid: 'w', name: 'web-1' };
const db = { uuid: 'd', name: 'db' };
const point = (time: number) => ({ name: 'x', at: time, consistency: 'crash' as const, stored: 1 });
const none: Known = { points: 0, failures: 0 };

describe('a schedule', () => {
  it('has a last and a next time, even across the end of a week', () => {
    // 20 December 2026 is a Sunday.
    expect(lastDue(nightly, at(20, '01:59'))).toBe(at(19, '02:00'));
    expect(lastDue(nightly, at(20, '02:00'))).toBe(at(20, '02:00'));
    expect(nextDue(nightly, at(20, '02:00'))).toBe(at(21, '02:00'));
    const sundays = { days: [7], times: ['23:00', '12:30'] };
    expect(lastDue(sundays, at(20, '12:00'))).toBe(at(13, '23:00'));
    expect(nextDue(sundays, at(20, '12:30'))).toBe(at(20, '23:00'));
    expect(nextDue(sundays, at(20, '23:00'))).toBe(at(27, '12:30'));
  });
});

describe('a job', () => {
  it('selects VMs by name, by list, or all but some', () => {
    expect(isChosen({ kind: 'all', except: ['d'] }, web)).toBe(true);
    expect(isChosen({ kind: 'all', except: ['d'] }, db)).toBe(false);
    expect(isChosen({ kind: 'only', vms: ['d'] }, db)).toBe(true);
    for (const pattern of ['web-*', '*', '*-1', 'W*b*1', 'web-1'])
      expect([pattern, isChosen({ kind: 'named', pattern }, web)]).toEqual([pattern, true]);
    for (const pattern of ['web', 'eb-*', 'web-1*1', 'b*'])
      expect([pattern, isChosen({ kind: 'named', pattern }, web)]).toEqual([pattern, false]);
  });
});

describe('a copy', () => {
  const copies: BackupSettings = {
    repositories: [...settings.repositories, { name: 'Offsite', folder: '/mnt/offsite' }],
    jobs: [
      {
        ...{ ...job, name: 'Copies', repository: 'Offsite', from: 'Main' },
        schedule: { days: [1, 2, 3, 4, 5, 6, 7], times: ['05:00'] },
      },
    ],
  };
  const of = (made: Known, copied: Known, now: number) =>
    dueNow({
      ...{ settings: copies, vms: [web], now },
      known: (repository: string) => (repository === 'Main' ? made : copied),
    });
  const made = { ...none, last: point(at(20, '02:03')) };

  it('is due at its scheduled time if there is a newer restore point, and not before', () => {
    expect(of(none, none, at(20, '06:00'))).toEqual([]);
    expect(of(made, none, at(20, '02:10'))).toHaveLength(1);
    const before = { ...none, last: point(at(19, '02:03')), copiedAt: at(19, '05:10') };
    expect(of(made, before, at(20, '04:59'))).toEqual([]);
    expect(of(made, before, at(20, '05:00'))).toHaveLength(1);
    const done = { ...none, last: made.last, copiedAt: at(20, '05:10') };
    expect(of(made, done, at(21, '05:00'))).toEqual([]);
    expect(of({ ...none, last: point(at(21, '02:03')) }, done, at(21, '05:00'))).toHaveLength(1);
  });

  it('is not delayed by a copy from before the clock was set back', () => {
    const copied = { ...none, last: point(at(25, '02:03')), copiedAt: at(25, '05:10') };
    expect(of(made, copied, at(20, '06:00'))).toHaveLength(1);
    expect(of(copied, copied, at(20, '06:00'))).toEqual([]);
  });
});

describe('a backup', () => {
  const of = (known: Known, now: number) => ({ settings, vms: [web], known: () => known, now });

  it('is due once for each scheduled time, even if that time was missed', () => {
    const now = at(20, '14:00');
    expect(dueNow(of(none, now))).toHaveLength(1);
    expect(dueNow(of({ ...none, last: point(at(20, '02:03')) }, now))).toEqual([]);
    expect(dueNow(of({ ...none, last: point(at(19, '02:03')) }, now))).toHaveLength(1);
    expect(backupStatuses(of({ ...none, last: point(at(20, '02:03')) }, now))[0]?.next).toBe(at(21, '02:00'));
  });

  it('is not delayed by a restore point from before the clock was set back', () => {
    const known = { ...none, last: point(at(25, '02:00')) };
    expect(dueNow(of(known, at(20, '14:00')))).toHaveLength(1);
  });

  it('does not start after the end of the time window, unless it is the first one', () => {
    const schedule = { ...nightly, until: '06:00' };
    const jobs = [{ ...job, schedule }];
    const at0 = (known: Known, now: number) =>
      dueNow({ settings: { ...settings, jobs }, vms: [web], known: () => known, now });
    const old = { ...none, last: point(at(19, '02:03')) };
    expect(at0(old, at(20, '05:59'))).toHaveLength(1);
    expect(at0(old, at(20, '06:00'))).toEqual([]);
    expect(at0(old, at(21, '02:00'))).toHaveLength(1);
    expect(at0(none, at(20, '12:00'))).toHaveLength(1);
  });

  it('is retried after a failure, with growing delays', () => {
    const failed = (failures: number) =>
      of({ ...none, failures, failedAt: at(20, '02:00') }, at(20, '02:29'));
    expect(dueNow(failed(1))).toHaveLength(1);
    expect(dueNow(failed(2))).toEqual([]);
  });

  it('is retried at once if the clock was set back after the failure', () => {
    const known = { ...none, failures: 1, failedAt: at(25, '02:00') };
    expect(dueNow(of(known, at(20, '14:00')))).toHaveLength(1);
  });

  it('is verified once a week, even if the clock was set back since', () => {
    const isDue = (verifiedAt: number): boolean =>
      verificationDue(of({ ...none, verifiedAt }, at(20, '14:00')), () => true) !== undefined;
    expect([isDue(at(13, '13:59')), isDue(at(13, '14:01'))]).toEqual([true, false]);
    expect(isDue(at(25, '02:00'))).toBe(true);
  });

  it('comes first if the last restore point of its VM is the oldest', () => {
    const known = (_: string, uuid: string): Known =>
      uuid === 'w' ? { ...none, last: point(at(18, '02:00')) } : none;
    const due = dueNow({ settings, vms: [web, db], known, now: at(20, '14:00') });
    expect(due.map(({ vm }) => vm.name)).toEqual(['db', 'web-1']);
  });
});
