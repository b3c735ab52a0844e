import type { BackupWorkResult } from '../../../contract/backups/backupWork.ts';
import { leftOutText } from '../../../contract/backups/leftOut.ts';
import { lockText } from '../../../contract/backups/vault.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { inSentences } from '../../../contract/finding.ts';
import { formatBytes, size } from '../../../util/words.ts';

const points = (count: number): string => `${count} restore ${count === 1 ? 'point' : 'points'}`;

/** The result of a task as text; the functions below do the same for other tasks. */
export const backedUpText = ({
  point,
  read,
  deleted,
  notDeleted,
  warnings = [],
}: Omit<BackupWorkResult<'back-up'>, 'points'>): string =>
  [
    `${size(read)} read, ${size(point.stored)} stored.`,
    ...(point.leftOut ?? []).map(leftOutText),
    ...warnings,
    ...(deleted === 0 ? [] : [`${points(deleted)} deleted, as the job says.`]),
    ...(notDeleted === undefined ? [] : [`Old restore points could not be deleted: ${notDeleted}`]),
  ].join(' ');

export const copiedText = ({ made, ...result }: BackupWorkResult<'copy'>): string =>
  made ? backedUpText(result) : 'The latest restore point was there already.';

export function sentText(
  { point, made, sent, unfinished, deleted, notDeleted }: BackupWorkResult<'copy-to-vault'>,
  now: number,
): string {
  const lock = point?.seal === undefined ? '' : `; ${lockText(point.seal, now)}`;
  const done = made ? `Copied, ${formatBytes(sent)} sent${lock}.` : `It was there already${lock}.`;
  return [
    unfinished === undefined
      ? done
      : `${formatBytes(sent)} sent. Paused at ${Math.floor(100 * unfinished)} %, and continued in its turn.`,
    ...(deleted === 0 ? [] : [`${points(deleted)} deleted, whose date had passed.`]),
    ...(notDeleted === undefined ? [] : [notDeleted]),
  ].join(' ');
}

/** Throws `storage` if a restore point is damaged. */
export function verifiedText({ points: count, sampled, problems }: BackupWorkResult<'verify'>): string {
  const [first] = problems;
  if (first === undefined && sampled !== undefined)
    return `A sample of the objects of ${points(count)} is what was written.`;
  if (first === undefined) return `All blocks of ${points(count)} are what was backed up.`;
  throw new MinimeError({
    kind: 'storage',
    message: first.problem,
    ...(problems.length === 1 ? {} : { details: problems.map(({ problem }) => problem).join('\n') }),
    remedy: 'The other restore points can be used. The next backup reuses nothing that is damaged.',
  });
}

/** Throws `storage` if the VM got data that differs from the backup. */
export function finishedText(
  name: string,
  { points: verified, problems }: BackupWorkResult<'finish-restore'>,
): string {
  const [first] = problems;
  // If an earlier attempt has verified the restore points, its result still counts.
  if (first === undefined)
    return `${name} has all its data on its own disks${verified === 0 ? '' : ', and they are what was backed up'}.`;
  throw new MinimeError({
    kind: 'storage',
    message: `${name} runs with damaged data: ${first}`,
    ...(problems.length === 1 ? {} : { details: problems.join('\n') }),
    remedy: `Restore ${name} from another restore point.`,
  });
}

export const restoredText = ({ vm, started, replaced }: BackupWorkResult<'restore'>, host: string): string =>
  [
    `${vm.name} is restored on ${host}${started ? ' and runs' : ''}.`,
    ...(replaced.length === 0 ? [] : [`Its former disks are still there: ${replaced.join(', ')}.`]),
  ].join(' ');

export const imagesText = ({ vm, disks }: BackupWorkResult<'restore'>, host: string): string =>
  `The disks of ${vm.name} are restored on ${host} as ${disks.join(', ')}.`;

/** Throws `conflict` if the VM cannot start. */
export function importedText(
  { vm, findings, obstacles = [] }: BackupWorkResult<'import'>,
  host: string,
): string {
  const done = [`${vm.name} is imported on ${host}.`, ...findings.map(inSentences)].join(' ');
  if (obstacles.length === 0) return done;
  throw cannotStart(vm.name, obstacles, done, 'imported');
}

export const cannotStart = (
  name: string,
  obstacles: readonly string[],
  done: string,
  what = 'restored',
): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${name} is ${what}, but cannot start.`,
    cause: obstacles.join(' '),
    remedy: `Fix that, then start it. ${done}`,
  });

export const doesNotBoot = (name: string, text: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `${name} does not boot from this restore point. ${text}`,
    remedy:
      'Look at its screen, beside the restore point. Test an earlier one too: the VM itself may not boot any more.',
  });

export const noCopiedPoints = (name: string, repository: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `No job copies restore points of ${name} to ${repository} any more.`,
    remedy: 'Look at the jobs under Backups.',
  });

export const notDue = (name: string): MinimeError =>
  new MinimeError({
    kind: 'cancelled',
    message: `${name} is not due any more: its job was changed, there is a newer restore point, or the latest start has passed.`,
  });

export class HasMoved extends MinimeError {
  constructor(name: string) {
    super({
      kind: 'cancelled',
      message: `${name} has moved to another host, or its host cannot read its files.`,
      remedy: 'If it has moved, its new host makes its scheduled backups.',
    });
  }
}

/** That takes hours, in which the backups of other VMs must not wait. */
export class IsRestored extends MinimeError {
  constructor(name: string) {
    super({
      kind: 'busy',
      message: `${name} still runs from its restore point. It is backed up once its disks are copied.`,
    });
  }
}
