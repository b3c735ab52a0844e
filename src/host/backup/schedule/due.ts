import type { BackupJob, BackupSettings, Schedule } from '../../../contract/backups/backup.ts';
import { isVaultJob } from '../../../contract/backups/backup.ts';
import type { PointSummary, VmBackup } from '../../../contract/backups/backupStatus.ts';
import { isChosen } from '../../../contract/backups/chosenVms.ts';
import type { ErrorInfo } from '../../../contract/errors.ts';
import { minuteMs } from '../../../util/units.ts';
import { isPlausible } from '../../util/isPlausible.ts';
import { lastDue, mayBegin, nextDue } from './schedule.ts';

export interface BackedUpVm {
  uuid: string;
  name: string;
}

/** What this host knows about the backups of one VM in one repository. */
export interface Known {
  last?: PointSummary | undefined;
  points: number;
  /** Bytes that the last backup has read, if this host made it. */
  read?: number | undefined;
  /** Failed backups since the last good one, the time of the last failure, and its reason. */
  failures: number;
  failedAt?: number | undefined;
  /** When the first of these failures was, including backups that only gave way to other work. */
  failingSince?: number | undefined;
  error?: ErrorInfo | undefined;
  /**
   * When a point was last verified, or when the first one was seen. 0: verify soon. `damage` is what the
   * verification found.
   */
  verifiedAt?: number | undefined;
  /** When this host last copied a point here. */
  copiedAt?: number | undefined;
  damage?: string | undefined;
  /** Why the last tested restore point did not boot. */
  bootFailure?: string | undefined;
  /** See `VmBackup`. */
  held?: string[] | undefined;
  unfinished?: number | undefined;
  /** When that copy first paused. */
  begunAt?: number | undefined;
  /** Until when a vault was up to date, if `last` does not tell: there was no newer backup, or another USB disk has it. */
  upToDateAt?: number | undefined;
}

export interface Due {
  job: BackupJob;
  vm: BackedUpVm;
}

/** A backup may be this late: it may have to wait for those of other VMs, or for a host that was off. */
const graceMs = 6 * 60 * minuteMs;
/** A first copy to a vault is late after this. */
const firstCopyingMs = 14 * 24 * 60 * minuteMs;
const verifyEveryMs = 7 * 24 * 60 * minuteMs;
/** Delay before a failed backup is retried. Grows with each failure. */
const retryMs = (failures: number): number => Math.min(10 * 3 ** (failures - 1), 180) * minuteMs;

interface Situation {
  settings: BackupSettings;
  vms: readonly BackedUpVm[];
  known: (repository: string, uuid: string) => Known;
  now: number;
}

/**
 * The status of each VM in each job. A backup is due if the last restore point is older than the last
 * scheduled time, so a missed backup is caught up, and a new VM gets its first one at once. The same applies
 * to copies, once there is a newer point to copy.
 */
export function backupStatuses({ settings, vms, known, now }: Situation): VmBackup[] {
  return settings.jobs.flatMap((job) => {
    const due = lastDue(job.schedule, now);
    const { name: jobName, repository, from } = job;
    return vms
      .filter((vm) => isChosen(job.vms, vm))
      .map(({ uuid, name }) => {
        const {
          failedAt: _,
          verifiedAt: __,
          copiedAt,
          failingSince = now,
          upToDateAt,
          begunAt = now,
          ...told
        } = known(repository, uuid);
        const { last } = told;
        const isNewer = from === undefined || isBefore(last, known(from, uuid).last, now);
        const madeAt = from === undefined || last === undefined ? last?.at : (copiedAt ?? last.at);
        const isOld = madeAt === undefined || madeAt < due || !isPlausible(madeAt, now);
        return {
          uuid,
          name,
          job: jobName,
          repository,
          ...(from === undefined ? {} : { from }),
          ...told,
          held: job.prunesOthers === true ? undefined : told.held,
          ...((isNewer && isOld) || told.unfinished !== undefined
            ? { dueSince: due }
            : { next: nextDue(job.schedule, now) }),
          interval: nextDue(job.schedule, now) - due,
          late:
            (last === undefined && now - begunAt > firstCopyingMs) ||
            (isNewer && (upToDateAt ?? last?.at ?? failingSince) < lateBefore(job.schedule, now)),
        };
      });
  });
}

/** True if `other` is newer, or the only one. */
const isBefore = (point: PointSummary | undefined, other: PointSummary | undefined, now: number): boolean =>
  other !== undefined &&
  (point === undefined || point.at < other.at || (point.at > other.at && !isPlausible(point.at, now)));

/**
 * A VM is late if its last point is older than this: the scheduled time before the last one, as of six hours
 * ago.
 */
const lateBefore = (schedule: Schedule, now: number): number =>
  lastDue(schedule, lastDue(schedule, now - graceMs) - 1);

/**
 * The VM whose restore points have gone unverified for longest, of those that can be verified. Undefined if
 * that is less than a week.
 */
export function verificationDue(
  { settings, vms, known, now }: Situation,
  isPossible: (due: Due) => boolean,
): Due | undefined {
  const verifiedAt = ({ job, vm }: Due): number => known(job.repository, vm.uuid).verifiedAt ?? now;
  const isOld = (at: number): boolean => now - at >= verifyEveryMs || !isPlausible(at, now);
  const [oldest] = settings.jobs
    .filter(({ verify }) => verify !== 'no')
    .flatMap((job) => vms.filter((vm) => isChosen(job.vms, vm)).map((vm) => ({ job, vm })))
    .filter((due) => isOld(verifiedAt(due)) && isPossible(due))
    .sort((one, other) => verifiedAt(one) - verifiedAt(other));
  return oldest;
}

/** What to back up now. The VM with the oldest last point comes first. */
export function dueNow(situation: Situation): Due[] {
  const { settings, known, now } = situation;
  return backupStatuses(situation)
    .filter(({ dueSince }) => dueSince !== undefined)
    .filter(({ repository, uuid }) => {
      const { failures, failedAt = 0 } = known(repository, uuid);
      // A failure in the future was before the clock was set back.
      return failures === 0 || now < failedAt || now >= failedAt + retryMs(failures);
    })
    .sort((one, other) => (one.last?.at ?? 0) - (other.last?.at ?? 0))
    .flatMap(({ uuid, name, job: jobName, last, dueSince = now }) => {
      const job = settings.jobs.find((each) => each.name === jobName);
      // A VM without a restore point does not wait for the time window, unless it would fill the line for days.
      const isOpen =
        job !== undefined &&
        ((last === undefined && !isVaultJob(settings, job)) || mayBegin(job.schedule, dueSince, now));
      return isOpen ? [{ job, vm: { uuid, name } }] : [];
    });
}

export const taskOf = ({
  job,
  vm,
}: Due): { kind: 'back-up' | 'copy'; vm: BackedUpVm; repository: string } => ({
  kind: job.from === undefined ? 'back-up' : 'copy',
  vm,
  repository: job.repository,
});

type TaskOfVm = ReturnType<typeof taskOf>;
export const isSameTask = (one: TaskOfVm, other: TaskOfVm): boolean =>
  one.kind === other.kind && one.vm.uuid === other.vm.uuid && one.repository === other.repository;
