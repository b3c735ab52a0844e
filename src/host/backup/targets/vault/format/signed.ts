import { createHmac, timingSafeEqual } from 'node:crypto';
import { z } from 'zod';
import { type VaultKeys } from '../../../../../contract/backups/vault.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { limits, shownLimit } from '../../../../../contract/limits.ts';
import { NewerError, readStored } from '../../../../../contract/stored/stored.ts';
import { ByteBudget } from '../../../../../util/byteBudget.ts';
import { oneAtATime } from '../../../../../util/queue.ts';
import { keysOfPeriod, recipientOf } from '../../../../../vault/keys.ts';
import { parseKey } from '../../../../../vault/names.ts';
import { type ObjectStore, type ObjectVersion } from '../../../../../vault/objectStore.ts';
import { parseJson } from '../../../../util/json.ts';
import { free, sweep } from '../../../images/deadBuffers.ts';
import { decrypt, encrypt, type Readers } from './age.ts';
import { damage } from './damage.ts';
import { pack, unpack } from './zstd.ts';

// A signed file holds the line `PERIOD HMAC` and JSON, packed and encrypted.

export const periodOf = (key: string): number => parseKey(key)?.period ?? 0;

export async function readersOf(keys: VaultKeys, period: number = keys.period): Promise<Readers> {
  const identity = keysOfPeriod(keys, period).reading;
  return { recipients: [keys.sheetRecipient, await recipientOf(identity)], identity };
}

const lineFor = (json: Buffer, keys: VaultKeys, period: number): Buffer =>
  Buffer.from(
    `${period} ${createHmac('sha256', keysOfPeriod(keys, period).signing).update(json).digest('hex')}\n`,
  );

export async function encodeSigned(key: string, value: object, keys: VaultKeys): Promise<Buffer> {
  const json = Buffer.from(JSON.stringify(value));
  const signed = Buffer.concat([lineFor(json, keys, periodOf(key)), json]);
  if (signed.length <= limits.vaultSeal.value)
    return Buffer.concat(await encrypt(await pack(signed), await readersOf(keys, periodOf(key))));
  throw new MinimeError({
    kind: 'unsupported',
    message: 'This restore point is too large for a vault.',
    cause: `Its seal would have more than ${shownLimit(limits.vaultSeal)}.`,
    remedy: 'Leave its media out of the backup, and copy its next restore point.',
  });
}

/** However many signed files are read at once in this process, they have no more stored bytes than one may have. */
const budget = new ByteBudget(limits.vaultSeal.value);
/** A small file can unpack to the limit, and its JSON takes several times that. */
const decoding = oneAtATime();

/** Downloads a signed file, and holds it only while `decode` runs. */
export async function withSigned<T>(
  store: Pick<ObjectStore, 'get'>,
  object: ObjectVersion & { bytes: number },
  decode: (stored: Buffer) => Promise<T>,
): Promise<T> {
  if (object.bytes === 0 || object.bytes > limits.vaultSeal.value)
    throw damage(`it is empty, or has more than ${shownLimit(limits.vaultSeal)}`);
  return await budget.holding(object.bytes, async () => {
    const stored = await store.get(object, 0, object.bytes);
    return await decoding(() => decode(stored));
  });
}

/** Rejects with `storage` unless the period in its name has signed it. Parses nothing before that is proved. */
export async function decodeSigned<T>(
  key: string,
  stored: Buffer,
  keys: VaultKeys,
  schema: z.ZodType<T>,
): Promise<T> {
  const signed = await unpack(
    await decrypt(stored, keysOfPeriod(keys, periodOf(key)).reading),
    limits.vaultSeal,
  );
  const line = signed.subarray(0, signed.indexOf('\n') + 1);
  const json = signed.subarray(line.length);
  const expected = lineFor(json, keys, periodOf(key));
  if (line.length !== expected.length || !timingSafeEqual(line, expected))
    throw damage('no key of this vault has signed it');
  const size = signed.length;
  const read = readStored(parseJson(json.toString()), schema, 2);
  free(signed);
  // Its text and its parsed JSON take several times as much.
  sweep(size, true);
  if (read.state === 'newer') throw new NewerError(`The file ${key}`, read.cause, 'storage');
  if (read.state !== 'good') throw damage('it cannot be understood');
  return read.value;
}
