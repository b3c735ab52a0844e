import pMap from 'p-map';
import { type SealView } from '../../../../contract/backups/vault.ts';
import { hourMs } from '../../../../util/units.ts';
import { type ObjectStore } from '../../../../vault/objectStore.ts';
import { Touched, touchedForMs } from '../../../../vault/touched.ts';
import { isBadObject } from './catalog/catalog.ts';
import {
  latestOf,
  pointsIn,
  provenDates,
  provenIn,
  type Sealed,
  type SealedPoint,
  shortFingerprint,
} from './catalog/chains.ts';
import { takeInventory } from './catalog/inventory.ts';
import { cachedCatalog, knownVms } from './catalog/knownSeals.ts';
import { markDamaged, removeExpired, removeUnneeded, without } from './catalog/upkeep.ts';
import { type Vault } from './catalog/vault.ts';
import { probeLock } from './stores/probeLock.ts';

export interface VmInVault {
  uuid: string;
  points: number;
  /** Those that may be an intruder's. */
  unproven: number;
  /** The latest proven point, with the shortest lock that the store tells of its seal and of a sample of its parts. */
  last?: ({ vm: string; name: string; isWhole: boolean } & SealView) | undefined;
}

export interface CheckOptions {
  probes: boolean;
  /** The daily check gives this. It then deletes what has expired, and reports its trouble here. */
  tidies?: ((work: () => Promise<unknown>) => Promise<void>) | undefined;
}

/**
 * Compares what the store lists with what the seals need, and reads some locks of each point. Lists each part once, and
 * downloads no data. Marks what is gone, so that the next copy sends it again.
 */
export async function checkVault(
  vault: Vault,
  { probes, tidies }: CheckOptions,
): Promise<{ vms: VmInVault[]; problems: string[] }> {
  const { store } = vault;
  const now = await store.now();
  // An intrusion that was answered with new keys is no news.
  const touched = new Touched(now, Math.max(0, ...vault.exposed.map(({ period }) => period)));
  const uuids = new Set([...(await touched.outsideData(store)), ...(await knownVms(vault))]);
  const ofLock = probes && vault.mode === 'locked' ? await probeAgain(store) : [];
  const vms: VmInVault[] = [];
  const problems: string[] = [];
  for (const uuid of uuids) {
    try {
      const { faults, ...vm } = await checkVm(vault, uuid, { now, touched, tidies });
      if (vm.points > 0) vms.push(vm);
      problems.push(...faults.map((fault) => `${vm.last?.vm ?? uuid}: ${fault}`));
    } catch (error) {
      // Trouble with one VM must not keep the others from being checked.
      if (!isBadObject(error)) throw error;
      problems.push(`${error.message} ${error.info.remedy ?? ''}`);
    }
  }
  const ofTouch =
    touched.count === 0 ? [] : [`Objects were overwritten or hidden: ${touched.count}. ${touched.remedy}`];
  return { vms, problems: [...new Set([...ofLock, ...ofTouch, ...problems])] };
}

/** A store that is full must still be checked, and lose its old points. */
const probeAgain = (store: ObjectStore): Promise<string[]> =>
  probeLock(store).then(
    (flaw) =>
      flaw === undefined ? [] : [`Its lock no longer holds: ${flaw}. Set up a vault in another store.`],
    (error: unknown) =>
      isBadObject(error) ? [`Its lock cannot be probed. ${error.info.message}`] : Promise.reject(error),
  );

async function checkVm(
  vault: Vault,
  uuid: string,
  { now, touched, tidies }: Pick<CheckOptions, 'tidies'> & { now: number; touched: Touched },
): Promise<VmInVault & { faults: string[] }> {
  const catalog = await cachedCatalog(vault, uuid, true);
  const { unusable, unusableAt, gone, withheld, isUnsure } = catalog;
  if (withheld !== undefined) throw withheld;
  const removed: Sealed[] = [];
  await tidies?.(async () => removed.push(...(await removeExpired(vault, catalog))));
  const seals = without(catalog.seals, removed);
  const inventory = await takeInventory(vault, uuid, seals, touched.watcher());
  await tidies?.(() => removeUnneeded(vault, uuid, { seals, isUnsure, removed }, inventory));
  // A store that is full takes no marks. The problem is reported all the same.
  await markDamaged(vault, uuid, inventory.unmarked).catch(
    (error: unknown) => isBadObject(error) || Promise.reject(error),
  );
  const { intact } = inventory;

  const proven = provenIn(seals, vault);
  const points = pointsIn(seals).filter((seal) => proven.has(seal));
  const last = latestOf(points);
  const dates = provenDates(seals, proven);
  // Another host may be deleting the others.
  const current = points.filter((seal) => seal === last || (dates.get(seal) ?? 0) > now + hourMs);
  const lockOf = async (seal: SealedPoint): Promise<[Sealed, number]> => {
    const samples = (inventory.samples.get(seal) ?? []).filter(({ key }) => !inventory.lost.has(key));
    const objects = [seal.object, ...(seal === last ? samples : samples.slice(-2))];
    return [
      seal,
      Math.min(...(await pMap(objects, (object) => vault.store.lockedUntil(object), { concurrency: 2 }))),
    ];
  };
  const locks = new Map(
    await pMap(
      current.filter(({ isLocked }) => isLocked),
      lockOf,
      { concurrency: 8 },
    ),
  );
  const counts: [number, string, string][] = [
    [gone, 'Points that are gone before their date', 'Find out who deletes there, such as a lifecycle rule.'],
    [
      current.filter((seal) => !intact.includes(seal)).length,
      'Points that lack objects or are damaged',
      'They stay so until they expire, and a new point gets again what they lack. Check the store, and its lifecycle rules.',
    ],
    [
      unusableAt < now - touchedForMs ? 0 : unusable.size,
      'Seals that are damaged, or of other keys',
      'Check the store for damage, and whether another site writes to this folder.',
    ],
    [
      [...locks].filter(([seal, until]) => until < (dates.get(seal) ?? 0)).length,
      'Points that are not locked until their date',
      'Check the object lock of the store.',
    ],
  ];
  return {
    uuid,
    points: pointsIn(seals).length,
    unproven: pointsIn(seals).length - points.length,
    last: last && {
      vm: last.manifest.vm.name,
      name: last.manifest.name,
      fingerprint: shortFingerprint(last),
      isLocked: (locks.get(last) ?? 0) > 0,
      until: locks.get(last) || (dates.get(last) ?? 0),
      isWhole: intact.includes(last),
    },
    faults: counts.flatMap(([count, what, remedy]) => (count === 0 ? [] : `${what}: ${count}. ${remedy}`)),
  };
}
