import type { BackupDisk } from '../../../../contract/backups/backupDisk.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Failures } from '../remote/failures.ts';

const patience = 'Backups that are due are tried again.';

/** Errors in the connection between this host and the one that holds a backup disk. */
export const failuresWith = (disk: string, holder: string): Failures => ({
  lost: (said) =>
    new MinimeError({
      kind: 'unreachable',
      message: `The connection to ${holder}, which holds the backup disk ${disk}, is lost.`,
      cause: said === '' ? `${holder} failed, or the disk is moving to another host.` : said,
      remedy: patience,
    }),
  refusal: (said) =>
    new MinimeError({
      kind: 'unreachable',
      message: `${holder} does not give access to the backup disk ${disk}.`,
      ...(said === '' ? {} : { cause: said }),
      remedy: `Check the heartbeat networks, and minime-dispatch.service on ${holder}. ${patience}`,
    }),
  otherProgram: () =>
    new MinimeError({
      kind: 'protocol-mismatch',
      message: `${holder}, which holds the backup disk ${disk}, has another version of Minime than this host.`,
      remedy: 'Update the host program of all hosts from the console.',
    }),
});

export const unknownDisk = (disk: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `This cluster has no backup disk ${disk}.`,
    remedy: 'Add it in Minime: Backups, Add repository, Disk or LUN.',
  });

export const engineDown = (disk: string): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: `This host does not know which host holds the backup disk ${disk}.`,
    cause: 'Its cluster engine is not running.',
    remedy: 'Start it: systemctl start pacemaker',
  });

export const notHeld = ({ name, failure }: BackupDisk): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: `No host holds the backup disk ${name} at the moment.`,
    ...(failure === undefined ? {} : { cause: failure }),
    remedy: `If a host has just failed, another one takes the disk over. ${patience}`,
  });
