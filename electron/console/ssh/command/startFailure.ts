import { MinimeError } from '../../../../src/contract/errors.ts';
import { tooSlow } from '../errors.ts';
import type { Elevation } from './commandLine.ts';
import type { StartFilter } from './startFilter.ts';
import { sudoFailure } from './sudo.ts';

const REPAIR =
  'Run `ssh HOST true` by hand, and repair the start-up files of the account or its login shell.';

/** The error for a command whose channel ended before the start marker arrived. */
export function neverStarted(host: string, out: StartFilter, err: StartFilter): MinimeError {
  if (err.started && !out.started) return outputRedirected(host);
  if (err.reachedSudo) return sudoFailure(host, err.noise);
  const said = noiseOf(out, err);
  if (/password change required|password has expired|must change your password/i.test(said)) {
    return new MinimeError({
      kind: 'not-permitted',
      host,
      message: `The account on ${host} has to change its password before it can run anything.`,
      cause: said.split('\n')[0] ?? '',
      remedy: 'Log in once with ssh on a terminal and set a new password, then connect again.',
    });
  }
  const flood = Math.max(out.dropped, err.dropped);
  return new MinimeError({
    kind: 'tool-failed',
    host,
    message: `The login shell on ${host} ended before it ran the command.`,
    cause:
      flood > 1_000_000
        ? `Its start-up files printed ${Math.round(flood / 1_000_000)} MB and no end of it was in sight.`
        : 'Its start-up files end or replace the shell, or the account is not allowed to run commands.',
    remedy: REPAIR,
    ...(said === '' ? {} : { details: said.slice(-2000) }),
  });
}

/**
 * The error for a command whose time ran out before the start marker arrived. It counts as temporary, since a
 * host that is overloaded looks the same.
 */
export function stalledStart(
  { host, rights }: { host: string; rights: { elevation: Elevation } },
  out: StartFilter,
  err: StartFilter,
  timeoutMs: number,
): MinimeError {
  if (err.started) return outputRedirected(host);
  if (err.reachedSudo) return tooSlow(host, 'sudo', timeoutMs);
  // A shell that has read the sudo password as a command repeats it in its complaint.
  const said = rights.elevation === 'sudo-password' ? '' : noiseOf(out, err);
  return new MinimeError({
    kind: 'timeout',
    host,
    message: `The login shell on ${host} did not run the command within ${Math.round(timeoutMs / 1000)} s.`,
    cause:
      'Its start-up files replace it (as `exec zsh` does), wait for an answer, or hang. A host that is overloaded can look the same.',
    remedy: `${REPAIR} They should start other shells and ask questions only on a terminal.`,
    ...(said === '' ? {} : { details: said.slice(-2000) }),
  });
}

/** The marker has arrived on standard error alone. */
function outputRedirected(host: string): MinimeError {
  return new MinimeError({
    kind: 'tool-failed',
    host,
    message: `The login shell on ${host} started the command, but its output did not arrive.`,
    cause: 'Its start-up files redirect its output.',
    remedy: REPAIR,
  });
}

/** The error for a command that has ended, while its channel stays open. */
export function outputHeldOpen(host: string, program: string): MinimeError {
  return new MinimeError({
    kind: 'timeout',
    host,
    message: `${program} on ${host} has ended, but its output stays open.`,
    cause:
      'A start-up file of the login shell, or the program, has left a process running in the background.',
    remedy:
      'If `ssh HOST true` hangs too, redirect the output of that process to /dev/null in the start-up file.',
  });
}

function noiseOf(out: StartFilter, err: StartFilter): string {
  return [err.noise, out.noise].filter((text) => text !== '').join('\n');
}
