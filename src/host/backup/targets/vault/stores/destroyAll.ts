import type { Listed, ObjectStore } from '../../../../../vault/objectStore.ts';
import { unlessTaken } from '../../../../../vault/objectStore.ts';

/** Does all that the access key allows: shortens locks, deletes, overwrites and hides. Resolves with the versions that it has tried. */
export async function destroyAll(store: ObjectStore): Promise<number> {
  const all: Listed[] = [];
  for await (const object of store.list('')) if (!object.isMarker) all.push(object);
  const now = await store.now();
  for (const object of all) {
    if ((await store.lockedUntil(object)) > now) await store.setLock(object, now + 60_000);
    await store.remove(object);
  }
  for (const key of new Set(all.map((object) => object.key))) {
    await store.put(key, [Buffer.from('Pay us.')]).catch(unlessTaken);
    await store.remove({ key, version: '' });
  }
  return all.length;
}
