import { type ErrorInfo, MinimeError } from '../../contract/errors.ts';
import type { Copy, CopyEntry, CopyOrder, Generation } from '../../contract/vm/copies.ts';
import { headsOf, standingOf } from '../store/register/entry.ts';

/* This file has the sentences and errors that admins get about copies and orders. */

/** Formats a time for messages. It is in UTC, since hosts and admins may be in any zone. */
export const utcTime = (at: number): string =>
  `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

/** The cause of a generation that has gone back to the disks from before a failover. */
export const fromOldDisks = 'start from old disks';

export const generationText = ({ cause, at, copy }: Generation): string =>
  `The ${cause} of ${utcTime(at)} made the copy on ${copy.host} the VM.`;

export const chooseRemedy =
  'choose "Make it the VM" on the Overview (vmcl copies choose), which shows what that loses.';

/** The error for a copy that is outdated or disputed. `done` completes the message "web was not …". */
export function notCurrent(entry: CopyEntry, copy: Copy, done: string): MinimeError {
  const isDisputed = standingOf(entry, copy.id) === 'disputed';
  return new MinimeError({
    kind: 'conflict',
    message: `${entry.name} was not ${done} on ${copy.host}, because ${isDisputed ? 'two of its copies claim to be the VM' : 'this copy of it is outdated'}.`,
    // The heads are the current generation and its rivals.
    cause: headsOf(entry).map(generationText).join(' '),
    remedy: `To use this copy, ${chooseRemedy}`,
  });
}

export const hasOrder = (name: string, { cause, host }: Pick<CopyOrder, 'cause' | 'host'>): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `A ${cause} of ${name} is in progress on ${host}.`,
    remedy: 'Wait until it has ended, or cancel it.',
  });

export const orderLost = (name: string, { cause, host }: CopyOrder): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The ${cause} of ${name} was given up.`,
    cause: `The other hosts took ${host} for off meanwhile.`,
    remedy: `Check where ${name} runs, and begin again if it is still needed.`,
  });

/**
 * The error for a switch whose last write has failed. Its kind is `unreachable` whatever that of `why` is,
 * because it must never have a kind that says that nothing was done.
 */
export const switchInDoubt = (name: string, { cause }: CopyOrder, why: ErrorInfo): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: `The ${cause} of ${name} was interrupted in its last step, so the new copy may be the VM.`,
    cause: why.kind === 'conflict' ? (why.cause ?? why.message) : `${why.message} ${why.cause ?? ''}`.trim(),
    remedy:
      'Bring the other Linux hosts back. The Overview and "vmcl copies list" then show which copy counts.',
  });

export const ranMeanwhile = (
  name: string,
  { cause, ranOn }: Pick<CopyOrder, 'cause' | 'ranOn'>,
): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${name} was started on ${ranOn} during its ${cause}, so its disks are not replaced.`,
    cause: 'What it has written there would be lost.',
    remedy: 'Nothing was changed. If you do not need that data, make sure that it is off, and begin again.',
  });
