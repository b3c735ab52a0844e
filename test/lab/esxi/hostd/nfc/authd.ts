import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { createSecureContext, TLSSocket } from 'node:tls';
import { certificate, switches, thumbprint } from '../host.ts';
import type { Vm } from '../vms/vm.ts';
import { HangUp, Records, violation } from './records.ts';
import { serveDisks } from './session.ts';
import { redeemTicket } from './tickets.ts';

const secured = (stream: Duplex): TLSSocket =>
  new TLSSocket(stream as Socket, { isServer: true, secureContext: createSecureContext(certificate()) });

/** Talks through a stream of its own, so that this TLS can be dropped without a word on the socket. */
async function authenticate(socket: Socket): Promise<Vm> {
  const hasSha256 = switches.version !== '6.7';
  const features = `SSL Required, ServerDaemonProtocol:SOAP, MKSDisplayProtocol:VNC , VMXARGS supported, NFCSSL supported/t`;
  const greeting = `220 VMware Authentication Daemon Version 1.10: ${features}${hasSha256 ? ', SHA256 supported' : ''}`;
  socket.write(`${greeting}\r\n`);
  const stream = new Duplex({
    read: () => undefined,
    write: (bytes: Buffer, _, done) => void socket.write(bytes, done),
  });
  const forward = (bytes: Buffer): void => void stream.push(bytes);
  socket.on('data', forward).once('close', () => stream.destroy());
  socket.resume();
  const tls = secured(stream);
  const records = new Records(tls);
  const say = (line: string): Promise<unknown> => new Promise((resolve) => tls.write(`${line}\r\n`, resolve));
  const hear = async (pattern: RegExp): Promise<string> => {
    const line = (await records.next()).toString();
    if (/\n./.test(line)) await records.stall();
    if (line.endsWith('\r\n') && pattern.test(line.slice(0, -2))) return line.slice(0, -2);
    await say('500 Unknown command');
    throw violation(`expected ${pattern.source}, got ${JSON.stringify(line)}`);
  };
  const vm = redeemTicket((await hear(/^SESSION /)).slice('SESSION '.length));
  await hear(/^BANNER $/);
  if (vm === undefined) {
    await say('530 Login incorrect.');
    throw new HangUp();
  }
  await say(greeting);
  await hear(hasSha256 ? /^THUMBPRINT_SHA2 PlainText$/ : /^THUMBPRINT PlainText$/);
  await say(`200 ${thumbprint(hasSha256 ? 'fingerprint256' : 'fingerprint')}`);
  await hear(/^PROXY nfcssl$/);
  socket.off('data', forward).pause();
  await say('200 Connect ha-nfcssl');
  return vm;
}

/** One connection to port 902. */
export async function serveNfc(socket: Socket): Promise<void> {
  let tls: TLSSocket | undefined;
  try {
    const vm = await authenticate(socket.setNoDelay());
    tls = secured(socket);
    await serveDisks(tls, vm);
  } catch (error) {
    if (!(error instanceof HangUp)) throw error;
  } finally {
    (tls ?? socket).destroySoon();
  }
}
