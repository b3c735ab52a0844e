import { MinimeError } from '../../../../contract/errors.ts';

/** `name`: of the disk, e.g. `the quorum disk of n1`. */
export const doesNotAnswer = (name: string): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `${name[0]?.toUpperCase()}${name.slice(1)} does not answer.`,
    remedy: 'Check the storage and the path to it. Work continues automatically once it answers.',
  });

/** For a file that was opened before the disk was given up. */
export const fileWasClosed = (): MinimeError =>
  new MinimeError({ kind: 'storage', message: 'The process that had this file open has ended.' });
