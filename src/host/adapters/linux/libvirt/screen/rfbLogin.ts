import { createCipheriv, getFips } from 'node:crypto';
import type { Duplex, Readable } from 'node:stream';
import { MinimeError } from '../../../../../contract/errors.ts';
import { readExactly } from './readExactly.ts';

/**
 * The handshake of RFB 3.8, up to where the client chooses whether to share the screen with others (RFC 6143,
 * 7.1).
 */

const version = Buffer.from('RFB 003.008\n');
const security = { none: 1, password: 2 } as const;
/** VNC passwords have at most 8 characters. The rest is ignored. */
const longestPassword = 8;

/**
 * Logs in to the VNC server of a VM. Rejects with `unsupported` if it requires more than a password, with
 * `auth-failed` if it refuses the password.
 */
export async function logIn(server: Duplex, password: string | undefined): Promise<void> {
  const offered = await must(server, version.length);
  if (!offered.equals(version)) throw unsupported(`It speaks “${offered.toString('latin1').trim()}”.`);
  server.write(version);
  const [count = 0] = await must(server, 1);
  const types = [...(await must(server, count === 0 ? 4 : count))];
  if (types.includes(security.none)) {
    server.write(Buffer.of(security.none));
  } else if (types.includes(security.password) && password !== undefined) {
    if (getFips() === 1)
      throw unsupported(
        'Its password needs DES, which this host refuses in FIPS mode. Remove it from the definition of the VM.',
      );
    server.write(Buffer.of(security.password));
    server.write(answerTo(await must(server, 16), password));
  } else {
    throw unsupported('It wants TLS, SASL, or a password that its definition does not have.');
  }
  if ((await must(server, 4)).readUInt32BE() === 0) return;
  throw new MinimeError({
    kind: 'auth-failed',
    message: 'The VNC server of the VM refuses the password of its definition.',
    cause: 'It may have expired, or it was changed while the VM runs.',
  });
}

/** Acts as a server that needs no password. False if the client disconnects or sends no VNC handshake. */
export async function welcome(client: { input: Readable; output: NodeJS.WritableStream }): Promise<boolean> {
  client.output.write(version);
  if ((await readExactly(client.input, version.length)) === null) return false;
  client.output.write(Buffer.of(1, security.none));
  if ((await readExactly(client.input, 1)) === null) return false;
  client.output.write(Buffer.alloc(4));
  return true;
}

/**
 * DES with the password as its key, with the bits of each byte reversed. OpenSSL no longer has DES, but
 * triple DES with three equal keys is the same.
 */
function answerTo(challenge: Buffer, password: string): Buffer {
  const key = Buffer.alloc(longestPassword);
  Buffer.from(password).copy(key);
  for (const [index, byte] of key.entries()) key[index] = turned(byte);
  const cipher = createCipheriv('des-ede3', Buffer.concat([key, key, key]), null).setAutoPadding(false);
  return Buffer.concat([cipher.update(challenge), cipher.final()]);
}

const turned = (byte: number): number =>
  Number.parseInt(byte.toString(2).padStart(8, '0').split('').reverse().join(''), 2);

async function must(server: Readable, length: number): Promise<Buffer> {
  const bytes = await readExactly(server, length);
  if (bytes !== null) return bytes;
  throw new MinimeError({
    kind: 'unreachable',
    message: 'The VNC server of the VM has closed the connection.',
  });
}

const unsupported = (cause: string): MinimeError =>
  new MinimeError({ kind: 'unsupported', message: 'The VNC server of the VM cannot be used.', cause });
