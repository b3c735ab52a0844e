import { createCipheriv, createDecipheriv, getCiphers } from 'node:crypto';
import { chacha20poly1305 } from '@noble/ciphers/chacha.js';
import { free } from '../../../images/deadBuffers.ts';

export const tagBytes = 16;
const algorithm = 'chacha20-poly1305';
/** Electron lacks it, and embedded hosts run there. They use the slower one that the library of age brings. */
const isNative = getCiphers().includes(algorithm);

/** `into` has room for the tag too. */
export function encryptChunk(key: Buffer, nonce: Buffer, plain: Buffer, into: Buffer): void {
  if (!isNative) return into.set(chacha20poly1305(key, nonce).encrypt(plain));
  const cipher = createCipheriv(algorithm, key, nonce, { authTagLength: tagBytes });
  const chunk = cipher.update(plain);
  cipher.final();
  cipher.getAuthTag().copy(into, chunk.copy(into));
  free(chunk);
}

/** Throws unless its tag is right. */
export function decryptChunk(key: Buffer, nonce: Buffer, stored: Buffer): Buffer {
  if (!isNative) return Buffer.from(chacha20poly1305(key, nonce).decrypt(stored));
  const decipher = createDecipheriv(algorithm, key, nonce, { authTagLength: tagBytes });
  const plain = decipher.setAuthTag(stored.subarray(-tagBytes)).update(stored.subarray(0, -tagBytes));
  decipher.final();
  return plain;
}
