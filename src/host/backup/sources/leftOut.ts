import { type LeftOut, leftOutText } from '../../../contract/backups/leftOut.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';

export const excludedDisk = (target: string): LeftOut => ({
  target,
  kind: 'excluded',
  why: 'an admin has excluded it',
});

export function unreadableDisk(target: string, error: unknown): LeftOut {
  const { message, cause, remedy } = toErrorInfo(error);
  return {
    target,
    kind: 'unreadable',
    why: `it cannot be read: ${[message, cause, remedy].filter(Boolean).join(' ')}`.slice(0, 2000),
  };
}

export const noDisks = (leftOut: readonly LeftOut[]): MinimeError =>
  new MinimeError({
    kind: leftOut.some(({ kind }) => kind === 'unreadable') ? 'storage' : 'unsupported',
    message: 'This VM has no disk that could be backed up.',
    cause: leftOut.map(leftOutText).join(' ') || undefined,
    remedy: 'Fix that, or exclude the VM from its job.',
  });
