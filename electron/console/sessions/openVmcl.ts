import { setTimeout as delay } from 'node:timers/promises';
import type { Connection } from '../../../src/contract/console-api/inventory.ts';
import { type ErrorInfo, MinimeError } from '../../../src/contract/errors.ts';
import { HOST_PROTOCOL, SERVE_PREAMBLE } from '../../../src/contract/host-api/hostProtocol.ts';
import { viewCommand } from '../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { compareVersions } from '../../../src/contract/version.ts';
import { testCommand } from '../ssh/command/files.ts';
import type { RemoteHost, RemoteStream } from '../ssh/remoteHost.ts';
import {
  createVmclClient,
  type UncheckedStatus,
  type VmclClient,
  type VmclClientEvents,
} from './vmclClient.ts';

const HELLO_MS = 20_000;
const SUBSCRIBE_MS = 60_000;
/** Milliseconds to wait for the reason after the stream has ended. */
const REASON_MS = 500;

/** A running `vmcl serve` that pushes its sections. */
export interface OpenedVmcl {
  client: VmclClient;
  version: string;
  status: UncheckedStatus;
  /** Rejects if vmcl does not answer within this many milliseconds. */
  ping(timeoutMs: number): Promise<void>;
  close(): void;
}

export type FoundVmcl =
  | { kind: 'absent' }
  | { kind: 'unusable'; version: string | null; error: ErrorInfo; program?: Connection['program'] }
  | { kind: 'serving'; vmcl: OpenedVmcl; program?: Connection['program'] };

/** Looks at the host program on a host from outside. Never rejects: what cannot be examined counts as in order. */
export interface ProgramChecks {
  /** True if it is not as this console would install it. */
  differs(host: RemoteHost, signal: AbortSignal): Promise<boolean>;
  nodeProblem(host: RemoteHost, signal: AbortSignal): Promise<ErrorInfo | undefined>;
}

interface OpenOptions {
  consoleVersion: string;
  /** True for an account that can only look. */
  isReadOnly: boolean;
  programChecks?: ProgramChecks | undefined;
  signal: AbortSignal;
}

/**
 * Starts `vmcl serve` on the host, agrees on the protocol and subscribes. Rejects with a MinimeError if vmcl
 * is installed but currently unusable.
 */
export async function openVmcl(
  host: RemoteHost,
  options: OpenOptions,
  events: VmclClientEvents,
): Promise<FoundVmcl> {
  try {
    return await open(host, options, events);
  } catch (thrown) {
    if (!(thrown instanceof MinimeError) || thrown.kind !== 'tool-failed') throw thrown;
    // Waiting would not help then, and the admin must be offered the repair.
    const error = await options.programChecks?.nodeProblem(host, options.signal);
    if (error === undefined) throw thrown;
    return { kind: 'unusable', version: null, error, program: 'different' };
  }
}

async function open(
  host: RemoteHost,
  { consoleVersion, isReadOnly, programChecks, signal }: OpenOptions,
  events: VmclClientEvents,
): Promise<FoundVmcl> {
  const { code, stderr } = await host.exec(testCommand('-x', hostPaths.command), { signal });
  if (code === 1) return { kind: 'absent' };
  if (code !== 0) throw cannotLook(host.label, code, stderr);

  const remote = isReadOnly
    ? await openView(host, signal)
    : await host.openStream([hostPaths.command, 'serve'], SERVE_PREAMBLE, { signal });
  const client = createVmclClient(remote.stream, host.label, {
    ...events,
    onBroken: (error) => void reasonOfEnd(remote, host.label, error).then(events.onBroken),
  });
  const close = () => {
    client.dispose();
    remote.close();
  };
  let version: string | null = null;
  try {
    const hello = await client.call(
      'hello',
      { protocol: HOST_PROTOCOL, consoleVersion },
      { signal, timeoutMs: HELLO_MS },
    );
    ({ version } = hello);
    if (hello.protocol !== HOST_PROTOCOL) {
      close();
      const program = hello.protocol > HOST_PROTOCOL ? 'newer' : 'different';
      return { kind: 'unusable', version, error: otherProtocol(host.label, hello), program };
    }
    const isNewer = compareVersions(hello.version, consoleVersion) > 0;
    const program = isNewer
      ? 'newer'
      : (await programChecks?.differs(host, signal))
        ? 'different'
        : undefined;
    const status = await client.subscribe({ signal, timeoutMs: SUBSCRIBE_MS });
    const ping = async (timeoutMs: number) => {
      await client.call('hello', { protocol: HOST_PROTOCOL, consoleVersion }, { signal, timeoutMs });
    };
    return { kind: 'serving', vmcl: { client, version: hello.version, status, ping, close }, program };
  } catch (error) {
    const reason = error instanceof MinimeError ? await reasonOfEnd(remote, host.label, error) : error;
    close();
    // Its answers cannot be understood, although it claims to speak the same protocol.
    if (reason instanceof MinimeError && reason.kind === 'protocol-mismatch') {
      return { kind: 'unusable', version, error: { ...reason.info, host: host.label } };
    }
    throw reason;
  }
}

/** The host's sudo lets the account run exactly this command. */
async function openView(host: RemoteHost, signal: AbortSignal): Promise<RemoteStream> {
  try {
    const argv = ['sudo', '-n', '--', ...viewCommand];
    return await host.openStream(argv, SERVE_PREAMBLE, { signal, asRoot: false });
  } catch (error) {
    if (!(error instanceof MinimeError) || error.kind !== 'tool-failed') throw error;
    const { cause, details } = error.info;
    throw new MinimeError({
      kind: 'not-permitted',
      host: host.label,
      message: `The account on ${host.label} may not look at the cluster.`,
      cause,
      details,
      remedy: `Allow it there with visudo: ACCOUNT ALL=(root) NOPASSWD: ${viewCommand.join(' ')}`,
    });
  }
}

/** The last output of the program explains more than the end of its stream. */
async function reasonOfEnd(remote: RemoteStream, label: string, error: MinimeError): Promise<MinimeError> {
  if (error.kind !== 'unreachable') return error;
  const end = await Promise.race([remote.closed, delay(REASON_MS, null, { ref: false })]);
  if (end === null) return error;
  if (end.error !== undefined) return new MinimeError({ host: label, ...end.error });
  const { stderr, code } = end;
  return new MinimeError({
    kind: 'tool-failed',
    host: label,
    message: `The host program on ${label} has ended${code === null ? '' : ` with exit code ${code}`}.`,
    ...(stderr === '' ? {} : { cause: stderr.trim().split('\n').at(-1) ?? '', details: stderr }),
    remedy: 'It is restarted automatically.',
  });
}

function cannotLook(label: string, code: number, stderr: string): MinimeError {
  return new MinimeError({
    kind: 'tool-failed',
    host: label,
    message: `${label} could not look for the host program.`,
    cause: stderr.trim().slice(-500) || `The command test ended with exit code ${code}.`,
    remedy: 'Minime tries again. If it keeps failing, look at the memory and the system disk of the host.',
  });
}

function otherProtocol(label: string, hello: { version: string; protocol: number }): ErrorInfo {
  return {
    kind: 'protocol-mismatch',
    host: label,
    message: `The host program on ${label} (version ${hello.version}) does not fit this console.`,
    cause: `It speaks protocol ${hello.protocol}, this console speaks ${HOST_PROTOCOL}.`,
    remedy:
      hello.protocol > HOST_PROTOCOL
        ? 'Use a newer Minime console.'
        : 'Update the host program on the Overview.',
  };
}
