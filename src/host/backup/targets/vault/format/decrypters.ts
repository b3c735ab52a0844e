// Given an identity as text, the library of age imports it into OpenSSL three times for each file, which takes
// longer than decrypting a small part. So each identity is imported once.

import { webcrypto } from 'node:crypto';
import { bech32 } from '@scure/base';
import { Decrypter } from 'age-encryption';
import { LRUCache } from 'lru-cache';

/** These bytes turn 32 raw ones into a private key of X25519 in PKCS #8. Source: RFC 8410, section 10.3. */
const pkcs8Head = Buffer.from('302e020100300506032b656e04220420', 'hex');

/** A chain has one identity for each change of the vault's keys. */
const decrypters = new LRUCache<string, Promise<Decrypter>>({ max: 16 });

export function decrypterOf(identity: string): Promise<Decrypter> {
  const decrypter = decrypters.get(identity) ?? newDecrypter(identity);
  decrypters.set(identity, decrypter);
  return decrypter;
}

async function newDecrypter(identity: string): Promise<Decrypter> {
  const decrypter = new Decrypter();
  // The library knows a key only by the global class, which Node 18 lacks. OpenSSL may also refuse X25519.
  const key = 'CryptoKey' in globalThis ? await imported(identity).catch(() => identity) : identity;
  decrypter.addIdentity(key);
  return decrypter;
}

function imported(identity: string): Promise<webcrypto.CryptoKey> {
  const pkcs8 = Buffer.concat([pkcs8Head, bech32.decodeToBytes(identity).bytes]);
  return webcrypto.subtle.importKey('pkcs8', pkcs8, { name: 'X25519' }, false, ['deriveBits']);
}
