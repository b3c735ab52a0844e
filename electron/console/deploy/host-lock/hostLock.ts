import { randomUUID } from 'node:crypto';
import { MinimeError } from '../../../../src/contract/errors.ts';
import type { RemoteHost } from '../../ssh/remoteHost.ts';
import { HELD, holderIn, type LockHolder, lockCommand } from './lockCommand.ts';

const RENEW_MS = 15_000;
const TIMEOUT_MS = 30_000;
const LOOK_MS = 10_000;

export interface LockRequest extends LockHolder {
  /** All connected hosts, by inventory id. */
  hosts: ReadonlyMap<string, RemoteHost>;
  /** Ids of the hosts to lock. Other ids are ignored. */
  changes: readonly string[];
  signal: AbortSignal;
}

export interface LockedHosts extends Pick<LockRequest, 'hosts' | 'signal'> {
  /** True once another console has begun to change one of the hosts. */
  areTaken: () => boolean;
}

/**
 * Runs work that changes hosts, while no other console can change them. Rejects with `busy`, before it begins,
 * if another console does. If this console was out of touch for so long that another one got a host, the work is
 * aborted, and can do nothing more on any host: not even tidy up, which would spoil the work of the other one.
 * If a host has lost the lock by a restart, the work is aborted too, but can still tidy up the other hosts.
 */
export async function whileLocked<T>(
  { hosts: connected, changes, signal, ...holder }: LockRequest,
  run: (locked: LockedHosts) => Promise<T>,
): Promise<T> {
  const hosts = new Map([...connected].filter(([id]) => changes.includes(id)));
  const token = randomUUID();
  const lost = new AbortController();
  let areTaken = false;
  /** Hosts that no longer have our lock: it is gone, or that of another console. */
  const without = new Set<RemoteHost>();
  const held: RemoteHost[] = [];
  /** By the clock of this computer, in milliseconds. */
  const renewedAt = new Map<RemoteHost, number>();
  const ask = (remote: RemoteHost, what: 'take' | 'renew' | 'release') =>
    remote.exec(lockCommand(what, token, holder), { asRoot: true, timeoutMs: TIMEOUT_MS });
  const renew = async (remote: RemoteHost) => {
    // If the host cannot be asked now, it is asked again soon.
    const answer = await ask(remote, 'renew').catch(() => undefined);
    if (answer?.code === HELD) {
      areTaken ||= holderIn(answer.stdout).by !== '';
      without.add(remote);
      lost.abort(takenOver(remote.label, answer.stdout));
    } else if (answer?.code === 0) renewedAt.set(remote, Date.now());
  };
  /** Timers stand still while this computer sleeps, and another console may have got the host by then. */
  const mustBeOurs = async (remote: RemoteHost): Promise<void> => {
    const at = renewedAt.get(remote);
    if (at !== undefined && Math.abs(Date.now() - at) > 2 * RENEW_MS) await renew(remote);
    if (areTaken || without.has(remote)) lost.signal.throwIfAborted();
  };
  const take = async ([id, remote]: [string, RemoteHost]) => {
    const answer = await ask(remote, 'take').catch((error: unknown) => {
      // It may be back in a moment, and another console may have it by then.
      if (error instanceof MinimeError && error.kind === 'unreachable') hosts.delete(id);
      return whereNothingCanChange(error);
    });
    if (answer === undefined) return;
    if (answer.code === HELD) throw busy(remote.label, answer.stdout);
    if (answer.code !== 0) throw notLocked(remote.label, answer.stderr);
    held.push(remote);
    renewedAt.set(remote, Date.now());
  };
  let renewing: NodeJS.Timeout | undefined;
  try {
    const taken = await Promise.allSettled([...hosts].map(take));
    for (const one of taken) if (one.status === 'rejected') throw one.reason;
    renewing = setInterval(() => void Promise.all(held.map(renew)), RENEW_MS);
    const usable = [...hosts].map(([id, remote]) => [id, guarded(remote, () => mustBeOurs(remote))] as const);
    return await run({
      hosts: new Map(usable),
      signal: AbortSignal.any([signal, lost.signal]),
      areTaken: () => areTaken,
    });
  } catch (error) {
    lost.signal.throwIfAborted();
    throw error;
  } finally {
    clearInterval(renewing);
    // A lock that cannot be released now is soon abandoned.
    await Promise.allSettled(held.map((remote) => ask(remote, 'release')));
  }
}

/**
 * Rejects with `busy` if another console is changing these hosts: then none of them may be reset. A lock would not
 * survive that itself.
 */
export async function requireUnlocked({ hosts, changes, signal, ...holder }: LockRequest): Promise<void> {
  const token = randomUUID();
  const look = async (remote: RemoteHost): Promise<void> => {
    const ask = (what: 'take' | 'release') =>
      remote
        .exec(lockCommand(what, token, holder), { asRoot: true, timeoutMs: LOOK_MS })
        .catch(() => undefined);
    // A host that gives no answer may be the very one that has to be fenced.
    const answer = await ask('take');
    if (answer?.code === HELD) throw busy(remote.label, answer.stdout);
    if (answer?.code === 0) await ask('release');
  };
  const concerned = [...hosts].filter(([id]) => changes.includes(id));
  const looks = await Promise.allSettled(concerned.map(([, remote]) => look(remote)));
  signal.throwIfAborted();
  for (const one of looks) if (one.status === 'rejected') throw one.reason;
}

/** A host that is out of reach, or on which we are not root, needs no lock: we cannot change it. */
function whereNothingCanChange(error: unknown): undefined {
  const cannot = ['unreachable', 'not-permitted', 'auth-failed'];
  if (error instanceof MinimeError && cannot.includes(error.kind)) return undefined;
  throw error;
}

/** The same host, which does only what `mayAct` lets it. */
function guarded(remote: RemoteHost, mayAct: () => Promise<void>): RemoteHost {
  const ifOurs =
    <A extends unknown[], T>(call: (...args: A) => Promise<T>) =>
    async (...args: A): Promise<T> => {
      await mayAct();
      return await call(...args);
    };
  return {
    label: remote.label,
    exec: ifOurs((argv, options) => remote.exec(argv, options)),
    run: ifOurs((argv, options) => remote.run(argv, options)),
    writeFile: ifOurs((path, content, options) => remote.writeFile(path, content, options)),
    readFile: ifOurs((path, options) => remote.readFile(path, options)),
    openStream: ifOurs((argv, preamble, options) => remote.openStream(argv, preamble, options)),
    openTerminal: ifOurs((size, options) => remote.openTerminal(size, options)),
  };
}

function busy(host: string, output: string): MinimeError {
  const { by, work, minutes } = holderIn(output);
  const when = minutes === 0 ? 'less than a minute' : `${minutes} min`;
  return new MinimeError({
    kind: 'busy',
    host,
    message: `This was not done, because another console is changing ${host}.`,
    cause: `${by} began “${work}” ${when} ago.`,
    remedy: 'Wait until that has ended. If that console is no longer running, try again in a minute.',
  });
}

function takenOver(host: string, output: string): MinimeError {
  const { by, work } = holderIn(output);
  const isFree = by === '';
  return new MinimeError({
    kind: 'conflict',
    host,
    message: isFree
      ? `This was interrupted, because ${host} is no longer reserved for this console.`
      : `This was interrupted, because this console was out of touch with ${host} for too long.`,
    cause: isFree
      ? 'The host was restarted, or another console has changed it meanwhile.'
      : `${by} has begun “${work}” there since.`,
    remedy:
      'Make sure that no one else is changing these hosts, then start it again: it continues where it ended.',
  });
}

function notLocked(host: string, stderr: string): MinimeError {
  const cause = stderr.trim().split('\n').at(-1) ?? '';
  return new MinimeError({
    kind: 'tool-failed',
    host,
    message: `Nothing was changed, because ${host} could not be reserved for this console.`,
    ...(cause === '' ? {} : { cause }),
    remedy: 'The host needs flock (package util-linux) and a writable /run.',
  });
}
