// What a mock bucket holds. Names are ordered by their code units, which is the order of S3 for ASCII.

export interface MockVersion {
  key: string;
  version: string;
  bytes: number;
  at: number;
  /** The end of its lock. */
  until?: number;
  etag?: string;
  isMarker?: boolean;
  /** Without it, a download gives zeros. */
  content?: Buffer;
}

interface Run {
  count: number;
  at: (index: number) => MockVersion;
  first: string;
  last: string;
}

/** The first index below `count` for which this holds, or `count`. */
function firstWhere(count: number, holds: (index: number) => boolean): number {
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

export class MockObjects {
  /** The latest version comes first. An entry, even an empty one, hides the same name in a run. */
  readonly #versions = new Map<string, MockVersion[]>();
  readonly #keys: string[] = [];
  readonly #runs: Run[] = [];

  /**
   * Adds objects that take no memory: `at` makes one whenever it is needed. Their names must rise with the index. Stored
   * objects may lie between them, those of another such run may not.
   */
  addListed(count: number, at: Run['at']): void {
    if (count === 0) return;
    const run = { count, at, first: at(0).key, last: at(count - 1).key };
    const place = this.#runFrom(run.first);
    const next = this.#runs[place];
    if (run.last < run.first || (next !== undefined && next.first <= run.last))
      throw new Error(`The names from ${run.first} to ${run.last} do not rise, or overlap with another run.`);
    this.#runs.splice(place, 0, run);
  }

  /** The versions of a name, the latest first. Changes to the list and to its entries last. */
  of(key: string): MockVersion[] {
    const known = this.#versions.get(key);
    if (known !== undefined) return known;
    const [listed] = this.#listedFrom(key);
    const versions = listed?.key === key ? [listed] : [];
    this.#versions.set(key, versions);
    this.#keys.splice(this.#keyFrom(key), 0, key);
    return versions;
  }

  /** All versions in the order of a listing, from this name on. */
  *from(start = ''): Generator<MockVersion, void> {
    let index = this.#keyFrom(start);
    for (const listed of this.#listedFrom(start)) {
      let isHidden = false;
      for (let key = this.#keys[index]; key !== undefined && key <= listed.key; key = this.#keys[++index]) {
        isHidden = key === listed.key;
        yield* this.of(key);
      }
      if (!isHidden) yield listed;
    }
    for (let key = this.#keys[index]; key !== undefined; key = this.#keys[++index]) yield* this.of(key);
  }

  *#listedFrom(start: string): Generator<MockVersion, void> {
    for (let place = this.#runFrom(start); place < this.#runs.length; place++) {
      const { count, at, first } = this.#runs[place] as Run;
      const begin = first >= start ? 0 : firstWhere(count, (index) => at(index).key >= start);
      for (let index = begin; index < count; index++) yield at(index);
    }
  }

  #keyFrom(start: string): number {
    return firstWhere(this.#keys.length, (index) => (this.#keys[index] as string) >= start);
  }

  #runFrom(start: string): number {
    return firstWhere(this.#runs.length, (index) => (this.#runs[index] as Run).last >= start);
  }
}
