import { randomBytes } from 'node:crypto';
import { probesFolder } from '../../../../../vault/names.ts';
import type { Listed, ObjectStore, ObjectVersion } from '../../../../../vault/objectStore.ts';

/**
 * An empty vault inside another. Its objects are numbered below `probes/`, where every store takes their names, no check
 * looks at them, and a later probe deletes them. Nothing is really locked beyond `latestLock`.
 */
export function trialStore(store: ObjectStore, latestLock: number): ObjectStore {
  const prefix = `${probesFolder}${randomBytes(8).toString('hex')}.`;
  const keys: string[] = [];
  const locks = new Map<string, number>();
  const realKey = (key: string): string =>
    prefix + (keys.includes(key) ? keys.indexOf(key) : keys.push(key) - 1);
  const real = ({ key, version }: ObjectVersion): ObjectVersion => ({ key: realKey(key), version });
  return {
    ...(store.largestObject !== undefined && { largestObject: store.largestObject }),
    now: () => store.now(),
    put: async (key, content, options = {}) => {
      const { lockUntil: wanted } = options;
      const lockUntil = wanted === undefined ? undefined : Math.min(wanted, latestLock);
      const { version } = await store.put(realKey(key), content, { ...options, lockUntil });
      locks.set(key, wanted ?? 0);
      return { key, version };
    },
    get: (object, start, end) => store.get(real(object), start, end),
    list: async function* (wanted) {
      const found: Listed[] = [];
      for await (const object of store.list(prefix)) {
        const key = keys[Number(object.key.slice(prefix.length))];
        if (key?.startsWith(wanted) === true) found.push({ ...object, key });
      }
      yield* found.sort((one, other) => Number(one.key > other.key) - Number(one.key < other.key));
    },
    lockedUntil: async ({ key }) => locks.get(key) ?? 0,
    // The probe of the lock has tried an extension.
    setLock: async ({ key }, until) => locks.set(key, until).has(key),
    remove: (object) => store.remove(real(object)),
  };
}
