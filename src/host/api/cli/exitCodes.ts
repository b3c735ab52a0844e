import type { ErrorInfo, ErrorKind } from '../../../contract/errors.ts';

/** Exit codes of `vmcl`. Scripts and the resource agent may branch on them. */
export const exitCodes = {
  /** Success. */
  done: 0,
  /** A defect, or a tool that failed. */
  failed: 1,
  /** Wrong arguments, or an invalid configuration. */
  usage: 2,
  /** Not found: no cluster, no such quorum disk, or not mounted. */
  notFound: 3,
  /** Refused because it would do damage: the disk belongs to another host, or is in use. */
  refused: 4,
  /** Storage is damaged, full or cannot be written, or a restore point cannot be trusted. */
  storage: 5,
  /** Done, except for the reported problems. */
  partly: 6,
  /** No answer in time, or another process is in the way. */
  busy: 7,
} as const;

export function exitCodeOf(kind: ErrorKind): number {
  switch (kind) {
    case 'invalid-input':
    case 'protocol-mismatch':
      return exitCodes.usage;
    case 'not-found':
      return exitCodes.notFound;
    case 'conflict':
    case 'not-permitted':
      return exitCodes.refused;
    case 'storage':
      return exitCodes.storage;
    case 'busy':
    case 'timeout':
      return exitCodes.busy;
    case 'unreachable':
    case 'auth-failed':
    case 'host-key-unknown':
    case 'host-key-changed':
    case 'cancelled':
    case 'unsupported':
    case 'tool-failed':
    case 'internal':
      return exitCodes.failed;
  }
}

/** What a command writes last if it fails. One line: the resource agent reports it as the reason. */
export const reasonOf = ({ message, cause, remedy }: ErrorInfo): string =>
  [message, cause, remedy]
    .filter((part) => part !== undefined && part !== '')
    .join(' ')
    .replaceAll('\n', ' ');
