import pMap from 'p-map';
import { type BackupWorkResult, type WorkProgress } from '../../../../contract/backups/backupWork.ts';
import { type SealView } from '../../../../contract/backups/vault.ts';
import { dayMs, hourMs } from '../../../../util/units.ts';
import { type ObjectStore } from '../../../../vault/objectStore.ts';
import { countTouched, touchedForMs, touchedRemedy } from '../../../../vault/watch.ts';
import { sha256 } from '../repository/points/manifest.ts';
import { isDamage } from '../repository/trouble.ts';
import { type Catalog, intactIn, isBadObject, readCatalog, vmsIn } from './catalog/catalog.ts';
import {
  chainOf,
  datesIn,
  latestOf,
  partsOf,
  pointsIn,
  provenDates,
  provenIn,
  type Sealed,
  shortFingerprint,
} from './catalog/chains.ts';
import { cachedCatalog, type KnownCatalog, knownVms } from './catalog/knownSeals.ts';
import { markDamaged } from './catalog/upkeep.ts';
import { type Vault } from './catalog/vault.ts';
import { probeLock } from './stores/probeLock.ts';

export interface VmInVault {
  uuid: string;
  points: number;
  /** Those that may be an intruder's. */
  unproven: number;
  /** The latest proven point, with the lock that the store tells. */
  last?: ({ vm: string; name: string } & SealView) | undefined;
}

/** Compares what the store lists with the seals, and reads their locks. Downloads no data. `each`: more work for each VM. */
export async function checkVault(
  vault: Vault,
  { probes, each }: { probes: boolean; each?: (uuid: string, catalog: Catalog) => Promise<void> },
): Promise<{ vms: VmInVault[]; problems: string[] }> {
  const { store } = vault;

  const now = await store.now();
  // An intrusion that was answered with new keys is no news.
  const touched = await countTouched(
    store.list(''),
    now,
    Math.max(0, ...vault.exposed.map(({ period }) => period)),
  );
  const problems = [
    ...(probes && vault.mode === 'locked' ? await probeAgain(store) : []),
    ...(touched === 0 ? [] : [`Objects were overwritten or hidden: ${touched}. ${touchedRemedy}`]),
  ];
  const vms: VmInVault[] = [];
  for (const uuid of new Set([...(await vmsIn(store)), ...(await knownVms(vault))])) {
    const catalog = await cachedCatalog(vault, uuid, true);
    if (catalog.withheld !== undefined) {
      problems.push(`${catalog.withheld.message} ${catalog.withheld.info.remedy ?? ''}`);
      continue;
    }
    const { faults, ...vm } = await checkVm(vault, uuid, catalog, now);
    if (vm.points > 0) vms.push(vm);
    problems.push(...faults.map((fault) => `${vm.last?.vm ?? uuid}: ${fault}`));
    await each?.(uuid, catalog);
  }
  return { vms, problems: [...new Set(problems)] };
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
  { seals, unusable, unusableAt, gone }: KnownCatalog,
  now: number,
): Promise<VmInVault & { faults: string[] }> {
  const proven = provenIn(seals, vault);
  const points = pointsIn(seals).filter((seal) => proven.has(seal));
  const last = latestOf(points);
  const dates = provenDates(seals, proven);
  // Another host may be deleting the others.
  const current = points.filter((seal) => seal === last || (dates.get(seal) ?? 0) > now + hourMs);
  const intact = await intactIn(vault.store, uuid, seals);
  const lockOf = async (seal: Sealed): Promise<[Sealed, number]> => [
    seal,
    await vault.store.lockedUntil(seal.object),
  ];
  const locks = new Map(
    await pMap(
      current.filter(({ isLocked }) => isLocked),
      lockOf,
      { concurrency: 8 },
    ),
  );
  const counts: [number, string, string][] = [
    [gone, 'Points that are gone before their date', 'Find out who deletes there.'],
    [
      current.filter((seal) => !intact.includes(seal)).length,
      'Points that lack objects or are damaged',
      'New copies do not build on them. Check the store, and its lifecycle rules.',
    ],
    [
      unusableAt < now - touchedForMs ? 0 : unusable.size,
      'Seals that are damaged, or of other keys',
      'Find out who else writes there.',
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
    },
    faults: counts.flatMap(([count, what, remedy]) => (count === 0 ? [] : `${what}: ${count}. ${remedy}`)),
  };
}

/** Downloads one in a hundred of the parts of a VM. Providers bill for downloads, and lines are slow. */
export async function sampleParts(
  vault: Vault,
  uuid: string,
  onProgress: (progress: WorkProgress) => void,
): Promise<BackupWorkResult<'verify'>> {
  const { seals } = await readCatalog(vault, uuid);
  const dates = datesIn(seals);
  const soon = (await vault.store.now()) + dayMs;
  const points = pointsIn(seals).filter((seal) => (dates.get(seal) ?? 0) > soon);
  const all = points.flatMap((seal) => partsOf(seal).map((part) => ({ seal, part, order: Math.random() })));
  const chosen = all.sort((one, other) => one.order - other.order).slice(0, Math.ceil(all.length / 100));
  const bad = new Set<Sealed>();
  let read = 0;
  for (const [index, { seal, part }] of chosen.entries()) {
    const found = await vault.store
      .get(part, 0, part.bytes)
      .then(sha256, (error: unknown) => (isDamage(error) ? '' : Promise.reject(error)));
    if (found !== part.sha256) bad.add(seal);
    read += part.bytes;
    onProgress({ share: (index + 1) / chosen.length, read });
  }
  for (const seal of bad) await markDamaged(vault, seal);
  const problems = points
    .filter((point) => chainOf(seals, point).some((seal) => bad.has(seal)))
    .map(({ manifest: { name } }) => ({
      point: name,
      problem: `The restore point ${name} needs an object that is damaged or gone.`,
    }));
  return { points: points.length, sampled: chosen.length, problems };
}
