import pMap from 'p-map';
import type { BackupWorkResult, WorkProgress } from '../../../../contract/backups/backupWork.ts';
import { dayMs } from '../../../../util/units.ts';
import { isDamage } from '../repository/trouble.ts';
import { readCatalog } from './catalog/catalog.ts';
import { bytesIn, datesIn, pointsIn, type Sealed } from './catalog/chains.ts';
import { type Group, groupsOf, usersOf } from './catalog/inventory.ts';
import type { StoredObject } from './catalog/layers.ts';
import { markDamaged } from './catalog/upkeep.ts';
import type { Vault } from './catalog/vault.ts';
import { isAsWritten } from './read/openPart.ts';

const oneIn = 100;

interface Sample {
  part: StoredObject;
  users: Sealed[];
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
  const { groups, unreadable } = await groupsOf(vault, seals, points);
  const { chosen, unloaded } = await choose([...groups.values()]);
  const total = bytesIn(chosen.map(({ part }) => part));
  let read = 0;
  const onRead = (bytes: number): void => {
    read += bytes;
    onProgress({ share: Math.min(1, read / total), read });
  };
  const verdicts = await pMap(chosen, ({ part }) => isAsWritten(vault, part, onRead), { concurrency: 4 });
  const bad = [...unloaded, ...chosen.filter((_sample, index) => verdicts[index] === false)];
  await markDamaged(
    vault,
    uuid,
    bad.map(({ part }) => part.key),
  );
  const broken = new Set([...unreadable, ...bad.flatMap(({ users }) => users)]);
  const problems = points
    .filter((point) => broken.has(point))
    .map(({ manifest: { name } }) => ({
      point: name,
      problem: `The restore point ${name} needs an object that is damaged or gone.`,
    }));
  return { points: points.length, sampled: chosen.length, problems };
}

/** Every hundredth from a random place on, and at least one. `unloaded`: the lists and seals that are damaged themselves. */
async function choose(groups: readonly Group[]): Promise<{ chosen: Sample[]; unloaded: Sample[] }> {
  const [chosen, unloaded]: [Sample[], Sample[]] = [[], []];
  const offset = Math.floor(Math.random() * oneIn);
  let [count, any]: [number, Sample[]] = [0, []];
  for (const group of groups) {
    if (group.object === undefined) continue;
    try {
      for (const [index, part] of (await group.load()).entries()) {
        const sample = { part, users: usersOf(group, index) };
        if (sample.users.length === 0) continue;
        if (count++ % oneIn === offset) chosen.push(sample);
        if (Math.random() * count < 1) any = [sample];
      }
    } catch (error) {
      if (!isDamage(error)) throw error;
      unloaded.push({ part: group.object, users: group.users.map(({ point }) => point) });
    }
  }
  return { chosen: chosen.length > 0 ? chosen : any, unloaded };
}
