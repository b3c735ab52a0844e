// Tells from names and sizes, without a key of the vault, whether the latest point of a VM has all its objects.

import { MinimeError } from '../contract/errors.ts';
import { limits } from '../contract/limits.ts';
import {
  damageKey,
  dataFolder,
  isOfFormat2,
  markKey,
  marksFolder,
  numberIn,
  type ParsedKey,
  parseKey,
  partKey,
} from './names.ts';
import { decodeNeeds, type Needs, needsPrefix, totalsIn } from './needs.ts';
import type { Listed, ObjectStore } from './objectStore.ts';

export interface WatchedData {
  /**
   * `listed`: each object that the point needs was found. `counted`: the objects are enough, by their number or their names.
   * That is all that can be told of format 1, or with an access key that can only list.
   */
  state: 'listed' | 'counted' | 'missing';
  /** A few of its objects, whose locks stand for those of all. One version of each must be locked. */
  samples: Listed[][];
}

/** Takes each object of the VM once, and judges at the end. */
interface Tally {
  /** True if the point needs this object, or may need it. */
  add(object: Listed, of: ParsedKey): boolean;
  isComplete(): boolean;
}

const sampledObjects = 6;
const sampledVersions = 3;
/** Two hosts that finish the same copy write one each, and so does each attempt that was cut off. The latest is tried first. */
const mostNeeds = 8;
const mostMarks = 10_000;

/**
 * `sealed`: all IDs of this VM that have a seal. `latest`: those that its latest point may have, the likeliest first.
 * `onListed` gets all that the store has below `data/UUID`.
 */
export async function watchData(
  store: ObjectStore,
  uuid: string,
  { sealed, latest }: { sealed: ReadonlySet<string>; latest: readonly [ParsedKey, ...ParsedKey[]] },
  onListed: (object: Listed) => void,
): Promise<WatchedData> {
  const { tallies, state } = await talliesFor(store, latest, sealed);
  const drawn = tallies.map(() => new Samples());
  // An object that a host has found damaged counts as gone. A false mark can only raise an alarm.
  const marks = new Set<string>();
  for await (const { key, isMarker } of store.list(marksFolder(uuid)))
    if (!isMarker && marks.add(key).size === mostMarks) break;
  for await (const object of store.list(`${dataFolder}${uuid}/`)) {
    onListed(object);
    const of = object.isMarker ? undefined : parseKey(object.key);
    if (of === undefined || (marks.size > 0 && marks.has(markKey(uuid, object.key)))) continue;
    for (const [index, tally] of tallies.entries()) if (tally.add(object, of)) drawn[index]?.offer(object);
  }
  const samples = drawn[tallies.findIndex((tally) => tally.isComplete())]?.chosen;
  return samples === undefined ? { state: 'missing', samples: [] } : { state, samples };
}

/** A part that a copy has left behind may differ from the needed one only in the random end of its name. */
const stemOf = (key: string): string => key.slice(0, -'00000000.age'.length);

/** Draws some names at random, each with its versions. */
class Samples {
  readonly chosen: Listed[][] = [];
  #versions: Listed[] = [];
  #offered = 0;

  offer(object: Listed): void {
    if (stemOf(this.#versions[0]?.key ?? '') === stemOf(object.key)) {
      // The latest come first, and may be an intruder's.
      this.#versions.splice(0, this.#versions.push(object) - sampledVersions);
      return;
    }
    this.#versions = [object];
    const place =
      this.#offered++ < sampledObjects ? this.#offered - 1 : Math.floor(Math.random() * this.#offered);
    if (place < sampledObjects) this.chosen[place] = this.#versions;
  }
}

async function talliesFor(
  store: ObjectStore,
  ids: readonly [ParsedKey, ...ParsedKey[]],
  sealed: ReadonlySet<string>,
): Promise<{ tallies: Tally[]; state: 'listed' | 'counted' }> {
  const found: Listed[] = [];
  const [latest] = ids;
  for (const { id } of ids) {
    for await (const object of store.list(partKey(id, needsPrefix)))
      if (!object.isMarker && totalsIn(object.key) !== undefined) found.push(object);
    if (found.length > 0) break;
  }
  // Of the versions of a name, the first that was written counts.
  const objects = [...new Map(found.map((object) => [object.key, object])).values()]
    .sort((one, other) => other.at - one.at)
    .slice(0, mostNeeds);
  if (objects.length === 0)
    return { tallies: isOfFormat2(latest.id) ? [] : [byNames(latest, sealed)], state: 'counted' };
  const tallies: Tally[] = [];
  for (const object of objects.filter(({ bytes }) => bytes > 0 && bytes <= limits.vaultAnswer.value)) {
    try {
      const needs = decodeNeeds(await store.get(object, 0, object.bytes));
      if (needs !== undefined) tallies.push(byNeeds(needs));
    } catch (error) {
      if (!(error instanceof MinimeError) || ['unreachable', 'cancelled'].includes(error.kind)) throw error;
      if (error.kind !== 'storage')
        return {
          tallies: objects.map((each) => byTotals(each, parseKey(each.key) ?? latest)),
          state: 'counted',
        };
    }
  }
  return { tallies, state: 'listed' };
}

function byNeeds(needs: Needs): Tally {
  const byId = new Map(needs.map(({ id, bytes, runs }) => [id, { bytes, runs, found: new Set<number>() }]));
  return {
    add: ({ key, bytes }, { id }) => {
      const [wanted, number = -1] = [byId.get(id), numberIn(key)];
      if (wanted?.runs.some(([first, last]) => number >= first && number <= last) !== true) return false;
      wanted.bytes -= bytes;
      wanted.found.add(number);
      return true;
    },
    isComplete: () =>
      [...byId.values()].every(
        ({ bytes, runs, found }) =>
          bytes <= 0 && found.size === runs.reduce((sum, [first, last]) => sum + last - first + 1, 0),
      ),
  };
}

/** Outdated parts count too, so this notices only a large loss. Only the point's own objects are surely needed. */
function byTotals(needs: Listed, latest: ParsedKey): Tally {
  const left = totalsIn(needs.key) ?? { count: 0, bytes: 0 };
  return {
    add: ({ key, bytes }, { period, point }) => {
      if (period === latest.period && point <= latest.point && numberIn(key) !== undefined) {
        left.count--;
        left.bytes -= bytes;
      }
      return key === needs.key;
    },
    isComplete: () => left.count <= 0 && left.bytes <= 0,
  };
}

/** In format 1, the parts of a point are numbered without gaps, and each disk needs a full copy before its changes. */
function byNames(latest: ParsedKey, sealed: ReadonlySet<string>): Tally {
  const points = new Map<
    string,
    { numbers: Set<number>; most: number; whole: Set<string>; changed: Set<string> }
  >();
  // These have format 2, so no point of format 1 builds on them.
  const withNeeds = new Set<string>();
  const damaged = new Set<string>();
  return {
    add: ({ key }, { id, period, point }) => {
      if (isOfFormat2(id) || totalsIn(key) !== undefined) withNeeds.add(id);
      if (key === damageKey(id)) damaged.add(id);
      const [, target = '', kind] = /\/([a-z0-9]+)\.(whole|changes)\./.exec(key) ?? [];
      const number = numberIn(key);
      if (number === undefined || !sealed.has(id) || period > latest.period || point > latest.point)
        return false;
      const found = points.get(id) ?? { numbers: new Set(), most: 0, whole: new Set(), changed: new Set() };
      points.set(id, found);
      found.numbers.add(number);
      found.most = Math.max(found.most, number);
      (kind === 'whole' ? found.whole : found.changed).add(target);
      return false;
    },
    isComplete: () => {
      const open = new Set<string>();
      const done = new Set<string>();
      for (const id of withNeeds) points.delete(id);
      for (const [id, { numbers, most, whole, changed }] of [...points].sort(([one], [other]) =>
        one < other ? 1 : -1,
      )) {
        if (numbers.size !== most + 1 || damaged.has(id)) return false;
        for (const target of changed) if (!done.has(target)) open.add(target);
        for (const target of whole) done.add(target);
        if (done.size > 0 && [...open].every((target) => done.has(target))) return true;
      }
      return false;
    },
  };
}
