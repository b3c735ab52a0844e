import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect, isIP, type Socket } from 'node:net';
import { unescape as decoded } from 'node:querystring';
import { connect as connectTls, TLSSocket } from 'node:tls';
import { MinimeError } from '../contract/errors.ts';
import { serverTrust } from './serverTrust.ts';

function placeOf({ protocol, hostname, port }: URL): { host: string; port: number; autoSelectFamily: true } {
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port || (protocol === 'https:' ? 443 : 80)),
    autoSelectFamily: true,
  };
}

/** Connects to the web server of an address, or takes a `tunnel` to it. Nothing may be sent before `trusted` resolves. */
export function connectToServer(
  address: string,
  certificate: string | undefined,
  tunnel?: Socket,
): { socket: Socket; trusted: Promise<void> } {
  const url = new URL(address);
  if (tunnel !== undefined && url.protocol !== 'https:')
    return { socket: tunnel, trusted: Promise.resolve() };
  const place = placeOf(url);
  const trust = serverTrust(place.host, certificate);
  const servername = isIP(place.host) === 0 ? place.host : undefined;
  const socket =
    url.protocol === 'https:'
      ? connectTls({ ...place, socket: tunnel, servername, ...trust.options })
      : connect(place);
  const check = async (): Promise<void> => {
    await once(socket, socket instanceof TLSSocket ? 'secureConnect' : 'connect');
    const objection = socket instanceof TLSSocket ? trust.objection(socket, url.host) : undefined;
    if (objection !== undefined) throw objection;
  };
  return { socket, trusted: check() };
}

/** Has an HTTP proxy connect to the server of an address (RFC 9110, 9.3.6). */
export async function tunnelTo(address: string, proxy: string, timeoutMs: number): Promise<Socket> {
  const [server, via] = [new URL(address), new URL(proxy)];
  const path = `${server.hostname}:${placeOf(server).port}`;
  const login = Buffer.from(`${decoded(via.username)}:${decoded(via.password)}`).toString('base64');
  const headers = { host: path, ...(via.username !== '' && { 'proxy-authorization': `Basic ${login}` }) };
  const asking = request({
    ...placeOf(via),
    method: 'CONNECT',
    path,
    headers,
    agent: false,
    timeout: timeoutMs,
  });
  asking.on('timeout', () => asking.destroy(timedOut())).end();
  const [{ statusCode = 0 }, socket] = (await once(asking, 'connect').catch((error: unknown) => {
    throw unreachable(`The proxy ${via.host}`, error);
  })) as [IncomingMessage, Socket];
  if (statusCode < 300) return socket.setTimeout(0);
  socket.destroy();
  throw new MinimeError({
    kind: statusCode >= 500 ? 'unreachable' : 'auth-failed',
    message: `The proxy ${via.host} does not connect to ${path}.`,
    cause: `It answered ${statusCode}.`,
    remedy:
      statusCode === 407
        ? 'Enter it with its login, as http://USER:PASSWORD@SERVER:PORT.'
        : 'Check the address, and that the proxy allows CONNECT to that port.',
  });
}

export const timedOut = (): Error => Object.assign(new Error('no answer'), { code: 'ETIMEDOUT' });

/** The reason is in `cause`. Names only the server, not the rest of the address. */
export function unreachable(host: string, error: unknown): MinimeError {
  const { code } = error as { code?: unknown };
  return new MinimeError({
    kind: 'unreachable',
    message: `${host} cannot be reached.`,
    ...(typeof code === 'string' ? { cause: code } : {}),
    remedy: 'Check server and port, and whether the address begins with https:// or http://.',
  });
}
