import { createHmac, randomBytes, webcrypto } from 'node:crypto';
import { bech32 } from '@scure/base';
import { identityToRecipient } from 'age-encryption';
import { LRUCache } from 'lru-cache';
import { sheetCharactersIn, sheetKeyIn, sheetKeyLength } from '../contract/backups/typedFromPaper.ts';
import { type VaultKeys } from '../contract/backups/vault.ts';
import { MinimeError } from '../contract/errors.ts';

const prefix = 'age-secret-key-';
const identityOf = (bytes: Uint8Array): string => bech32.encodeFromBytes(prefix, bytes).toUpperCase();

// Node 18 has no such global, and the library of age needs it.
if (!('crypto' in globalThis)) Object.assign(globalThis, { crypto: webcrypto });
// Up to Node 20, the first use of X25519 there prints a warning that is of no use to an admin. It has no code to disable it by.
const emitWarning = process.emitWarning.bind(process) as (...given: unknown[]) => void;
process.emitWarning = (...given: unknown[]): void => {
  if (!String(given[0]).startsWith('The X25519 Web Crypto')) emitWarning(...given);
};

export const newSheetKey = (): string => identityOf(randomBytes(32));

const isSheetKey = (key: string): boolean => {
  const decoded = bech32.decodeUnsafe(key);
  return decoded?.prefix === prefix && decoded.words.length === 52;
};

/** Takes the key as people copy it from paper, and the whole sheet. Its checksum finds every key with up to four wrong characters. */
export function typedSheetKey(typed: string): string {
  const key = sheetKeyIn(typed);
  if (isSheetKey(key)) return key;
  throw new MinimeError({
    kind: 'invalid-input',
    message: 'The key of the recovery sheet is mistyped.',
    cause: mistakeIn(key, sheetCharactersIn(typed).length),
    remedy: 'It begins with AGE-SECRET-KEY-1, and 58 characters follow. None of these is 1, B, I or O.',
  });
}

/** Says where to look, and corrects nothing: the sheet of another vault must not become a key by guessing. */
function mistakeIn(key: string, length: number): string | undefined {
  const start = key.length - sheetKeyLength;
  for (let at = start; key !== '' && at < key.length; at++) {
    const [before, place] = [key.slice(0, at), at - start + 1];
    if (
      Array.from('QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L').some((char) =>
        isSheetKey(before + char + key.slice(at + 1)),
      )
    )
      return `Character ${place} of the 58 seems to be wrong.`;
    if (isSheetKey(before + key.charAt(at + 1) + key.charAt(at) + key.slice(at + 2)))
      return `Characters ${place} and ${place + 1} of the 58 seem to be swapped.`;
  }
  return length === 0 || length === sheetKeyLength ? undefined : `It has ${length} characters instead of 58.`;
}

export const recipientOf = (identity: string): Promise<string> => identityToRecipient(identity);

// Periods are the leaves of a binary tree of keys. The left neighbours of the path to one cover exactly the earlier periods,
// so a new host reads all that is there without ever seeing the sheet's key.
const pathOf = (period: number): string[] => Array.from(period.toString(2).padStart(44, '0'));
const derive = (node: Buffer, steps: readonly string[]): Buffer =>
  steps.reduce((key, step) => createHmac('sha256', key).update(step).digest(), node);

// The sheet's key is longer than a block of SHA-256, so HMAC takes its SHA-256 instead. That hash is therefore the root of all
// keys: never store or show it, not even as a fingerprint of the sheet.
export async function keysForHosts(sheetKey: string, period: number): Promise<VaultKeys> {
  const path = pathOf(period);
  const earlier = path.flatMap((bit, depth) => (bit === '1' ? [[...path.slice(0, depth), '0']] : []));
  const nodes = [...earlier, path].map((steps) => derive(Buffer.from(sheetKey), steps).toString('hex'));
  return { sheetRecipient: await recipientOf(sheetKey), period, nodes };
}

interface PeriodKeys {
  /** An identity of age. */
  reading: string;
  signing: Buffer;
}

/** Every object of a vault asks for the keys of its period, and deriving them takes up to 45 hashes. */
const derived = new WeakMap<VaultKeys, LRUCache<number, PeriodKeys>>();

/** Throws `storage` for a period after that of `keys`. */
export function keysOfPeriod(keys: VaultKeys, period: number = keys.period): PeriodKeys {
  const known =
    derived.get(keys) ?? new LRUCache({ max: 16, memoMethod: (wanted: number) => deriveKeys(keys, wanted) });
  derived.set(keys, known);
  return known.memo(period);
}

function deriveKeys(keys: VaultKeys, period: number): PeriodKeys {
  const [own, wanted] = [pathOf(keys.period), pathOf(period)];
  const fork = period === keys.period ? own.length : own.findIndex((bit, depth) => bit !== wanted[depth]);
  const node = keys.nodes[own.slice(0, fork).filter((bit) => bit === '1').length];
  if (node === undefined || period > keys.period)
    throw new MinimeError({ kind: 'storage', message: 'it is of newer keys than this host has' });
  const leaf = derive(Buffer.from(node, 'hex'), wanted.slice(fork + 1));
  return { reading: identityOf(derive(leaf, ['reading'])), signing: derive(leaf, ['signing']) };
}
