import { createHmac, randomBytes, webcrypto } from 'node:crypto';
import { bech32 } from '@scure/base';
import { identityToRecipient } from 'age-encryption';
import { sheetKeyIn, type VaultKeys } from '../contract/backups/vault.ts';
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

/** Accepts any case, spaces anywhere, and the whole sheet. Its checksum finds every key with up to four wrong characters. */
export function typedSheetKey(typed: string): string {
  const key = sheetKeyIn(typed);
  const decoded = bech32.decodeUnsafe(key);
  if (decoded?.prefix === prefix && decoded.words.length === 52) return key;
  throw new MinimeError({
    kind: 'invalid-input',
    message: 'The key of the recovery sheet is mistyped.',
    remedy: 'It begins with AGE-SECRET-KEY-1, and 58 characters follow. None of these is 1, B, I or O.',
  });
}

export const recipientOf = (identity: string): Promise<string> => identityToRecipient(identity);

// Periods are the leaves of a binary tree of keys. The left neighbours of the path to one cover exactly the earlier periods,
// so a new host reads all that is there without ever seeing the sheet's key.
const pathOf = (period: number): string[] => Array.from(period.toString(2).padStart(44, '0'));
const derive = (node: Buffer, steps: readonly string[]): Buffer =>
  steps.reduce((key, step) => createHmac('sha256', key).update(step).digest(), node);

export async function keysForHosts(sheetKey: string, period: number): Promise<VaultKeys> {
  const path = pathOf(period);
  const earlier = path.flatMap((bit, depth) => (bit === '1' ? [[...path.slice(0, depth), '0']] : []));
  const nodes = [...earlier, path].map((steps) => derive(Buffer.from(sheetKey), steps).toString('hex'));
  return { sheetRecipient: await recipientOf(sheetKey), period, nodes };
}

/** `reading`: an identity of age. Throws `storage` for a period after that of `keys`. */
export function keysOfPeriod(
  keys: VaultKeys,
  period: number = keys.period,
): { reading: string; signing: Buffer } {
  const [own, wanted] = [pathOf(keys.period), pathOf(period)];
  const fork = period === keys.period ? own.length : own.findIndex((bit, depth) => bit !== wanted[depth]);
  const node = keys.nodes[own.slice(0, fork).filter((bit) => bit === '1').length];
  if (node === undefined || period > keys.period)
    throw new MinimeError({ kind: 'storage', message: 'it is of newer keys than this host has' });
  const leaf = derive(Buffer.from(node, 'hex'), wanted.slice(fork + 1));
  return { reading: identityOf(derive(leaf, ['reading'])), signing: derive(leaf, ['signing']) };
}
