import { createHash } from 'node:crypto';
import { connect as connectTcp, type Socket } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import { timeLimit } from '../../../../util/timeLimit.ts';
import { addAgain, failure, unreachable } from './failures.ts';

const connectMs = 10_000;

export const fingerprintOf = (certificate: Buffer): string =>
  createHash('sha256').update(certificate).digest('hex');

function ready<T extends Socket>(socket: T, event: string, service: string): Promise<T> {
  return new Promise((resolve, reject) => {
    const fail = (said: string): void => {
      limit.cancel();
      socket.destroy();
      reject(unreachable(service, said));
    };
    const limit = timeLimit(connectMs, () => fail(`No connection within ${connectMs / 1000} s.`));
    const onClose = (): void => fail('It closed the connection.');
    // Stays, since an error without a listener would end the process.
    socket.on('error', (error: NodeJS.ErrnoException) => fail(error.message || (error.code ?? '')));
    socket.once('close', onClose);
    socket.once(event, () => {
      limit.cancel();
      socket.off('close', onClose);
      resolve(socket);
    });
  });
}

export const openTcp = (host: string, port: number, service: string): Promise<Socket> =>
  ready(connectTcp({ host, port, noDelay: true }), 'connect', service);

/** Resolves only if the other end has this certificate, so nothing can be sent to anyone else. */
export async function pinnedTls(socket: Socket, certificate: string, service: string): Promise<TLSSocket> {
  const secure = await ready(connect({ socket, rejectUnauthorized: false }), 'secureConnect', service);
  const shown = secure.getPeerCertificate().raw as Buffer | undefined;
  if (shown !== undefined && fingerprintOf(shown) === certificate) return secure;
  secure.destroy();
  throw failure(
    'host-key-changed',
    `${service} does not have the certificate that it had when the host was added.`,
    `Find out why. If the certificate was renewed: ${addAgain}`,
    'The certificate was renewed, or someone is intercepting the connection.',
  );
}
