import { MinimeError } from '../../../../contract/errors.ts';

export const setUpAgain =
  'In Minime, open Backups and choose "Set up again" beside this repository. It renews the program and the key on that machine.';

/**
 * Errors between a host and a repository elsewhere, in words for the admin. `said`: the last line printed by
 * `ssh` or by the program there.
 */
export interface Failures {
  /** The connection broke during a call. */
  lost: (said: string) => MinimeError;
  /** The other side never answered. */
  refusal: (said: string) => MinimeError;
  /** The program there uses another version of the protocol. */
  otherProgram: () => MinimeError;
}

/** Errors in the connection to a machine outside the cluster. `name`: of the repository. */
export const failuresOf = (name: string): Failures => ({
  lost: (said) => lost(name, said),
  refusal: (said) => refusal(name, said),
  otherProgram: () => versionMismatch(name),
});

const lost = (name: string, said: string): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: `The connection to ${name} is lost.`,
    ...(said === '' ? {} : { cause: said }),
    remedy: 'Check that machine and the network to it. Backups that are due are tried again.',
  });

const versionMismatch = (name: string): MinimeError =>
  new MinimeError({
    kind: 'protocol-mismatch',
    message: `The program at ${name} is of another version of Minime than this host.`,
    remedy: setUpAgain,
  });

/** Why the other side never answered, according to the last line of `ssh` or of the shell there. */
export function refusal(name: string, said: string): MinimeError {
  const cause = said === '' ? {} : { cause: said };
  if (said.includes('Permission denied'))
    return new MinimeError({
      kind: 'auth-failed',
      message: `${name} does not accept the key of this host.`,
      ...cause,
      remedy: setUpAgain,
    });
  if (said.includes('Host key verification failed') || said.includes('host key is known'))
    return new MinimeError({
      kind: 'host-key-changed',
      message: `The machine of ${name} does not have the host key that it had when the repository was added.`,
      cause:
        'It was reinstalled, or someone is intercepting the connection. Or you have typed its address without the key after "#", and root does not know that machine.',
      remedy: `Find out which. If it was reinstalled: ${setUpAgain}`,
    });
  if (/not found|No such file|Cannot find module|unknown command|SyntaxError/.test(said))
    return new MinimeError({
      kind: 'not-found',
      message: `The program of Minime does not start on the machine of ${name}.`,
      ...cause,
      remedy: setUpAgain,
    });
  return new MinimeError({
    kind: 'unreachable',
    message: `${name} cannot be reached from this host.`,
    ...cause,
    remedy: 'Check that the machine is on, its SSH port, and any firewall between it and this host.',
  });
}
