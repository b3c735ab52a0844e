import { randomBytes } from 'node:crypto';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { dayMs, hourMs } from '../../../../../util/units.ts';
import { probesFolder } from '../../../../../vault/names.ts';
import type { ObjectStore, ObjectVersion } from '../../../../../vault/objectStore.ts';
import { unlessTaken } from '../../../../../vault/objectStore.ts';
import { isDamage } from '../../repository/trouble.ts';

/**
 * Locks a small object for a day, and tries to destroy it. Resolves with why the store's lock is no good, or with undefined
 * if it holds. Only what then happens to the object counts, not what the store answers.
 */
export async function probeLock(store: ObjectStore): Promise<string | undefined> {
  const now = await store.now();
  for await (const old of store.list(probesFolder)) if (old.at < now - 2 * dayMs) await store.remove(old);
  const key = probesFolder + randomBytes(8).toString('hex');
  const content = randomBytes(64);
  const lockUntil = now + dayMs;
  let object: ObjectVersion;
  try {
    object = await store.put(key, [content], { lockUntil });
  } catch (error) {
    if (toErrorInfo(error).kind !== 'unsupported') throw error;
    object = await store.put(key, [content]);
    await store.get(object, 0, content.length);
    await store.remove(object);
    return 'it has no object lock';
  }
  const isIntact = (): Promise<boolean> =>
    store.get(object, 0, content.length).then(
      (found) => found.equals(content),
      (error: unknown) => (isDamage(error) ? false : Promise.reject(error)),
    );
  const isDated = (await store.lockedUntil(object)) > 0;
  await store.remove(object);
  // Garage takes the request for a lock, and ignores it.
  if (!isDated && !(await isIntact())) return 'it has no object lock';
  if (!(await isIntact())) return 'it has deleted a locked object';
  await store.setLock(object, now + hourMs);
  if ((await store.lockedUntil(object)) < lockUntil) return 'it does not keep the date of a lock';
  await store.setLock(object, lockUntil + hourMs, (cause) => {
    throw mayNotExtend(cause);
  });
  if ((await store.lockedUntil(object)) <= lockUntil) return 'it does not extend locks';
  await store.put(key, [randomBytes(64)], { lockUntil }).catch(unlessTaken);
  await store.remove({ key, version: '' });
  if (!(await isIntact())) return 'it has let a locked object be overwritten';
  for await (const each of store.list(probesFolder))
    if (each.key === key && each.version === object.version) return undefined;
  return 'it has let a locked object be hidden';
}

const mayNotExtend = (cause: string): MinimeError =>
  new MinimeError({
    kind: 'not-permitted',
    message: 'The store locks objects, but this access key may not extend a lock.',
    cause,
    remedy:
      'Allow s3:PutObjectRetention, or writeFileRetentions on Backblaze. If the policy allows it, the store may misread its cap on locks, as OVHcloud does. Then take the policy without the cap: in the dialog, or from "vmcl backup vault policy --no-cap".',
  });
