import { dayMs } from '../util/units.ts';
import { draftsFolder, parseKey, sealsFolder, secondReadmeKey } from './names.ts';
import type { Listed, ObjectStore } from './objectStore.ts';
import { readmeKey } from './readme.ts';

/** What others have written may be locked for years, so the alarm ends by itself. */
export const touchedForMs = 14 * dayMs;

export const touchedRemedy =
  'Someone has its access key. Replace that, and the keys of the hosts. Locked points are unharmed.';
const hiddenRemedy =
  'Remove any lifecycle rule from the bucket. If it has none, someone has its access key: replace that, and the keys of the hosts. Locked points are unharmed.';

/** False for the probes, and for another vault in a folder of this one. */
const isGuarded = (key: string): boolean =>
  key === readmeKey || key === secondReadmeKey || parseKey(key) !== undefined;

/** Counts the objects that were lately overwritten or hidden. */
export class Touched {
  count = 0;
  /** False while objects were only hidden, as a lifecycle rule does. */
  isIntrusion = false;
  readonly #since: number;

  /** `since`: earlier changes are known. */
  constructor(now: number, since = 0) {
    this.#since = Math.max(since, now - touchedForMs);
  }

  get remedy(): string {
    return this.isIntrusion ? touchedRemedy : hiddenRemedy;
  }

  /** Takes the objects of one listing. Stores list the versions of a name together, the latest first. */
  watcher(): (object: Listed) => void {
    let latest: Listed | undefined;
    let counted = '';
    return (object) => {
      if (!object.isMarker && latest?.key !== object.key) latest = object;
      // A request whose answer was lost leaves an equal version.
      const change = object.isMarker ? object : latest?.etag === object.etag ? undefined : latest;
      if (change === undefined || change.at < this.#since || !isGuarded(object.key)) return;
      this.isIntrusion ||= !change.isMarker;
      if (object.key === counted) return;
      counted = object.key;
      this.count++;
    };
  }

  /** Lists all but the parts. Resolves with the UUIDs of the VMs that have a seal, even a hidden one. */
  async outsideData(store: ObjectStore, onSeal: (seal: Listed) => void = () => undefined): Promise<string[]> {
    const uuids = new Set<string>();
    for (const prefix of ['README', draftsFolder, sealsFolder]) {
      const watch = this.watcher();
      for await (const object of store.list(prefix)) {
        watch(object);
        const uuid = prefix === sealsFolder ? parseKey(object.key)?.uuid : undefined;
        if (uuid === undefined) continue;
        uuids.add(uuid);
        onSeal(object);
      }
    }
    return [...uuids].sort();
  }
}
