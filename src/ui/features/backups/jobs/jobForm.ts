import { type BackupJob, backupJobSchema, type ChosenVms } from '../../../../contract/backups/backup.ts';
import { isChosen } from '../../../../contract/backups/chosenVms.ts';
import { backupDefaults } from '../../../../contract/backups/defaults.ts';
import { texts } from '../texts/index.ts';
import { keepsNoDisk, type VmWithDisks, withSlots } from './leftOutDisks.ts';

const words = texts.jobProblems;

/** A job as entered in the form. */
export interface JobForm extends Omit<BackupJob, 'from' | 'vms' | 'schedule'> {
  /** Repository whose restore points are copied. Empty if the job backs up VMs. */
  from: string;
  choice: ChosenVms['kind'];
  except: string[];
  only: string[];
  pattern: string;
  /** Backups a day. Null if the form cannot express the schedule; its times are then kept. */
  perDay: number | null;
  firstAt: string;
  /** The times of day in the schedule. */
  times: string[];
  days: number[];
  /** No backup starts after this time of day. Empty for no limit. */
  until: string;
}

export const allDays = [1, 2, 3, 4, 5, 6, 7];
const minutesADay = 24 * 60;

export const newJob = (repository: string): JobForm => ({
  name: texts.job.nameOfFirst,
  repository,
  from: '',
  choice: 'all',
  except: [],
  only: [],
  pattern: '',
  perDay: 1,
  firstAt: '02:00',
  times: ['02:00'],
  days: allDays,
  until: '',
  retention: backupDefaults.retention,
  limit: backupDefaults.limit,
  verify: 'blocks',
});

export function formOf({ vms, schedule, from = '', ...job }: BackupJob): JobForm {
  const [firstAt = '02:00'] = schedule.times;
  const isRegular = timesOf(schedule.times.length, firstAt).join() === schedule.times.join();
  return {
    ...job,
    from,
    choice: vms.kind,
    except: vms.kind === 'all' ? vms.except : [],
    only: vms.kind === 'only' ? vms.vms : [],
    pattern: vms.kind === 'named' ? vms.pattern : '',
    perDay: isRegular ? schedule.times.length : null,
    firstAt,
    times: schedule.times,
    days: schedule.days,
    until: schedule.until ?? '',
  };
}

/** `perDay` times of day at equal intervals, starting with `firstAt`. */
export function timesOf(perDay: number, firstAt: string): string[] {
  const [hours = 0, minutes = 0] = firstAt.split(':').map(Number);
  const two = (number: number): string => String(number).padStart(2, '0');
  return Array.from({ length: perDay }, (_, index) => {
    const at = (hours * 60 + minutes + (index * minutesADay) / perDay) % minutesADay;
    return `${two(Math.floor(at / 60))}:${two(at % 60)}`;
  });
}

const isTime = (text: string): boolean => /^([01]?\d|2[0-3]):[0-5]\d$/.test(text.trim());

export type JobProblems = Partial<
  Record<'name' | 'repository' | 'vms' | 'firstAt' | 'days' | 'until' | 'exclude', string>
>;

/** The job described by the form, or what is wrong with which field. */
export function readJob(
  form: JobForm,
  taken: readonly string[],
  vms: readonly VmWithDisks[] = [],
): { value: BackupJob } | JobFault {
  const { repository, from, perDay, firstAt, times, days, until } = form;
  if (from === repository) return { problems: { repository: words.sameRepository } };
  if (perDay !== null && !isTime(firstAt)) return { problems: { firstAt: words.firstAt } };
  if (until.trim() !== '' && !isTime(until)) return { problems: { until: words.until } };
  const exclude = withSlots(form.exclude ?? [], vms);
  const bare = vms.find((vm) => isChosen(vmsOf(form), vm) && keepsNoDisk(vm, exclude));
  if (bare !== undefined && !from) return { problems: { exclude: words.noDiskLeft(bare.name) } };
  const schedule = {
    days,
    times: perDay === null ? times : timesOf(perDay, firstAt.trim()),
    ...(until.trim() === '' ? {} : { until: timesOf(1, until.trim())[0] }),
  };
  // The schema drops the fields that only the form has.
  const read = backupJobSchema.safeParse({
    ...form,
    from: from || undefined,
    vms: vmsOf(form),
    exclude: exclude.length === 0 ? undefined : exclude,
    schedule,
  });
  if (read.success) {
    return taken.includes(read.data.name) ? { problems: { name: words.nameTaken } } : { value: read.data };
  }
  const [issue] = read.error.issues;
  const field = issue?.path[0] === 'schedule' ? 'days' : issue?.path[0] === 'vms' ? 'vms' : 'name';
  return { problems: { [field]: issue?.message ?? words.invalid } };
}

interface JobFault {
  problems: JobProblems;
}

export function vmsOf({ choice, except, only, pattern }: JobForm): ChosenVms {
  switch (choice) {
    case 'all':
      return { kind: 'all', except };
    case 'only':
      return { kind: 'only', vms: only };
    case 'named':
      return { kind: 'named', pattern };
  }
}
