import { toErrorInfo } from '../../../contract/errors.ts';
import { timeLimit } from '../../../util/timeLimit.ts';
import type { ObjectStore } from '../../../vault/objectStore.ts';
import type { Storage } from '../targets/openRepository.ts';
import type { OpenStore } from '../targets/vault/catalog/vault.ts';

export interface Patience {
  signal: AbortSignal;
  /** Asked at each failure. If false, the failure is passed on. */
  isWanted: () => boolean;
  /** Gets a sentence whenever a try has failed, or the store is silent. */
  onWait: (why: string) => void;
}

const pausesS = [1, 2, 5, 10, 30];
/** A client of S3 repeats a request for minutes before it reports a failure. */
const silenceMs = 30_000;

/**
 * Lets the reads of a vault wait while its store is away, however long that takes. The reader above notices nothing, and
 * so downloads nothing again.
 */
export function waitingForStores<T extends Storage>(storage: T, patience: Patience): T {
  const { openStore, host } = storage;
  if (openStore === undefined) return storage;
  const { signal, isWanted, onWait } = patience;
  const patiently: OpenStore = async (vault, options) => {
    const open = (): Promise<ObjectStore> => openStore(vault, { ...options, signal });
    let current: Promise<ObjectStore> | undefined;
    /** Once it is known. Another USB disk has other copies. */
    let disk: string | undefined;
    let answers = 0;
    const waits = `Waiting for the vault ${vault.name}`;
    const attempt = async <R>(work: (store: ObjectStore) => Promise<R>): Promise<R> => {
      for (let tried = 0; ; tried++) {
        signal.throwIfAborted();
        // A connection over SSH does not come back. All reads share the next one.
        current ??= open();
        const [used, before] = [current, answers];
        const silence = timeLimit(silenceMs, () => answers === before && onWait(`${waits} to answer.`));
        let isOpen = false;
        let why = `Plug in the disk ${disk} again.`;
        try {
          const store = await used;
          isOpen = true;
          disk ??= store.disk;
          if (store.disk === disk) return await work(store).finally(() => answers++);
        } catch (error) {
          signal.throwIfAborted();
          const { kind, message, cause } = toErrorInfo(error);
          const isAway = kind === 'unreachable' || kind === 'timeout' || (kind === 'not-found' && !isOpen);
          if (!isAway || !isWanted()) throw error;
          why = [message, cause].filter(Boolean).join(' ');
        } finally {
          silence.cancel();
        }
        if (current === used) current = undefined;
        onWait(`${waits}, and continues when it is back. ${why}`);
        const pauseS = pausesS[Math.min(tried, pausesS.length - 1)] ?? 0;
        await host.clock.sleep(pauseS * 1000, signal).catch(() => signal.throwIfAborted());
      }
    };
    const first = await attempt(async (store) => store);
    const reads: Pick<ObjectStore, 'now' | 'get' | 'list'> = {
      now: () => attempt((store) => store.now()),
      get: (...given) => attempt((store) => store.get(...given)),
      list: (...given) => listAgain(attempt, (store) => store.list(...given)),
    };
    return new Proxy(first, {
      get: (store, name) => {
        const value: unknown = Reflect.get(Object.hasOwn(reads, name) ? reads : store, name);
        return typeof value === 'function' ? value.bind(store) : value;
      },
    });
  };
  return { ...storage, openStore: patiently };
}

/** A listing that is cut off begins again, and passes on only what it has not given yet. */
async function* listAgain<T extends { key: string; version: string }>(
  attempt: <R>(work: (store: ObjectStore) => Promise<R>) => Promise<R>,
  list: (store: ObjectStore) => AsyncIterable<T>,
): AsyncGenerator<T, void> {
  const given = new Set<string>();
  let objects: AsyncIterator<T> | undefined;
  const nextPage = async (store: ObjectStore): Promise<T[]> => {
    const running = objects ?? list(store)[Symbol.asyncIterator]();
    objects = undefined;
    const page: T[] = [];
    while (page.length < 1000) {
      const { done, value } = await running.next();
      if (done === true) break;
      if (!given.has(`${value.key} ${value.version}`)) page.push(value);
    }
    objects = running;
    return page;
  };
  try {
    for (let page = await attempt(nextPage); page.length > 0; page = await attempt(nextPage)) {
      for (const { key, version } of page) given.add(`${key} ${version}`);
      yield* page;
    }
  } finally {
    await objects?.return?.();
  }
}
