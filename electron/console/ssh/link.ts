import { setMaxListeners } from 'node:events';
import type { Duplex } from 'node:stream';
import type { Logger } from 'pino';
import type ssh2 from 'ssh2';
import { MinimeError } from '../../../src/contract/errors.ts';
import { Authenticator } from './auth/authenticator.ts';
import type { Prompter } from './auth/prompter.ts';
import type { Secrets } from './auth/secrets.ts';
import { dialDirectly, dialThrough } from './dial.ts';
import { cancelled, connectionLost } from './errors.ts';
import { settleHostKey } from './hostKey.ts';
import { watchAlive } from './keepalive.ts';
import { readKnownHosts } from './knownHosts/files.ts';
import { fingerprint, typeOfKey } from './knownHosts/parse.ts';
import { HostKeyRefused, LoginInterrupted, login } from './login.ts';
import type { SshTarget } from './target.ts';

/** Maximum number of connections for one login, if the server keeps closing them. */
const MAX_CONNECTIONS = 20;

/** One logged-in SSH connection, including those to its jump hosts. */
export interface Link {
  readonly client: ssh2.Client;
  /** The host key that the host has shown, as `TYPE SHA256:…`. */
  readonly hostKey: string;
  /** The same key in the format of known_hosts. */
  readonly key: Buffer;
  /** Aborts when the connection has ended. Its reason is a MinimeError: `cancelled` if `close` was called. */
  readonly lost: AbortSignal;
  close(): void;
}

export interface LinkDeps {
  secrets: Secrets;
  prompter: Prompter;
  logger: Logger;
  /**
   * Milliseconds between keepalive requests. A host that is silent for three to four intervals counts as
   * lost.
   */
  keepaliveMs: number;
  dialTimeoutMs: number;
}

/** Connects, jump hosts first, checks the host key and logs in. Rejects with a MinimeError. */
export async function openLink(target: SshTarget, deps: LinkDeps, signal: AbortSignal): Promise<Link> {
  const jump = target.jump === undefined ? null : await openLink(target.jump, deps, signal);
  const via =
    jump === null || target.jump === undefined ? null : { client: jump.client, target: target.jump };
  const timeoutMs = target.connectTimeoutMs ?? deps.dialTimeoutMs;
  const dial = (): Promise<Duplex> =>
    via === null ? dialDirectly(target, timeoutMs, signal) : dialThrough(via, target, timeoutMs, signal);
  try {
    const { client, socket, key } = await logIn(target, dial, { ...deps, dialTimeoutMs: timeoutMs }, signal);
    return {
      ...asLink(target, client, socket, jump, deps.keepaliveMs),
      key,
      hostKey: `${typeOfKey(key)} ${fingerprint(key)}`,
    };
  } catch (error) {
    jump?.close();
    throw error;
  }
}

async function logIn(
  target: SshTarget,
  dial: () => Promise<Duplex>,
  deps: LinkDeps,
  signal: AbortSignal,
): Promise<{ client: ssh2.Client; socket: Duplex; key: Buffer }> {
  const authenticator = new Authenticator(target, deps, signal);
  for (let connection = 1; ; connection++) {
    const { entries, ignored } = await readKnownHosts(target.knownHosts);
    if (connection === 1 && ignored.length > 0) deps.logger.info({ ignored }, 'known_hosts lines ignored');
    const progress = authenticator.progress;
    const socket = await dial();
    let key = Buffer.alloc(0);
    try {
      const client = await login({
        ...{ socket, target, authenticator, signal, knownHosts: entries },
        ...{ keepaliveMs: deps.keepaliveMs, handshakeMs: deps.dialTimeoutMs, logger: deps.logger },
        onHostKey: (shown) => {
          key = Buffer.from(shown);
        },
      });
      await authenticator.succeeded();
      return { client, socket, key };
    } catch (error) {
      if (error instanceof HostKeyRefused) {
        await settleHostKey(target, error, ignored, deps.prompter, signal);
      } else if (error instanceof LoginInterrupted) {
        const further = error.why !== 'unknown' && authenticator.progress > progress;
        if (!further || connection === MAX_CONNECTIONS) {
          authenticator.brokenOff();
          throw interrupted(target, error);
        }
        deps.logger.debug({ reason: error.message }, 'the host broke the login off; connecting again');
        await authenticator.startAgain(error.why === 'attempts');
      } else {
        throw error;
      }
    }
  }
}

function interrupted(target: SshTarget, error: LoginInterrupted): MinimeError {
  const said = error.banner.trim();
  return new MinimeError({
    kind: 'unreachable',
    host: target.label,
    message: `${target.label} closed the connection while ${target.user} was logging in.`,
    cause: said === '' ? error.message : said,
    remedy:
      'The host may be starting up, or the account may be locked or expired; see the log of sshd on the host.',
  });
}

function asLink(
  target: SshTarget,
  client: ssh2.Client,
  socket: Duplex,
  jump: Link | null,
  keepaliveMs: number,
): Omit<Link, 'hostKey' | 'key'> {
  const lost = new AbortController();
  setMaxListeners(0, lost.signal); // one listener for each running command
  const end = (reason: MinimeError) => {
    if (lost.signal.aborted) return;
    stopWatching();
    lost.abort(reason);
    socket.destroy();
    jump?.close();
  };
  const stopWatching = watchAlive(socket, keepaliveMs, () =>
    end(connectionLost(target.label, 'The host has stopped answering.')),
  );
  client.on('error', (error) => end(connectionLost(target.label, error.message)));
  client.on('close', () => end(connectionLost(target.label)));
  jump?.lost.addEventListener('abort', () => end(jump.lost.reason as MinimeError));
  return {
    client,
    lost: lost.signal,
    close() {
      client.end();
      end(cancelled(target.label));
    },
  };
}
