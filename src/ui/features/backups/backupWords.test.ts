import { describe, expect, it } from 'vitest';
import { backupWord, retentionWord, scheduleWord, worstFirst } from './backupWords.ts';
import { formOf, newJob, readJob, timesOf } from './jobs/jobForm.ts';

const now = new Date('2026-12-20T14:00:00').getTime();
const last = {
  ...{ name: '2026-12-20T01-14-00Z', at: new Date('2026-12-20T02:14:00').getTime() },
  ...{ consistency: 'clean' as const, stored: 1 },
};

describe('backup texts', () => {
  it('show when a VM was last backed up, and what is wrong', () => {
    const good = { last, failures: 0, late: false };
    expect(backupWord(good, undefined, now)).toEqual({ tone: 'ok', word: 'Last backup 02:14' });
    expect(backupWord({ ...good, failures: 1 }, undefined, now).tone).toBe('warning');
    expect(backupWord({ ...good, late: true }, undefined, now).tone).toBe('error');
    expect(backupWord({ failures: 0, late: false }, undefined, now).word).toBe('First backup is due');
  });

  it('do not show that a VM is being backed up while its backup waits for others', () => {
    const good = { last, failures: 0, late: false };
    const task = {
      ...{ id: 'task', kind: 'back-up' as const, vm: { uuid: 'web', name: 'web' }, repository: 'Main' },
      ...{ state: 'running' as const, askedAt: now, startedAt: now },
    };
    expect(backupWord(good, task, now).word).toBe('Being backed up');
    const waiting = { ...task, waitsFor: '4 others come first.' };
    expect(backupWord(good, waiting, now)).toEqual({ tone: 'ok', word: 'Last backup 02:14' });
  });

  it('show damage rather than when a VM was last backed up, and put such VMs first', () => {
    const good = { last, failures: 0, late: false };
    const damaged = { ...good, damage: 'The disk vda is damaged.' };
    expect(backupWord(damaged, undefined, now)).toEqual({
      tone: 'error',
      word: 'Last backup 02:14, damaged',
    });
    const failed = { ...good, failures: 1 };
    expect(worstFirst([good, failed, { ...good }, damaged])).toEqual([damaged, failed, good, good]);
  });

  it('summarise a schedule and its retention', () => {
    expect(scheduleWord({ days: [1, 2, 3, 4, 5, 6, 7], times: ['02:00'] })).toBe('every day at 02:00');
    expect(scheduleWord({ days: [6, 7], times: ['02:00', '14:00'] })).toBe('Sat, Sun at 02:00 and 14:00');
    expect(retentionWord({ last: 3, days: 7, weeks: 1, months: 0, years: 0 })).toBe(
      'the last 3 restore points, plus 7 daily and 1 weekly',
    );
    expect(retentionWord({ last: 0, days: 0, weeks: 0, months: 0, years: 0 })).toBe('the last restore point');
  });
});

describe('the job form', () => {
  it('spreads backups over the day, and recognises such a schedule', () => {
    expect(timesOf(4, '22:30')).toEqual(['22:30', '04:30', '10:30', '16:30']);
    const read = readJob({ ...newJob('Main'), perDay: 4, firstAt: '22:30' }, []);
    if (!('value' in read)) throw new Error(JSON.stringify(read));
    expect(formOf(read.value)).toMatchObject({ perDay: 4, firstAt: '22:30', choice: 'all' });
  });

  it('keeps times that the form cannot express', () => {
    const odd = { days: [1], times: ['02:00', '03:00'] };
    const read = readJob({ ...newJob('Main'), perDay: null, times: odd.times, days: odd.days }, []);
    if (!('value' in read)) throw new Error(JSON.stringify(read));
    expect(read.value.schedule).toEqual(odd);
    expect(formOf(read.value).perDay).toBeNull();
  });

  it('reports which field is wrong', () => {
    const form = newJob('Main');
    expect(readJob({ ...form, name: ' ' }, [])).toMatchObject({ problems: { name: 'Enter a name.' } });
    expect(readJob(form, ['All VMs'])).toMatchObject({ problems: { name: expect.any(String) } });
    expect(readJob({ ...form, firstAt: '25:00' }, [])).toMatchObject({
      problems: { firstAt: expect.any(String) },
    });
    expect(readJob({ ...form, until: '6' }, [])).toMatchObject({ problems: { until: expect.any(String) } });
    expect(readJob({ ...form, until: '6:00' }, [])).toMatchObject({
      value: { schedule: { until: '06:00' } },
    });
    expect(readJob({ ...form, days: [] }, [])).toMatchObject({ problems: { days: expect.any(String) } });
    expect(readJob({ ...form, choice: 'only' }, [])).toMatchObject({ problems: { vms: expect.any(String) } });
  });
});
