import { type ErrorKind, MinimeError } from '../../../../contract/errors.ts';
import { withTimeout } from '../../../../util/time.ts';

export const addAgain =
  'Add the host to Minime again, which renews its key, and on ESXi its password and certificate.';

/** `said`: what the host or a tool has said, of which the end is kept. */
export const failure = (kind: ErrorKind, message: string, remedy: string, said = ''): MinimeError =>
  new MinimeError({
    kind,
    message,
    remedy,
    ...(said.trim() === '' ? {} : { cause: said.trim().slice(-1000) }),
  });

/** `service`, here and below: such as `The API of esx1`. */
export const unreachable = (service: string, said: string): MinimeError =>
  failure(
    'unreachable',
    `${service} cannot be reached.`,
    'Check that the host is on, that this service runs there, and any firewall on the way.',
    said,
  );

const whenSlow =
  'Check that the host runs. If it does, look for high load, or for a datastore that no longer answers.';

const slowly = (service: string, ms: number): string =>
  `${service} gave no answer within ${Math.round(ms / 1000)} s.`;

export const inTime = <T>(work: Promise<T>, service: string, ms: number): Promise<T> =>
  withTimeout(work, ms, { message: slowly(service, ms), remedy: whenSlow });

export const tooSlow = (service: string, ms: number): MinimeError =>
  failure('timeout', slowly(service, ms), whenSlow);

export const garbled = (service: string, what: string): MinimeError =>
  failure(
    'tool-failed',
    `${service} gave an answer that Minime cannot understand.`,
    'Check that this is the address of a VMware host. On ESXi, restart its management agents.',
    what,
  );

export const closed = (service: string): MinimeError =>
  new MinimeError({ kind: 'cancelled', message: `${service} is no longer in use.` });
