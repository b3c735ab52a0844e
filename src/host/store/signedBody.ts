import type { z } from 'zod';
import { readStored, type Stored } from '../../contract/stored/stored.ts';
import { type SealedKind, unseal } from '../cluster/quorum-disk/signed.ts';

/**
 * Checks the signature and the shape of a text that hosts store for each other, and returns its body whole,
 * with the fields that this release does not know. A host that voted for a part of the body would make the
 * writer believe that a majority has the rest. So `schema` must not fill in or change any value.
 */
export function openWhole<T>(kind: SealedKind, text: string, key: Buffer, schema: z.ZodType<T>): Stored<T> {
  const opened = unseal(kind, text, key);
  if (opened.state !== 'good') return { state: 'damaged', cause: opened.cause };
  const found = readStored(opened.body, schema);
  return found.state === 'good' ? { state: 'good', value: opened.body as T } : found;
}
