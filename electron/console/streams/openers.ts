import { type ErrorInfo, MinimeError } from '../../../src/contract/errors.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { SCREEN_PREAMBLE } from '../../../src/contract/vm/vmScreen.ts';
import { vmNames } from '../clusters/vmNames.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { releaseLacksCommand } from '../ssh/command/releaseLacksCommand.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';
import { journalArguments } from './journal.ts';
import type { StreamOpeners } from './streams.ts';

/** Prints the preamble, then replaces itself with the program. */
const withPreamble = (preamble: string, program: readonly string[]): string[] => [
  ...['/bin/sh', '-c', 'echo "$0"; exec "$@"', preamble],
  ...program,
];
const CONSOLE_PREAMBLE = 'minime-vm-console-1';
const LOG_PREAMBLE = 'minime-host-log-1';

/** Opens the streams that a page can request, over the existing connection of a host. */
export function streamOpeners(sessions: Sessions): StreamOpeners {
  const real = (hostId: string, missing: string): RemoteHost => {
    const session = sessions.get(hostId);
    if (session.view().entry.embedded === true) throw simulated(session.view().entry.address, missing);
    return session.remote();
  };
  const nameOf = (uuid: string) => vmNames(sessions)(uuid);
  return {
    async 'vm.screen'({ hostId, uuid }, signal) {
      const host = real(hostId, 'Its VMs have no screens.');
      const argv = [hostPaths.command, 'screen', uuid];
      return await host
        .openStream(argv, SCREEN_PREAMBLE, { signal, isWatched: true })
        .catch((error: unknown) => Promise.reject(noScreen(host.label, nameOf(uuid), error)));
    },
    async 'vm.console'({ hostId, uuid, takeOver, size }, signal) {
      const host = real(hostId, 'Its VMs have no consoles.');
      const virsh = ['virsh', '--quiet', '--connect', 'qemu:///system', 'console', uuid];
      const argv = withPreamble(CONSOLE_PREAMBLE, [...virsh, ...(takeOver ? ['--force'] : [])]);
      const opened = await host.openTerminal(size, { command: { argv, preamble: CONSOLE_PREAMBLE }, signal });
      const closed = opened.closed.then(({ error }) =>
        error === undefined ? {} : { error: consoleFailure(error, nameOf(uuid)) },
      );
      return { ...opened, closed };
    },
    'host.terminal': async ({ hostId, size }, signal) =>
      await real(hostId, 'It has no shell.').openTerminal(size, { signal }),
    'host.log': async ({ hostId, query }, signal) =>
      await real(hostId, 'It keeps no journal. See the history of its cluster.').openStream(
        withPreamble(LOG_PREAMBLE, ['journalctl', ...journalArguments(query)]),
        LOG_PREAMBLE,
        { signal, isWatched: true },
      ),
  };
}

const simulated = (host: string, missing: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    host,
    message: `${host} is an embedded host: Minime simulates it.`,
    cause: missing,
    remedy: 'Add a real host to use this.',
  });

/** Uses the one-line reason that the host program prints. */
function noScreen(host: string, vm: string, thrown: unknown): unknown {
  if (!(thrown instanceof MinimeError) || thrown.kind !== 'tool-failed') return thrown;
  const { cause, details } = thrown.info;
  if (releaseLacksCommand(details)) {
    return new MinimeError({
      kind: 'protocol-mismatch',
      host,
      message: `The host program on ${host} cannot show screens yet.`,
      remedy: 'Update it on the Overview.',
    });
  }
  return new MinimeError({
    ...thrown.info,
    message: `The screen of ${vm} cannot be shown.`,
    ...(cause === undefined ? {} : { cause }),
  });
}

/** Explains why virsh ended, judging by its output in the terminal. Pure. */
export function consoleFailure(error: ErrorInfo, vm: string): ErrorInfo {
  if (error.kind !== 'tool-failed') return error;
  const { host, cause = '' } = error;
  const about = { ...(host === undefined ? {} : { host }), cause };
  if (/active console session exists/i.test(cause)) {
    return {
      ...about,
      kind: 'busy',
      message: `The serial console of ${vm} is in use.`,
      cause: 'It can be open in one place only.',
      remedy: 'Take it over. Whoever uses it now is disconnected.',
    };
  }
  if (/character device/i.test(cause)) {
    return {
      ...about,
      kind: 'not-found',
      message: `${vm} has no serial console.`,
      remedy:
        "Add <console type='pty'/> to its devices (virsh edit), then shut it down and start it. Its guest has to use the console, too: Linux does with console=ttyS0.",
    };
  }
  if (/stream had I\/O failure/i.test(cause)) {
    return {
      ...about,
      kind: 'conflict',
      message: `The serial console of ${vm} was taken away.`,
      cause: 'Someone else has taken it over, or the VM has stopped.',
    };
  }
  return { ...error, message: `The serial console of ${vm} has closed.` };
}
