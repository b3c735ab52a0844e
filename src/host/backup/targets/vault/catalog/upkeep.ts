import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import pMap from 'p-map';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { dayMs } from '../../../../../util/units.ts';
import {
  damageKey,
  dataFolder,
  draftsFolder,
  markKey,
  marksFolder,
  parseKey,
  sealsFolder,
  secondReadmeKey,
  shortId,
} from '../../../../../vault/names.ts';
import type { Listed, ObjectStore, ObjectVersion } from '../../../../../vault/objectStore.ts';
import { unlessTaken } from '../../../../../vault/objectStore.ts';
import { readme, readmeKey } from '../../../../../vault/readme.ts';
import { secondReadme } from '../../../../../vault/secondReadme.ts';
import { isDamage } from '../../repository/trouble.ts';
import type { Catalog } from './catalog.ts';
import { chainOf, expiredIn, expiryTime, provenIn, type Sealed, type Seals } from './chains.ts';
import { type Inventory, marksOf, mostUnneeded } from './inventory.ts';
import type { Vault } from './vault.ts';

const concurrency = 8;
/** A first copy over a slow line may pause for weeks. */
const abandonedMs = 60 * dayMs;
/** Parts with neither a seal nor a receipt may be the first of a copy that has just begun. */
const unsealedMs = 2 * dayMs;

export const lockFor = ({ mode }: Vault, until: number): number | undefined =>
  mode === 'locked' ? until : undefined;

/** Resolves once each of them is locked at least until then. `lost`: the keys of those that may be gone. */
export async function extendLocks(
  { store, mode, place }: Vault,
  objects: readonly ObjectVersion[],
  until: number,
  lost?: ReadonlySet<string>,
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
  const unlessGone = (object: ObjectVersion): Promise<void> =>
    extend(object).catch((error: unknown) =>
      lost?.has(object.key) === true && isDamage(error) ? undefined : Promise.reject(error),
    );
  if (mode === 'locked') await pMap(objects, unlessGone, { concurrency });
}

/** Keeps the way back without Minime for as long as the points. */
export async function keepReadmes(vault: Vault, until: number): Promise<void> {
  await keepText(vault, readmeKey, readme, until);
  await keepText(vault, secondReadmeKey, secondReadme, until).catch(async (error: unknown) => {
    // A machine over SSH with an earlier release takes no other name at its top.
    if (toErrorInfo(error).kind !== 'not-permitted' || vault.store.largestObject === undefined) throw error;
    await keepText(vault, dataFolder + secondReadmeKey, secondReadme, until);
  });
}

async function keepText(vault: Vault, key: string, text: string, until: number): Promise<void> {
  const { store } = vault;
  const content = Buffer.from(text);
  for await (const object of store.list(key)) {
    if (object.key !== key || object.bytes !== content.length) continue;
    const found = await store.get(object, 0, object.bytes).catch(() => undefined);
    if (found?.equals(content) === true) return await extendLocks(vault, [object], until);
  }
  await store.put(key, [content], { lockUntil: lockFor(vault, until) }).catch(unlessTaken);
}

/** Deletes the seals of a VM whose date has passed, and resolves with them. `removeUnneeded` deletes their parts. */
export async function removeExpired(
  vault: Vault,
  { seals, isUnsure }: Pick<Catalog, 'seals' | 'isUnsure'>,
  isFull = false,
): Promise<Sealed[]> {
  if (isUnsure) throw unsure(vault);
  const now = await vault.store.now();
  const removed: Sealed[] = [];
  const needed = new Set<Sealed>();
  for (const seal of expiredIn(seals, provenIn(seals, vault), expiryTime(seals, vault, now, isFull))) {
    if (needed.has(seal)) continue;
    if (await removeSeal(vault, seal, now)) removed.push(seal);
    else for (const each of chainOf(seals, seal)) needed.add(each);
  }
  return removed;
}

export const without = (seals: Seals, removed: readonly Sealed[]): Seals =>
  new Map([...seals].filter(([, seal]) => !removed.includes(seal)));

const unsure = (vault: Vault): MinimeError =>
  notDeleted(vault, 'A seal that cannot be read here may need them.', 'See "vmcl backup list".');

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

/**
 * Deletes what an inventory has found unneeded, and what abandoned copies have left. `seals`: those that it was taken for.
 * `removed`: those that were deleted before it. A copy may have begun or ended since, so their objects are spared.
 */
export async function removeUnneeded(
  vault: Vault,
  uuid: string,
  { seals, isUnsure, removed }: Pick<Catalog, 'seals' | 'isUnsure'> & { removed: readonly Sealed[] },
  { unneeded }: Pick<Inventory, 'unneeded'>,
): Promise<void> {
  if (isUnsure) throw unsure(vault);
  const { store } = vault;
  const now = await store.now();
  const known = [...seals.values(), ...removed];
  const sealed = new Set(known.flatMap(({ id, uses }) => [shortId(id), ...Object.keys(uses)]));
  const staying = new Set<string | undefined>();
  // The drafts come first: a copy writes its seal before it removes its receipts.
  const receipts = await allListed(store, `${draftsFolder}${uuid}/`);
  for (const { key, at } of receipts) if (at >= now - abandonedMs) staying.add(parseKey(key)?.id);
  // A seal that our keys cannot decrypt may need any part of its period.
  const foreign = new Set<number | undefined>();
  // Two hosts that finish one copy at the same moment seal it under one name, each with its own parts.
  const nameOf = ({ key, version, bytes }: Listed): string => `${key} ${version} ${bytes}`;
  const inventoried = new Set([...seals.values()].map(({ object }) => nameOf(object)));
  for await (const object of store.list(`${sealsFolder}${uuid}/`)) {
    const { id, period } = parseKey(object.key) ?? {};
    if (object.isMarker || id === undefined || inventoried.has(nameOf(object))) continue;
    staying.add(id);
    if (known.every((seal) => seal.period !== period)) foreign.add(period);
  }
  const isLeft = ({ key, at }: Listed): boolean => {
    const { id, period } = parseKey(key) ?? {};
    if (id === undefined) return key.startsWith(marksFolder(uuid));
    return !staying.has(id) && !foreign.has(period) && (sealed.has(shortId(id)) || at < now - unsealedMs);
  };
  const remove = async (object: Listed): Promise<void> => {
    // If one part of a point is still locked, so are most of its others, and they are not tried.
    if (isLeft(object) && !(await store.remove(object))) staying.add(parseKey(object.key)?.id);
  };
  await pMap([...receipts, ...unneeded], remove, { concurrency });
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
    if (objects.length === mostUnneeded) break;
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

/** The next copy of this VM then sends again what these objects held, whichever host makes it. */
export async function markDamaged(
  { store, mode }: Vault,
  uuid: string,
  keys: readonly string[],
): Promise<void> {
  const mark = (key: string): Promise<unknown> =>
    store.put(markKey(uuid, key), [Buffer.from('damaged\n')]).catch(unlessTaken);
  if (mode !== 'read-only') await pMap(keys, mark, { concurrency });
}

/** `good`: the keys of objects that a verification has found good. `points`: the IDs of such points. */
export async function unmarkDamaged(
  { store, mode }: Vault,
  uuid: string,
  { good, points }: { good: Iterable<string>; points: readonly string[] },
): Promise<void> {
  if (mode === 'read-only') return;
  const marks = await marksOf(store, uuid);
  const wrong = new Set(marks.length === 0 ? [] : [...good].map((key) => markKey(uuid, key)));
  const ofPoints = await pMap(points, (id) => allListed(store, damageKey(id)), { concurrency });
  for (const mark of [...marks.filter(({ key }) => wrong.has(key)), ...ofPoints.flat()])
    await store.remove(mark);
}
