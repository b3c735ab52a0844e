// Compares what the seals of one VM need with one listing of what the store has.

import pMap from 'p-map';
import {
  damageKey,
  dataFolder,
  markKey,
  marksFolder,
  numberIn,
  parseKey,
  partKey,
  shortId,
} from '../../../../../vault/names.ts';
import type { Listed, ObjectStore, ObjectVersion } from '../../../../../vault/objectStore.ts';
import { isDamage } from '../../repository/trouble.ts';
import { chainOf, pointsIn, type Sealed, type SealedPoint, type Seals } from './chains.ts';
import { type Layer, neededBy, type Readable, type StoredObject } from './layers.ts';

export interface Inventory {
  /** The points that have all their objects, and no damage that a verification has found. */
  intact: SealedPoint[];
  /** The keys of needed objects that are gone or marked as damaged. */
  lost: Set<string>;
  /** The lost keys that have no mark yet. One of a list stands for all its parts. */
  unmarked: string[];
  /** Objects and marks that none of the seals needs. */
  unneeded: Listed[];
  /** The samples are a few of the objects that each point needs. */
  samples: Map<Sealed, ObjectVersion[]>;
}

/** Bounds the memory. The next inventory finds more. */
export const mostUnneeded = 100_000;
/** If a layer has lost more parts, one mark on its list or seal stands for all. */
const mostMarksInLayer = 16;
const sampledObjects = 8;

/** Objects that some points need. */
export interface Group {
  /** Undefined for seals, and what tells a watcher of a point's needs. */
  object: StoredObject | undefined;
  load: () => Promise<StoredObject[]>;
  users: { point: Sealed; isUsed: Layer['isUsed'] }[];
}

/** Each layer of these points once, by its name. `unreadable`: the points whose own seal is damaged or gone. */
export async function groupsOf(
  vault: Readable,
  seals: Seals,
  points: readonly Sealed[],
): Promise<{ groups: Map<string, Group>; unreadable: Sealed[] }> {
  const groups = new Map<string, Group>();
  const unreadable: Sealed[] = [];
  const add = async (point: Sealed): Promise<void> => {
    try {
      const { layers, others } = await neededBy(vault, seals, point);
      const rest = others.filter(({ key }) => key.startsWith(dataFolder));
      const users = [{ point, isUsed: () => true }];
      groups.set(point.fingerprint, { object: undefined, load: async () => rest, users });
      for (const { name, object, load, isUsed } of layers) {
        const group = groups.get(name) ?? { object, load, users: [] };
        group.users.push({ point, isUsed });
        groups.set(name, group);
      }
    } catch (error) {
      if (!isDamage(error)) throw error;
      unreadable.push(point);
    }
  };
  await pMap(points, add, { concurrency: 4 });
  return { groups, unreadable };
}

export const usersOf = ({ users }: Group, index: number): Sealed[] =>
  users.flatMap(({ point, isUsed }) => (isUsed(index) ? point : []));

/** 53 bits of a text, which take a fraction of its memory. A VM may have millions of objects. */
function numberFor(text: string): number {
  let [one, other] = [0x811c_9dc5, 0x9e37_79b9];
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    one = Math.imul(one ^ code, 0x0100_0193);
    other = Math.imul(other + code, 0x85eb_ca6b) ^ (other >>> 15);
  }
  return (one >>> 11) * 2 ** 32 + (other >>> 0);
}

const exactly = ({ key, version, bytes }: ObjectVersion & { bytes: number }): number =>
  numberFor(`${key} ${version} ${bytes}`);
/** Stands for the version of an object once the listing has shown it. */
const found = -1;

export async function marksOf(store: ObjectStore, uuid: string): Promise<Listed[]> {
  const marks: Listed[] = [];
  for await (const mark of store.list(marksFolder(uuid)))
    if (!mark.isMarker && marks.push(mark) === mostUnneeded) break;
  return marks;
}

/** Lists the objects of one point. `missing`: the keys of those of `objects` that it lacks. `next`: a number that none has. */
export async function compareOwn(
  store: ObjectStore,
  id: string,
  objects: readonly (ObjectVersion & { bytes: number })[],
): Promise<{ missing: string[]; next: number }> {
  const missing = new Map(objects.map((object) => [exactly(object), object.key]));
  let next = 0;
  for await (const object of store.list(partKey(id, ''))) {
    if (!object.isMarker) missing.delete(exactly(object));
    // An intruder could otherwise use up the numbers.
    const number = numberIn(object.key) ?? 0;
    if (number < objects.length + mostUnneeded) next = Math.max(next, number + 1);
  }
  return { missing: [...missing.values()], next };
}

/** `onListed` gets all that the store has below `data/UUID`. */
export async function takeInventory(
  vault: Readable,
  uuid: string,
  seals: Seals,
  onListed: (object: Listed) => void = () => undefined,
): Promise<Inventory> {
  const points = pointsIn(seals);
  const { groups, unreadable } = await groupsOf(vault, seals, points);
  const marks = await marksOf(vault.store, uuid);
  const stock = new Stock(uuid, new Set(marks.map(({ key }) => key)), unreadable);
  await pMap(groups.values(), (group) => stock.expect(group), { concurrency: 4 });

  const unneeded: Listed[] = [];
  const markedPoints = new Set<string>();
  for await (const object of vault.store.list(`${dataFolder}${uuid}/`)) {
    onListed(object);
    if (stock.tick(object)) continue;
    const id = parseKey(object.key)?.id;
    const isMark =
      id !== undefined && object.key === damageKey(id) && points.some((point) => point.id === id);
    if (isMark && !object.isMarker) markedPoints.add(id);
    if (!isMark && id !== undefined && unneeded.length < mostUnneeded) unneeded.push(object);
  }
  if (!stock.isComplete) for (const group of groups.values()) await stock.findLosses(group);

  const isIntact = (point: Sealed): boolean => {
    const chain = chainOf(seals, point);
    return (
      chain[0]?.base === null && !stock.broken.has(point) && chain.every(({ id }) => !markedPoints.has(id))
    );
  };
  const { lost, unmarked, samples, usedMarks } = stock;
  // A seal or list may be unreadable only today. Its objects are unknown, and so is whether the marks are still of use.
  const doubted = stock.isPartlyUnknown ? [...stock.broken] : [];
  const spared = new Set(doubted.flatMap(({ id, uses }) => [shortId(id), ...Object.keys(uses)]));
  const staleMarks = stock.isPartlyUnknown ? [] : marks.filter(({ key }) => !usedMarks.has(key));
  const surely = unneeded.filter(({ key }) => !spared.has(shortId(parseKey(key)?.id ?? '')));
  return { intact: points.filter(isIntact), lost, unmarked, samples, unneeded: [...surely, ...staleMarks] };
}

/** What the points need, and what of it has been seen. */
class Stock {
  readonly broken: Set<Sealed>;
  readonly lost = new Set<string>();
  readonly unmarked: string[] = [];
  readonly usedMarks = new Set<string>();
  readonly samples = new Map<Sealed, ObjectVersion[]>();
  isPartlyUnknown: boolean;
  readonly #uuid: string;
  readonly #marks: ReadonlySet<string>;
  /** The version that is needed, by its key. Both are numbers. */
  readonly #needed = new Map<number, number>();
  /** How many objects the samples of each point were drawn from. */
  readonly #offered = new Map<Sealed, number>();

  constructor(uuid: string, marks: ReadonlySet<string>, unreadable: readonly Sealed[]) {
    this.#uuid = uuid;
    this.#marks = marks;
    this.broken = new Set(unreadable);
    this.isPartlyUnknown = unreadable.length > 0;
  }

  get isComplete(): boolean {
    for (const version of this.#needed.values()) if (version !== found) return false;
    return true;
  }

  async expect(group: Group): Promise<void> {
    const { object, users } = group;
    const everyone = users.map(({ point }) => point);
    if (object?.key.startsWith(dataFolder) === true) this.#need(object);
    if (object !== undefined && this.#isMarked(object)) this.#lose(object, everyone);
    const objects = await this.#load(group);
    objects.forEach((each, index) => {
      if (!users.some(({ isUsed }) => isUsed(index))) return;
      this.#need(each);
      if (this.#isMarked(each)) this.#lose(each, usersOf(group, index));
    });
    for (const { point, isUsed } of users) {
      const used = objects.filter((_each, index) => isUsed(index));
      this.#offer(point, used[Math.floor(Math.random() * used.length)]);
    }
  }

  /** True if an object of this name is needed. */
  tick(object: Listed): boolean {
    const key = numberFor(object.key);
    const version = this.#needed.get(key);
    if (version !== undefined && !object.isMarker && version === exactly(object))
      this.#needed.set(key, found);
    return version !== undefined;
  }

  async findLosses(group: Group): Promise<void> {
    const isGone = ({ key }: StoredObject): boolean => (this.#needed.get(numberFor(key)) ?? found) !== found;
    const gone: string[] = [];
    const { object, users } = group;
    (await this.#load(group)).forEach((each, index) => {
      if (!isGone(each) || !users.some(({ isUsed }) => isUsed(index))) return;
      if (!this.#isMarked(each)) gone.push(each.key);
      this.#lose(each, usersOf(group, index));
    });
    if (object === undefined || (!isGone(object) && gone.length <= mostMarksInLayer))
      this.unmarked.push(...gone);
    else this.#loseWhole(group);
  }

  async #load(group: Group): Promise<StoredObject[]> {
    try {
      return await group.load();
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.isPartlyUnknown = true;
      this.#loseWhole(group);
      return [];
    }
  }

  #loseWhole({ object, users }: Group): void {
    if (object === undefined) return;
    if (!this.lost.has(object.key) && !this.#isMarked(object)) this.unmarked.push(object.key);
    this.#lose(
      object,
      users.map(({ point }) => point),
    );
  }

  #need(object: StoredObject): void {
    this.#needed.set(numberFor(object.key), exactly(object));
  }

  #isMarked({ key }: StoredObject): boolean {
    const mark = this.#marks.size === 0 ? '' : markKey(this.#uuid, key);
    if (this.#marks.has(mark)) this.usedMarks.add(mark);
    return this.#marks.has(mark);
  }

  #lose({ key }: StoredObject, users: readonly Sealed[]): void {
    this.lost.add(key);
    for (const point of users) this.broken.add(point);
  }

  /** Each layer has the same chance, since the parts of one layer are locked together. */
  #offer(point: Sealed, object: ObjectVersion | undefined): void {
    if (object === undefined) return;
    const samples = this.samples.get(point) ?? [];
    const count = (this.#offered.get(point) ?? 0) + 1;
    this.#offered.set(point, count);
    const place = count <= sampledObjects ? count - 1 : Math.floor(Math.random() * count);
    if (place < sampledObjects) samples[place] = { key: object.key, version: object.version };
    this.samples.set(point, samples);
  }
}
