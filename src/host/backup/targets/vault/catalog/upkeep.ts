import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import pMap from 'p-map';
import { MinimeError } from '../../../../../contract/errors.ts';
import { dayMs } from '../../../../../util/units.ts';
import { damageKey, dataFolder, draftsFolder, parseKey, sealsFolder } from '../../../../../vault/names.ts';
import type { Listed, ObjectStore, ObjectVersion } from '../../../../../vault/objectStore.ts';
import { unlessTaken } from '../../../../../vault/objectStore.ts';
import { readme, readmeKey } from '../../../../../vault/readme.ts';
import type { Catalog } from './catalog.ts';
import { chainOf, expiredIn, expiryTime, provenIn, type Sealed } from './chains.ts';
import type { Vault } from './vault.ts';

const concurrency = 8;
/** Parts without a seal may be those of a first copy over a slow line. */
const abandonedMs = 60 * dayMs;
/** Bounds the memory. The next copy goes on. */
const mostRemoved = 100_000;

export const lockFor = ({ mode }: Vault, until: number): number | undefined =>
  mode === 'locked' ? until : undefined;

/** Resolves once each of them is locked at least until then. */
export async function extendLocks(
  { store, mode, place }: Vault,
  objects: readonly ObjectVersion[],
  until: number,
): Promise<void> {
  const extend = async (object: ObjectVersion): Promise<void> => {
    // A copy that was cut off may have set a later date.
    if ((await store.setLock(object, until)) || (await store.lockedUntil(object)) >= until) return;
    throw new MinimeError({
      kind: 'not-permitted',
      message: `${place} refuses to extend the lock of ${object.key}.`,
      remedy:
        'Allow s3:PutObjectRetention for the access key, and check whether a policy of the bucket limits locks.',
    });
  };
  if (mode === 'locked') await pMap(objects, extend, { concurrency });
}

/** Keeps the way back without Minime for as long as the points. */
export async function keepReadme(vault: Vault, until: number): Promise<void> {
  const { store } = vault;
  const content = Buffer.from(readme);
  for await (const object of store.list(readmeKey)) {
    if (object.key !== readmeKey || object.bytes !== content.length) continue;
    const found = await store.get(object, 0, object.bytes).catch(() => undefined);
    if (found?.equals(content) === true) return await extendLocks(vault, [object], until);
  }
  await store.put(readmeKey, [content], { lockUntil: lockFor(vault, until) }).catch(unlessTaken);
}

/** Deletes the points of a VM whose date has passed, and what abandoned copies have left. Resolves with the number of points. */
export async function removeExpired(
  vault: Vault,
  uuid: string,
  { seals, isUnsure }: Catalog,
  isFull = false,
): Promise<number> {
  const { store } = vault;
  if (isUnsure)
    throw notDeleted(vault, 'A seal that cannot be read here may need them.', 'See "vmcl backup list".');
  const now = await store.now();
  const removed: Sealed[] = [];
  const needed = new Set<Sealed>();
  for (const seal of expiredIn(seals, provenIn(seals, vault), expiryTime(seals, vault, now, isFull))) {
    if (needed.has(seal)) continue;
    if (await removeSeal(vault, seal, now)) removed.push(seal);
    else for (const each of chainOf(seals, seal)) needed.add(each);
  }
  await removeParts(vault, uuid, removed, now);
  return removed.filter(({ manifest }) => manifest !== undefined).length;
}

/** False if it is still locked: a copy that was cut off may have extended it. */
async function removeSeal(vault: Vault, seal: Sealed, now: number): Promise<boolean> {
  const { store } = vault;
  for (const object of await allListed(store, seal.object.key, ({ key }) => key === seal.object.key)) {
    if (await store.remove(object)) continue;
    if (!object.isMarker && (await store.lockedUntil(object)) >= now) return false;
    throw notDeleted(
      vault,
      `It refuses to delete ${object.key}.`,
      'Allow s3:DeleteObjectVersion for the access key.',
    );
  }
  await rm(join(vault.notes, seal.fingerprint), { recursive: true, force: true });
  return true;
}

async function removeParts(
  { store }: Vault,
  uuid: string,
  removed: readonly Sealed[],
  now: number,
): Promise<void> {
  const gone = new Set(removed.map(({ id }) => id));
  // The parts of every seal stay, even those of a seal that our keys cannot decrypt.
  const staying = new Set<string>();
  const keep = (key: string): void => {
    const id = parseKey(key)?.id;
    if (id !== undefined) staying.add(id);
  };
  for await (const { key, isMarker } of store.list(`${sealsFolder}${uuid}/`)) if (!isMarker) keep(key);
  for await (const { key, at } of store.list(`${draftsFolder}${uuid}/`))
    if (at >= now - abandonedMs) keep(key);
  const isLeft = ({ key, at }: Listed): boolean => {
    const id = parseKey(key)?.id;
    // An object whose key has no ID is not a part of a seal, so it stays.
    if (id === undefined) return false;
    return !staying.has(id) && (gone.has(id) || at < now - abandonedMs);
  };
  const remove = async (object: Listed): Promise<void> => {
    // If one part of a seal is still locked, so are its other parts, and they are not tried.
    if (isLeft(object) && !(await store.remove(object))) keep(object.key);
  };
  for (const folder of [draftsFolder, dataFolder])
    await pMap(await allListed(store, `${folder}${uuid}/`, isLeft), remove, { concurrency });
}

/** A listing may lose its place if the version at which a page ended is deleted. */
export async function allListed(
  store: ObjectStore,
  prefix: string,
  isWanted: (object: Listed) => boolean = () => true,
): Promise<Listed[]> {
  const objects: Listed[] = [];
  for await (const object of store.list(prefix)) {
    if (!isWanted(object)) continue;
    objects.push(object);
    if (objects.length === mostRemoved) break;
  }
  return objects;
}

const notDeleted = ({ place }: Vault, cause: string, remedy: string): MinimeError =>
  new MinimeError({
    kind: 'not-permitted',
    message: `Old points in ${place} are not deleted.`,
    cause,
    remedy,
  });

/** The next copy of its VM is then a full one, whichever host makes it. */
export async function markDamaged({ store, mode }: Vault, { id }: Sealed): Promise<void> {
  if (mode !== 'read-only') await store.put(damageKey(id), [Buffer.from('damaged\n')]).catch(unlessTaken);
}

export async function unmarkDamaged({ store, mode }: Vault, { id }: Sealed): Promise<void> {
  if (mode !== 'read-only')
    for (const mark of await allListed(store, damageKey(id))) await store.remove(mark);
}
