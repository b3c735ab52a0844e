import { timeOf } from '../../../../../contract/backups/retention.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { newId, sealKey } from '../../../../../vault/names.ts';
import { isPlausible } from '../../../../util/isPlausible.ts';
import { hostTimeZone } from '../../../../util/timeZone.ts';
import { nameAt } from '../../repository/folder/folderDraft.ts';
import { isDamage } from '../../repository/trouble.ts';
import { type Catalog, compareParts, fetchSeal, intactIn } from '../catalog/catalog.ts';
import {
  chainOf,
  isExposed,
  isFirstOfMonth,
  latestOf,
  lockDate,
  partsOf,
  pointsIn,
  provenDates,
  provenIn,
  type Sealed,
  type SealedPoint,
  shortFingerprint,
} from '../catalog/chains.ts';
import { cachedCatalog } from '../catalog/knownSeals.ts';
import { extendLocks, keepReadme, lockFor, removeExpired } from '../catalog/upkeep.ts';
import { type Vault } from '../catalog/vault.ts';
import { encodeSeal, type Seal } from '../format/seal.ts';

export type Content = Pick<Seal, 'manifest' | 'disks' | 'files'>;

/** The points of one VM in a vault, to which seals are added. */
export class Sealing {
  readonly seals: Map<string, Sealed>;
  readonly #vault: Vault;
  readonly #uuid: string;
  readonly #catalog: Catalog;
  readonly #intact: SealedPoint[];

  private constructor(vault: Vault, uuid: string, catalog: Catalog, intact: SealedPoint[]) {
    this.seals = new Map(catalog.seals);
    this.#vault = vault;
    this.#uuid = uuid;
    this.#catalog = catalog;
    this.#intact = intact;
  }

  static async read(vault: Vault, uuid: string): Promise<Sealing> {
    if (vault.mode === 'read-only')
      throw new MinimeError({
        kind: 'not-permitted',
        message: `${vault.place} was added only for reading.`,
        remedy: 'Open it again with its recovery sheet, for writing.',
      });
    const catalog = await cachedCatalog(vault, uuid, true);
    // Each attempt would otherwise lock another full copy.
    if (catalog.withheld !== undefined) throw catalog.withheld;
    return new Sealing(vault, uuid, catalog, await intactIn(vault.store, uuid, catalog.seals));
  }

  /** Nothing builds on an earlier period, whose keys an intruder may have. */
  get #last(): SealedPoint | undefined {
    return pointsIn(this.seals).findLast(({ period }) => period === this.#vault.keys.period);
  }

  get dates(): Map<Sealed, number> {
    return provenDates(this.seals, provenIn(this.seals, this.#vault));
  }

  /** What the next point can build on. */
  get chain(): Sealed[] {
    const last = this.#last;
    return chainOf(
      this.seals,
      this.#intact.find((seal) => seal === last),
    );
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
   * hosts may do it at once. `lockedUntil`: the date that its own parts have.
   */
  async add(id: string, content: Content, offered: readonly Sealed[], lockedUntil?: number): Promise<Sealed> {
    const vault = this.#vault;
    const { store, retention, exposed } = vault;
    const { manifest } = content;
    const chain = manifest !== undefined && content.disks.every(({ isWhole }) => isWhole) ? [] : offered;
    const trusted = this.#intact.filter(
      (seal) => !isExposed(seal, exposed) && seal.isLocked === (vault.mode === 'locked'),
    );
    const isMonthly =
      manifest !== undefined &&
      retention.months > 0 &&
      isFirstOfMonth(manifest.name, trusted, hostTimeZone());
    // A first copy may have taken days.
    const now = await store.now();
    const until = lockDate(retention, now, isMonthly);
    const seal: Seal = {
      format: 1,
      id,
      number: (this.#last?.number ?? 0) + 1,
      until,
      isLocked: vault.mode === 'locked',
      isMonthly,
      earlier: [...provenIn(this.seals, vault)].map(shortFingerprint),
      base: chain.at(-1)?.fingerprint ?? null,
      exposed,
      ...content,
    };
    const stored = await encodeSeal(seal, vault.keys);
    const { dates } = this;
    for (const needed of chain.filter((each) => (dates.get(each) ?? 0) < until)) {
      await extendLocks(vault, partsOf(needed), until);
      await extendLocks(vault, [needed.object], until);
    }
    if (until !== lockedUntil) await extendLocks(vault, partsOf(seal), until);
    await keepReadme(vault, until);
    const [lost] = (await compareParts(store, this.#uuid, [...chain, seal].flatMap(partsOf))).missing;
    if (lost !== undefined) throw lostPart(vault, lost);
    const object = await store.put(sealKey(id), [stored], { lockUntil: lockFor(vault, until) });
    // A copy counts once it can be read back.
    const sealed = await fetchSeal(vault, {
      ...object,
      bytes: stored.length,
      isMarker: false,
      etag: '',
      at: now,
    });
    this.seals.set(sealed.fingerprint, sealed);
    this.#intact.push(...pointsIn(this.seals).filter((each) => each === sealed));
    return sealed;
  }

  /** Keeps the newest point for as long as a new one would stay. */
  async renew(): Promise<void> {
    const { store, retention, exposed, mode, keys } = this.#vault;
    const now = await store.now();
    const intact = this.newest(now);
    // A damaged one may be all that is left of the VM.
    const newest = intact ?? latestOf(pointsIn(this.seals).filter((seal) => this.dates.has(seal)));
    if (newest === undefined || (this.dates.get(newest) ?? 0) >= lockDate(retention, now)) return;
    if (newest.isLocked !== (mode === 'locked')) return;
    const add = (name: string, chain: Sealed[]): Promise<Sealed> =>
      this.add(newId(this.#uuid, name, keys.period), { disks: [], files: [] }, chain);
    // Some stores date it anew, after which it could be the intruder's. So the new keys vouch for it first,
    // under a name that no watcher takes for the latest.
    if (exposed.some(({ period }) => newest.period <= period)) await add(nameAt(0), []);
    await add(newest.manifest.name, chainOf(this.seals, newest)).catch((error: unknown) => {
      if (intact !== undefined || !isDamage(error)) throw error;
    });
  }

  removeExpired(isFull = false): Promise<number> {
    return removeExpired(this.#vault, this.#uuid, { ...this.#catalog, seals: this.seals }, isFull);
  }
}

const lostPart = ({ place }: Vault, key: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `${place} has lost ${key} during this copy. There is no new point.`,
    remedy: 'Find out who deletes there, such as a lifecycle rule, and copy again.',
  });
