import { createHash, getFips } from 'node:crypto';
import { blake3, isBlake3Quick } from './blake3.ts';

/** The hashes that a list of blocks can have. Lists of different kinds cannot be compared. */
export const hashKinds = ['sha256', 'blake3'] as const;
export type HashKind = (typeof hashKinds)[number];

export const digestOf = (kind: HashKind, data: Uint8Array): Buffer =>
  kind === 'blake3' ? blake3(data) : createHash('sha256').update(data).digest();

const sample = Buffer.alloc(32 * 1024);
const samples = 8;

/** The shortest time is that of a run which nothing has interrupted. */
function leastTime(algorithm: string): number {
  let least = Number.POSITIVE_INFINITY;
  for (let count = 0; count < samples; count++) {
    const start = performance.now();
    createHash(algorithm).update(sample).digest();
    least = Math.min(least, performance.now() - start);
  }
  return least;
}

/**
 * The kind that this machine computes most quickly, and may use: FIPS mode allows only SHA-2. With SHA instructions,
 * SHA-256 takes half the time of SHA-512, and without them one and a half times as long. Unlike the processor's flags,
 * that tells on every architecture whether OpenSSL really uses them.
 */
export const quickestHash = (): HashKind =>
  getFips() === 0 && leastTime('sha256') > leastTime('sha512') && isBlake3Quick() ? 'blake3' : 'sha256';
