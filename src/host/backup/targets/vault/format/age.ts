// Files of age (https://age-encryption.org/v1). The library makes and opens their headers. It reads no ranges, and its
// cipher in JavaScript is seven times as slow as Node's, so the payload is done here.

import { hkdfSync } from 'node:crypto';
import { Encrypter } from 'age-encryption';
import { free } from '../../../images/deadBuffers.ts';
import { decryptChunk, encryptChunk, tagBytes } from './cipher.ts';
import { damage } from './damage.ts';
import { decrypterOf } from './decrypters.ts';

export const chunkBytes = 64 * 1024;
const nonceBytes = 16;
const storedBytes = chunkBytes + tagBytes;
/** Ours have two recipients, and 282 bytes with their nonce. */
const mostHeadBytes = 1024;
/** The header and so many chunks are within these bytes. */
export const bytesUpTo = (chunks: number): number => mostHeadBytes + chunks * storedBytes;

const payloadKey = (fileKey: Uint8Array, head: Buffer): Buffer =>
  Buffer.from(hkdfSync('sha256', fileKey, head.subarray(-nonceBytes), 'payload', 32));

function nonceOf(index: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUInt32BE(index, 7);
  nonce.writeUInt8(isLast ? 1 : 0, 11);
  return nonce;
}

/** These keys say who can read a new file. The file is encrypted for each of the public keys in `recipients`. */
export interface Readers {
  recipients: readonly string[];
  /** This private key belongs to one of the recipients. The writer opens the new header with it, to learn the file key. */
  identity: string;
}

/** A file that is being written. Its chunks can be encrypted in any order, but each only once. */
export class NewAgeFile {
  /** The header and the nonce. */
  readonly head: Buffer;
  readonly #key: Buffer;

  private constructor(head: Buffer, fileKey: Uint8Array) {
    this.head = head;
    this.#key = payloadKey(fileKey, head);
  }

  static async create({ recipients, identity }: Readers): Promise<NewAgeFile> {
    const encrypter = new Encrypter();
    for (const recipient of recipients) encrypter.addRecipient(recipient);
    // The empty payload is dropped unseen, so its nonce counts as unused.
    const head = Buffer.from((await encrypter.encrypt('')).subarray(0, -tagBytes));
    // The library tells the key of a file only to those who can open its header.
    const header = Uint8Array.from(head.subarray(0, -nonceBytes));
    return new NewAgeFile(head, await (await decrypterOf(identity)).decryptHeader(header));
  }

  /** Where a chunk begins in the file. */
  startOf(index: number): number {
    return this.head.length + index * storedBytes;
  }

  /** Encrypts the chunks from `first` on. Only the last of the file may be short. */
  chunks(plain: Buffer, first: number, endsFile: boolean): Buffer {
    const count = Math.max(1, Math.ceil(plain.length / chunkBytes));
    const stored = Buffer.allocUnsafeSlow(plain.length + count * tagBytes);
    for (let index = 0; index < count; index++) {
      const chunk = plain.subarray(index * chunkBytes, (index + 1) * chunkBytes);
      const nonce = nonceOf(first + index, endsFile && index === count - 1);
      encryptChunk(this.#key, nonce, chunk, stored.subarray(index * storedBytes));
    }
    return stored;
  }
}

/** Resolves with the pieces of the file: its `head`, and its chunks. */
export async function encrypt(plain: Buffer, readers: Readers): Promise<[Buffer, Buffer]> {
  const file = await NewAgeFile.create(readers);
  return [file.head, file.chunks(plain, 0, true)];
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
    const fileKey = await (await decrypterOf(identity))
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

  /** Decrypts the chunks from `first` up to but not including `end`. `bytes`: of the file, from `start` on. */
  plain(first: number, end: number, bytes: Buffer, start = 0): Buffer {
    try {
      const plain = Buffer.allocUnsafeSlow(
        this.startOf(end) - this.startOf(first) - (end - first) * tagBytes,
      );
      for (let index = first; index < end; index++) {
        const stored = bytes.subarray(this.startOf(index) - start, this.startOf(index + 1) - start);
        const chunk = decryptChunk(this.#key, nonceOf(index, index === this.chunks - 1), stored);
        chunk.copy(plain, (index - first) * chunkBytes);
        free(chunk);
      }
      return plain;
    } catch {
      throw damage('it was changed or cut after it was encrypted');
    }
  }
}

export async function decrypt(bytes: Buffer, identity: string): Promise<Buffer> {
  const file = await AgeFile.open(bytes, bytes.length, identity);
  return file.plain(0, file.chunks, bytes);
}
