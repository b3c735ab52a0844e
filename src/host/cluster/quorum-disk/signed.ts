import { createHmac, timingSafeEqual } from 'node:crypto';
import { z } from 'zod';
import { parseJson } from '../../util/json.ts';
import { ParseCache } from '../../util/parseCache.ts';
import { canonical } from './format.ts';

/** The kind of a signed text. The signature covers it, so one kind cannot be passed off as another. */
export type SealedKind =
  | 'run-record'
  | 'moved'
  | 'guests'
  | 'journal'
  | 'member'
  | 'vmware'
  | 'copies'
  | 'disk-copy'
  | 'replica'
  | 'vmware-vm';

export type Opened = { state: 'good'; body: unknown } | { state: 'tampered' | 'unreadable'; cause: string };

const sealedSchema = z.object({ body: z.unknown(), hmac: z.string().regex(/^[0-9a-f]{64}$/) });

/** One line of JSON with an HMAC-SHA256, made with the cluster key, over the kind and the whole body. */
export function seal(kind: SealedKind, body: object, key: Buffer): string {
  // Values that JSON leaves out, such as undefined, must not be signed either.
  const text = JSON.stringify(body);
  return `{"body":${text},"hmac":"${sign(kind, JSON.parse(text), key).toString('hex')}"}`;
}

const known = new ParseCache<Opened>();

/** Never throws. `unreadable`: not in this format, for example because it was cut short. */
export const unseal = (kind: SealedKind, text: string, key: Buffer): Opened =>
  known.of(`${kind} ${key.toString('base64')} ${text}`, () => open(kind, text, key));

function open(kind: SealedKind, text: string, key: Buffer): Opened {
  const parsed = sealedSchema.safeParse(parseJson(text));
  if (!parsed.success) return { state: 'unreadable', cause: 'It is cut short, or was not written by vmcl.' };
  const { body, hmac } = parsed.data;
  if (!timingSafeEqual(Buffer.from(hmac, 'hex'), sign(kind, body, key))) {
    return { state: 'tampered', cause: 'Its signature was not made with the key of this cluster.' };
  }
  return { state: 'good', body };
}

const sign = (kind: SealedKind, body: unknown, key: Buffer): Buffer =>
  createHmac('sha256', key).update(canonical({ kind, body })).digest();
