import { timeOf } from '../../../../../contract/backups/retention.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { newId, sealKey, sealsFolder } from '../../../../../vault/names.ts';
import type { Listed } from '../../../../../vault/objectStore.ts';
import { isPlausible } from '../../../../util/isPlausible.ts';
import { hostTimeZone } from '../../../../util/timeZone.ts';
import { nameAt } from '../../repository/folder/folderDraft.ts';
import type { Manifest } from '../../repository/points/manifest.ts';
import { isDamage } from '../../repository/trouble.ts';
import { type Catalog, fetchSeal, isBadObject } from '../catalog/catalog.ts';
import {
  chainOf,
  isExposed,
  isFirstOfMonth,
  latestOf,
  lockDate,
  pointsIn,
  provenDates,
  provenIn,
  type Sealed,
  type SealedPoint,
  shortFingerprint,
} from '../catalog/chains.ts';
import { compareOwn, groupsOf, type Inventory, marksOf, takeInventory } from '../catalog/inventory.ts';
import { cachedCatalog } from '../catalog/knownSeals.ts';
import { type Layer, neededBy } from '../catalog/layers.ts';
import {
  allListed,
  extendLocks,
  keepReadmes,
  lockFor,
  removeExpired,
  removeUnneeded,
  without,
} from '../catalog/upkeep.ts';
import type { Vault } from '../catalog/vault.ts';
import { encodeSeal, type Seal } from '../format/seal.ts';
import type { BasePoint } from './inherited.ts';
import type { Lists } from './lists.ts';

export interface NewPoint extends Lists, Pick<Seal, 'files'> {
  manifest: Manifest;
}

/** The points of one VM in a vault, to which seals are added. */
export class Sealing {
  readonly seals: Map<string, Sealed>;
  readonly #vault: Vault;
  readonly #uuid: string;
  readonly #catalog: Catalog;
  /** Undefined if the daily check stands in for it. */
  readonly #inventory: Inventory | undefined;
  readonly #intact: SealedPoint[];

  private constructor(vault: Vault, uuid: string, catalog: Catalog, inventory: Inventory | undefined) {
    this.seals = new Map(catalog.seals);
    this.#vault = vault;
    this.#uuid = uuid;
    this.#catalog = catalog;
    this.#inventory = inventory;
    this.#intact = [...(inventory?.intact ?? pointsIn(catalog.seals))];
  }

  /**
   * `isCheckedDaily`: a daily check lists the bucket, marks what it misses, and deletes what has expired. The parts are then
   * listed here only if it has marked any.
   */
  static async read(vault: Vault, uuid: string, isCheckedDaily = false): Promise<Sealing> {
    if (vault.mode === 'read-only')
      throw new MinimeError({
        kind: 'not-permitted',
        message: `${vault.place} was added only for reading.`,
        remedy: 'Open it again with its recovery sheet, for writing.',
      });
    const catalog = await cachedCatalog(vault, uuid, !isCheckedDaily);
    // Each attempt would otherwise lock another full copy.
    if (catalog.withheld !== undefined) throw catalog.withheld;
    const relies =
      isCheckedDaily &&
      pointsIn(catalog.seals).at(-1)?.format !== 1 &&
      (await marksOf(vault.store, uuid)).length === 0;
    return new Sealing(
      vault,
      uuid,
      catalog,
      relies ? undefined : await takeInventory(vault, uuid, catalog.seals),
    );
  }

  /** Nothing builds on an earlier period, whose keys an intruder may have. */
  get #last(): SealedPoint | undefined {
    return pointsIn(this.seals).findLast(({ period }) => period === this.#vault.keys.period);
  }

  get dates(): Map<Sealed, number> {
    return provenDates(this.seals, provenIn(this.seals, this.#vault));
  }

  /** What the next point can build on. `isIntact`: false if that must mend it. */
  async base(): Promise<(BasePoint & { isIntact: boolean }) | undefined> {
    const seal = this.#last;
    if (seal === undefined) return undefined;
    const isIntact = this.#intact.includes(seal);
    // Format 1 marks a point without telling which of its objects is damaged.
    if (!isIntact && seal.format === 1) return undefined;
    try {
      const needed = await neededBy(this.#vault, this.seals, seal);
      return {
        seal,
        chain: chainOf(this.seals, seal),
        needed,
        lost: this.#inventory?.lost ?? new Set(),
        isIntact,
      };
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#intact.splice(0, Number.POSITIVE_INFINITY, ...this.#intact.filter((each) => each !== seal));
      return undefined;
    }
  }

  /** The latest point that can be trusted and restored. One from the future counts only while it is the last. */
  newest(now: number): SealedPoint | undefined {
    const proven = provenIn(this.seals, this.#vault);
    const good = this.#intact.filter((seal) => proven.has(seal));
    return latestOf(
      good.filter((seal) => seal === good.at(-1) || isPlausible(timeOf(seal.manifest.name), now)),
    );
  }

  /**
   * The seal comes last, after all that it needs is locked until its date. So this may be cut off at any step, and two
   * hosts may do it at once. `lockedUntil`: the date that its own objects have.
   */
  async add(id: string, point: NewPoint, base: Sealed | undefined, lockedUntil?: number): Promise<Sealed> {
    const vault = this.#vault;
    const { store, retention, exposed } = vault;
    const { own, inherited, ...content } = point;
    const trusted = this.#intact.filter(
      (seal) => !isExposed(seal, exposed) && seal.isLocked === (vault.mode === 'locked'),
    );
    const isMonthly = retention.months > 0 && isFirstOfMonth(point.manifest.name, trusted, hostTimeZone());
    // A first copy may have taken days.
    const now = await store.now();
    const until = lockDate(retention, now, isMonthly);
    const seal: Seal = { format: 2, ...this.#head(id, until), isMonthly, base: null, ...content };
    const stored = await encodeSeal(seal, vault.keys);
    const isBuiltOn = base !== undefined && inherited.length > 0;
    if (isBuiltOn && (this.dates.get(base) ?? 0) < until) await this.#extend(inherited, until);
    if (until !== lockedUntil) await extendLocks(vault, own, until);
    await this.#keepReadmes(until);
    const [lost] = (await compareOwn(store, id, own)).missing;
    const isWanted = ({ key }: Listed): boolean => key === sealKey(id) || key === base?.object.key;
    const listed = await allListed(store, `${sealsFolder}${this.#uuid}/`, isWanted);
    const ofOtherHost = await this.#firstGood(listed.filter(({ key }) => key === sealKey(id)));
    if (ofOtherHost !== undefined) return ofOtherHost;
    if (lost !== undefined) throw lostPart(vault, lost);
    const isBase = ({ key, version }: Listed): boolean =>
      key === base?.object.key && version === base.object.version;
    // Parts are deleted only after the last seal that needs them.
    if (isBuiltOn && !listed.some(isBase)) throw lostPart(vault, base.object.key);
    return await this.#put(id, stored, { until, now });
  }

  /** Keeps the newest point for as long as a new one would stay. */
  async renew(): Promise<void> {
    const vault = this.#vault;
    const { store, retention, exposed, mode, keys } = vault;
    const now = await store.now();
    const until = lockDate(retention, now);
    const intact = this.newest(now);
    // A damaged one may be all that is left of the VM.
    const newest = intact ?? latestOf(pointsIn(this.seals).filter((seal) => this.dates.has(seal)));
    if (newest === undefined || (this.dates.get(newest) ?? 0) >= until) return;
    if (newest.isLocked !== (mode === 'locked')) return;
    // Such a seal has nothing of format 2, so earlier releases know what it keeps of theirs.
    const add = async (name: string, base: string | null): Promise<void> => {
      const id = newId(this.#uuid, name, keys.period);
      const seal: Seal = {
        format: 1,
        ...this.#head(id, until),
        isMonthly: false,
        base,
        disks: [],
        files: [],
      };
      await this.#put(id, await encodeSeal(seal, keys), { until, now });
    };
    // Some stores date it anew, after which it could be the intruder's. So the new keys vouch for it first,
    // under a name that no watcher takes for the latest.
    if (exposed.some(({ period }) => newest.period <= period)) await add(nameAt(0), null);
    try {
      const { layers, others } = await neededBy(vault, this.seals, newest);
      await this.#extend(layers, until);
      await extendLocks(vault, others, until, this.#inventory?.lost);
      await this.#keepReadmes(until);
      await add(newest.manifest.name, newest.fingerprint);
    } catch (error) {
      if (intact !== undefined || !isDamage(error)) throw error;
    }
  }

  /**
   * Resolves with the number of points that it has deleted. Their parts go with the next inventory, which is taken at once
   * only if the store is full.
   */
  async removeExpired(isFull = false): Promise<number> {
    const vault = this.#vault;
    if (this.#inventory === undefined && !isFull) return 0;
    const { isUnsure } = this.#catalog;
    const removed = await removeExpired(vault, { seals: this.seals, isUnsure }, isFull);
    const isFresh = isFull || (removed.length > 0 && vault.store.isBilled !== true);
    const seals = isFresh ? without(this.seals, removed) : this.#catalog.seals;
    const inventory = isFresh ? await takeInventory(vault, this.#uuid, seals) : this.#inventory;
    if (inventory !== undefined)
      await removeUnneeded(vault, this.#uuid, { seals, isUnsure, removed }, inventory);
    return removed.filter(({ manifest }) => manifest !== undefined).length;
  }

  #head(
    id: string,
    until: number,
  ): Pick<Seal, 'id' | 'number' | 'until' | 'isLocked' | 'earlier' | 'exposed'> {
    const vault = this.#vault;
    return {
      id,
      number: (this.#last?.number ?? 0) + 1,
      until,
      isLocked: vault.mode === 'locked',
      earlier: [...provenIn(this.seals, vault)].map(shortFingerprint),
      exposed: vault.exposed,
    };
  }

  /** Leaves out what a point with a later date needs too, which is most of the parts if there are monthly points. */
  async #extend(layers: readonly Layer[], until: number): Promise<void> {
    const vault = this.#vault;
    if (vault.mode !== 'locked') return;
    const { dates } = this;
    const longer = pointsIn(this.seals).filter((seal) => seal.isLocked && (dates.get(seal) ?? 0) >= until);
    const { groups } = await groupsOf(vault, this.seals, longer);
    for (const { name, object, list, load, isUsed } of layers) {
      const { users = [] } = groups.get(name) ?? {};
      const isDue = (index: number): boolean => isUsed(index) && !users.some((user) => user.isUsed(index));
      const parts = (await load()).filter((_part, index) => isDue(index));
      const due = list === undefined || users.length > 0 ? parts : [...parts, object];
      await extendLocks(vault, due, until, this.#inventory?.lost);
    }
  }

  /** They have the date of every point of format 2. Some stores list all objects to find a name that is no folder. */
  async #keepReadmes(until: number): Promise<void> {
    const isKept = [...this.dates].some(
      ([seal, date]) => seal.format === 2 && seal.period === this.#vault.keys.period && date >= until,
    );
    if (!isKept) await keepReadmes(this.#vault, until);
  }

  /** Another host may have finished the same copy. A second seal of that name would look like the work of an intruder. */
  async #firstGood(versions: readonly Listed[]): Promise<Sealed | undefined> {
    for (const object of versions.filter(({ isMarker }) => !isMarker).reverse()) {
      try {
        return this.#keep((await fetchSeal(this.#vault, object)).sealed);
      } catch (error) {
        if (!isBadObject(error)) throw error;
      }
    }
    return undefined;
  }

  async #put(id: string, stored: Buffer, { until, now }: { until: number; now: number }): Promise<Sealed> {
    const vault = this.#vault;
    const object = await vault.store.put(sealKey(id), [stored], { lockUntil: lockFor(vault, until) });
    // A copy counts once it can be read back.
    const { sealed } = await fetchSeal(vault, {
      ...object,
      bytes: stored.length,
      isMarker: false,
      etag: '',
      at: now,
    });
    return this.#keep(sealed);
  }

  #keep(sealed: Sealed): Sealed {
    this.seals.set(sealed.fingerprint, sealed);
    this.#intact.push(...pointsIn(this.seals).filter((each) => each === sealed));
    return sealed;
  }
}

const lostPart = ({ place }: Vault, key: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `${place} has lost ${key} during this copy. There is no new point.`,
    remedy: 'Find out who deletes there, such as a lifecycle rule, and copy again.',
  });
