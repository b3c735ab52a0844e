import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

import { failure, garbled, inTime, unreachable } from '../../wire/failures.ts';
import { Incoming } from '../../wire/incoming.ts';
import { openTcp, pinnedTls } from '../../wire/pinnedTls.ts';
import { classic, classicSize, classicTypes, type Link } from './messages.ts';

export interface NfcEndpoint {
  /** For messages. */
  service: string;
  address: string;
  certificate: string;
  /** For each answer. */
  timeoutMs: number;
}

export interface Ticket {
  port: number;
  service: string;
  id: string;
}

const ownVersion = 11;
const longestLine = 1024;

function linkOver(stream: Duplex, service: string, destroy: () => void): Link {
  let last: Promise<unknown> = Promise.resolve();
  return {
    incoming: new Incoming(stream, () => unreachable(service, 'It closed the connection.')),
    // The host waits for ever if two messages share a TLS record, and Node joins writes unless the first has ended.
    send: (message) => {
      last = last.then(() => new Promise((resolve) => stream.write(message, resolve)));
      return last;
    },
    destroy,
  };
}

/**
 * After each TLS record of 16 KiB, the stream schedules a request for more, which a socket does not need. That is a tenth
 * of the cost of reading a disk. Node's own way around it, `onread`, is ignored for TLS on an existing socket.
 */
export function passOnDirectly(socket: Socket): void {
  const push = socket.push.bind(socket);
  socket.push = (chunk: Buffer | null): boolean =>
    (chunk !== null &&
      socket.readableFlowing === true &&
      socket.readableLength === 0 &&
      socket.emit('data', chunk)) ||
    push(chunk);
}

async function expectLine({ incoming }: Link, code: string, service: string): Promise<string> {
  let line = '';
  while (!line.endsWith('\n') && line.length < longestLine)
    line += (await incoming.take(1)).toString('latin1');
  if (line.startsWith(code) && line.endsWith('\n')) return line;
  if (!/^\d{3}[ -~]*\r?\n$/.test(line))
    throw garbled(service, 'It does not speak as on port 902 of an ESXi host.');
  throw failure(
    'tool-failed',
    `${service} has refused the connection.`,
    'Look into /var/log/hostd.log there.',
    line,
  );
}

/** Returns the host's version of the protocol. */
export async function shakeHands(link: Link, service: string): Promise<number> {
  const expect = async (type: number): Promise<Buffer> => {
    const message = await link.incoming.take(classicSize);
    if (message.readUInt32LE(0) === type) return message;
    throw garbled(service, `It sent the message ${message.readUInt32LE(0)} instead of ${type}.`);
  };
  const hello = classic(classicTypes.hello);
  hello.write('PlainText', 4);
  await link.send(hello);
  await link.send(classic(classicTypes.parameters));
  await expect(classicTypes.parametersAnswer);
  await link.send(classic(classicTypes.version, ownVersion));
  const version = (await expect(classicTypes.version)).readUInt32LE(4);
  if (version >= 3) {
    const names = ['minime', 'backup'];
    await link.send(classic(classicTypes.names, ...names.map(({ length }) => length)));
    for (const name of names) await link.send(Buffer.from(name));
  }
  if (version >= 9) await link.send(classic(classicTypes.features, 3));
  await link.send(classic(classicTypes.requests));
  await expect(classicTypes.requests);
  return version;
}

/** Presents the ticket, and returns a connection that is ready for requests. */
export async function connectNfc(
  { service, address, certificate, timeoutMs }: NfcEndpoint,
  ticket: Ticket,
): Promise<{ link: Link; version: number }> {
  const socket = await openTcp(address, ticket.port, service);
  // Also keeps the first TLS session from being collected, which would close the socket.
  const streams: Duplex[] = [socket];
  const destroy = (): void => {
    for (const stream of [...streams].reverse()) stream.destroy();
  };
  const secure = async (earlier: Link): Promise<Link> => {
    earlier.incoming.release();
    const stream = await pinnedTls(socket, certificate, service);
    streams.push(stream);
    passOnDirectly(stream);
    return linkOver(stream, service, destroy);
  };
  const steps = async (): Promise<{ link: Link; version: number }> => {
    const plain = linkOver(socket, service, destroy);
    const greeting = await expectLine(plain, '220', service);
    const login = await secure(plain);
    await login.send(Buffer.from(`SESSION ${ticket.id}\r\n`));
    for (const [line, code] of [
      ['BANNER ', '220'],
      [`${greeting.includes('SHA256 supported') ? 'THUMBPRINT_SHA2' : 'THUMBPRINT'} PlainText`, '200'],
      [`PROXY ${ticket.service.replace(/ssl$/, '')}ssl`, '200'],
    ] as const) {
      await login.send(Buffer.from(`${line}\r\n`));
      await expectLine(login, code, service);
    }
    // Another process of the host takes the connection over, with a TLS session of its own.
    const link = await secure(login);
    return { link, version: await shakeHands(link, service) };
  };
  try {
    return await inTime(steps(), service, timeoutMs);
  } catch (error) {
    destroy();
    throw error;
  }
}
