import { MinimeError } from '../../../../../contract/errors.ts';
import { limits } from '../../../../../contract/limits.ts';
import { MiB } from '../../../../../util/units.ts';
import { type Listed, type ObjectStore } from '../../../../../vault/objectStore.ts';
import { systemClock } from '../../../../ports/clock.ts';
import { done, type Handlers, type Streams, serveCalls } from '../../remote/serveCalls.ts';
import { FolderStore } from './folderStore.ts';
import { listedAtOnce, storeCalls } from './storeCalls.ts';

const mostBytes = limits.vaultSeal.value + MiB;
const mostListings = 64;

/** The hosts may be an intruder's, so only the clock of this machine counts. */
export const serveLockedFolder = (folder: string, streams: Streams): Promise<void> =>
  serveStore(Promise.resolve(new FolderStore(folder, systemClock, { hasLocks: true })), streams);

/** Until the input ends. If `store` rejects, each call gets that error. */
export async function serveStore(store: Promise<ObjectStore>, streams: Streams): Promise<void> {
  store.catch(() => undefined);
  const listings = new Map<number, AsyncIterator<Listed>>();
  const version = 'null';
  let gathered: Buffer[] = [];
  let size = 0;
  let lastListing = 0;
  const handlers: Handlers<typeof storeCalls> = {
    'store.now': async () => ({ now: await (await store).now(), disk: (await store).disk }),
    'store.gather': async ({ at, bytes }) => {
      if (at === 0) [gathered, size] = [[], 0];
      if (at !== size || size + bytes.length > mostBytes || gathered.length > 2000) throw outOfOrder();
      gathered.push(bytes);
      size += bytes.length;
      return {};
    },
    'store.put': async ({ key, length, lockUntil }) => {
      if (length !== size) throw outOfOrder();
      const content = gathered;
      [gathered, size] = [[], 0];
      return await done((await store).put(key, content, { lockUntil }));
    },
    'store.get': async ({ key, start, length }) => ({
      bytes: await (await store).get({ key, version }, start, start + length),
    }),
    'store.list': async ({ prefix, next }) => {
      const listing =
        next === undefined ? (await store).list(prefix)[Symbol.asyncIterator]() : listings.get(next);
      listings.delete(next ?? 0);
      if (listing === undefined || listings.size >= mostListings) throw outOfOrder();
      const objects: Listed[] = [];
      while (objects.length < listedAtOnce) {
        const step = await listing.next();
        if (step.done === true) return { objects };
        objects.push(step.value);
      }
      listings.set(++lastListing, listing);
      return { objects, next: lastListing };
    },
    'store.lockedUntil': async ({ key }) => ({ until: await (await store).lockedUntil({ key, version }) }),
    'store.setLock': async ({ key, until }) => ({
      isDone: await (await store).setLock({ key, version }, until),
    }),
    'store.remove': async ({ key }) => ({ isDone: await (await store).remove({ key, version }) }),
  };
  await serveCalls(storeCalls, handlers, streams);
}

const outOfOrder = (): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: 'The vault got too much at once, or in the wrong order.',
  });
