// Files of age (https://age-encryption.org/v1). The library makes and opens their headers. It reads no ranges, and its
// cipher in JavaScript is seven times as slow as Node's, so the payload is done here.

import { hkdfSync } from 'node:crypto';
import { Decrypter, Encrypter } from 'age-encryption';
import { decryptChunk, encryptChunk, tagBytes } from './cipher.ts';
import { damage } from './damage.ts';

export const chunkBytes = 64 * 1024;
const nonceBytes = 16;
const storedBytes = chunkBytes + tagBytes;
/** Ours have two recipients, and 282 bytes with their nonce. */
const mostHeadBytes = 1024;
/** The header and the first chunk are within so many bytes. */
export const beginningBytes = mostHeadBytes + storedBytes;

const payloadKey = (fileKey: Uint8Array, head: Buffer): Buffer =>
  Buffer.from(hkdfSync('sha256', fileKey, head.subarray(-nonceBytes), 'payload', 32));

function nonceOf(index: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUInt32BE(index, 7);
  nonce.writeUInt8(isLast ? 1 : 0, 11);
  return nonce;
}

/** Room for a file with so many plain bytes. */
export const encryptedBytes = (plain: number): number =>
  mostHeadBytes + plain + tagBytes * (1 + Math.ceil(plain / chunkBytes));

/** Resolves with the pieces of the file. The first is its `head`, and the others are in `into`. */
export async function encrypt(
  plain: Buffer,
  recipients: readonly string[],
  into: Buffer = Buffer.allocUnsafe(encryptedBytes(plain.length)),
): Promise<[Buffer, ...Buffer[]]> {
  const encrypter = new Encrypter();
  const fileKey = Buffer.alloc(16);
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  encrypter.addRecipient({
    wrapFileKey: (chosen) => {
      fileKey.set(chosen);
      return [];
    },
  });
  // The empty payload is dropped unseen, so its nonce counts as unused.
  const head = Buffer.from((await encrypter.encrypt('')).subarray(0, -tagBytes));
  const key = payloadKey(fileKey, head);
  const count = Math.max(1, Math.ceil(plain.length / chunkBytes));
  const chunks = Array.from({ length: count }, (_, index) => {
    const chunk = plain.subarray(index * chunkBytes, (index + 1) * chunkBytes);
    const stored = into.subarray(index * storedBytes, index * storedBytes + chunk.length + tagBytes);
    encryptChunk(key, nonceOf(index, index === count - 1), chunk, stored);
    return stored;
  });
  return [head, ...chunks];
}

/** A file whose chunks can be decrypted in any order. Throws `storage` for all that is not what was encrypted. */
export class AgeFile {
  /** The header and the nonce. */
  readonly head: Buffer;
  readonly chunks: number;
  readonly #key: Buffer;
  readonly #size: number;

  private constructor(head: Buffer, fileKey: Uint8Array, size: number) {
    this.head = head;
    this.chunks = Math.max(1, Math.ceil((size - head.length) / storedBytes));
    this.#key = payloadKey(fileKey, head);
    this.#size = size;
  }

  static async open(beginning: Buffer, size: number, identity: string): Promise<AgeFile> {
    const header = /^age-encryption\.org\/v1\n.*?\n--- \S{43}\n/s.exec(
      beginning.toString('latin1', 0, mostHeadBytes - nonceBytes),
    )?.[0];
    if (header === undefined) throw damage('it is no file of age');
    const head = Buffer.from(beginning.subarray(0, header.length + nonceBytes));
    const decrypter = new Decrypter();
    decrypter.addIdentity(identity);
    const fileKey = await decrypter
      .decryptHeader(Uint8Array.from(head.subarray(0, header.length)))
      .catch(() => {
        throw damage('no key of this vault opens it');
      });
    return new AgeFile(head, fileKey, size);
  }

  /** Where a chunk begins in the file. */
  startOf(index: number): number {
    return Math.min(this.head.length + index * storedBytes, this.#size);
  }

  /** `bytes`: of the file, from `start` on. */
  chunk(index: number, bytes: Buffer, start = 0): Buffer {
    const stored = bytes.subarray(this.startOf(index) - start, this.startOf(index + 1) - start);
    try {
      return decryptChunk(this.#key, nonceOf(index, index === this.chunks - 1), stored);
    } catch {
      throw damage('it was changed or cut after it was encrypted');
    }
  }
}

export async function decrypt(bytes: Buffer, identity: string): Promise<Buffer> {
  const file = await AgeFile.open(bytes, bytes.length, identity);
  return Buffer.concat(Array.from({ length: file.chunks }, (_, index) => file.chunk(index, bytes)));
}
