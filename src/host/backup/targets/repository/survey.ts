import pMap from 'p-map';
import type { Retention } from '../../../../contract/backups/backup.ts';
import type { PointSummary } from '../../../../contract/backups/backupStatus.ts';
import type { RepositorySurvey } from '../../../../contract/backups/backupWork.ts';
import { timeOf, widest } from '../../../../contract/backups/retention.ts';
import { bytesToCome } from '../../../../contract/backups/retentionSpace.ts';
import { limits } from '../../../../contract/limits.ts';
import { dayMs, hourMs } from '../../../../util/units.ts';
import { offered } from '../../../adapters/linux/libvirt/objects/harmless.ts';
import type { SigningKeys } from './key.ts';
import { type Point, parentsOf, readLeaving, readPoint, reasonOf } from './points/points.ts';
import { objectsOf, sitesOf } from './points/siteFiles.ts';
import type { Repository } from './repository.ts';
import { type ReadableRepository, usesIn } from './repository.ts';
import { isLost, withExplainedErrors } from './trouble.ts';

/** Growth is estimated from this many of the latest points of each VM. */
const sampledPoints = 4;
/** Nobody vouches for the manifest that has this name. */
const longestClaimedName = 255;

export function summaryOf({
  manifest: { name, number, consistency, disks, takes, slots, leftOut = [] },
  seal,
}: Pick<Point, 'manifest' | 'seal'>): PointSummary {
  const stored = takes ?? disks.reduce((sum, disk) => sum + disk.stored, 0);
  const encrypted = disks.flatMap((disk) => (disk.encrypted === true ? disk.target : []));
  return {
    name,
    at: timeOf(name),
    consistency,
    stored,
    targets: disks.map(({ target }) => target),
    ...(encrypted.length > 0 && { encrypted }),
    number,
    slots,
    seal,
    leftOut: leftOut.length === 0 ? undefined : leftOut,
  };
}

/**
 * Summarises a repository from the latest points of each VM. Reading all points would take long. `recent`: for
 * how many points of each VM to return what they stored; 0 for none.
 */
export async function survey(
  repository: ReadableRepository & Pick<Repository, 'room' | 'encryption'>,
  keys: SigningKeys,
  recent = 0,
): Promise<RepositorySurvey> {
  return await withExplainedErrors(repository, async () => {
    const vms: RepositorySurvey['vms'] = [];
    let [perDay, toCome] = [0, 0];
    const latestOfSites: Point[] = [];
    const retentions: Retention[] = [];
    for (const uuid of await repository.vms()) {
      const names = await repository.pointNames(uuid);
      const found = await lastGood(repository, { uuid, names }, keys, Math.max(sampledPoints, recent));
      const last = found.map(summaryOf);
      const [newest] = found;
      const owners = found.map(({ manifest }) => manifest.madeBy?.cluster);
      if (recent > 0) latestOfSites.push(...found.filter((_point, at) => owners.indexOf(owners[at]) === at));
      // A long backup that is not finished has left a folder for each slice.
      const later = names.filter((each) => each > (newest?.manifest.name ?? ''));
      const slices = (
        await pMap(later, (name) => readLeaving(repository, { uuid, name }), {
          concurrency: limits.pointsAtOnce.value,
        })
      ).filter((slice) => slice !== undefined);
      const points = names.filter((each) => slices.every(({ manifest }) => manifest.name !== each));
      const name = (newest ?? slices[0])?.manifest.vm.name ?? uuid;
      retentions.push(...found.flatMap(({ manifest }) => manifest.madeBy?.retention ?? []).slice(0, 1));
      vms.push({
        uuid,
        name,
        points: points.length,
        ...(repository.sealOf === undefined && { pointNames: points }),
        oldestAt: points.map(timeOf).find(Number.isFinite),
        ...(newest?.manifest.files.some(({ path }) => path.startsWith('vmware/')) === true
          ? { ofVmware: true }
          : {}),
        ...(newest === undefined ? {} : { last: summaryOf(newest) }),
        ...(recent === 0
          ? {}
          : {
              recent: last.slice(0, recent).map(storedOf).reverse(),
              recovery: found.find(({ manifest }) => manifest.recovery)?.manifest.recovery,
              unusable: newest
                ? undefined
                : await whyUnusable(repository, { uuid, name: points.at(-1) }, keys),
              origin: newest && { host: newest.manifest.host, site: owners[0] },
              uses: newest && (await objectsOf(newest)).filter(({ isIndirect }) => !isIndirect).map(offered),
            }),
      });
      perDay += growthOf(last.slice(0, sampledPoints));
      toCome += toComeOf(found.slice(0, sampledPoints), points[0]);
    }
    const users = [...new Set((await usesIn(repository)).map(({ user }) => user.uuid))];
    const sites = recent === 0 ? undefined : await sitesOf(latestOfSites);
    const encryption = await repository.encryption?.();
    // Last: it rejects if the repository was unmounted meanwhile, so that its VMs do not seem to have no points.
    const room = await repository.room();
    const retention = retentions.length === 0 ? undefined : widest(retentions);
    return {
      id: repository.id,
      ...room,
      encryption,
      retention,
      perDay: Math.round(perDay),
      toCome: Number.isFinite(toCome) ? toCome : undefined,
      vms,
      sites,
      users,
    };
  });
}

/** See `bytesToCome`. Infinite if the VM's points grow and no job deletes them. `oldest`: the name of its first point. */
function toComeOf(latestFirst: readonly Point[], oldest = ''): number {
  const [newest, before] = latestFirst.map(({ manifest }) => manifest);
  const perDay = growthOf(latestFirst.map(summaryOf));
  if (newest === undefined || before === undefined || perDay === 0) return 0;
  const retention = latestFirst.map(({ manifest }) => manifest.madeBy?.retention).find(Boolean);
  if (retention === undefined) return Number.POSITIVE_INFINITY;
  return bytesToCome(retention, {
    perDay,
    intervalMs: Math.max(hourMs, timeOf(newest.name) - timeOf(before.name)),
    coveredMs: timeOf(newest.name) - timeOf(oldest),
    size: newest.disks.reduce((sum, { size }) => sum + size, 0),
  });
}

/** Explains a point that `lastGood` has passed over. Undefined without a `name`. */
async function whyUnusable(
  repository: ReadableRepository,
  { uuid, name }: { uuid: string; name: string | undefined },
  keys: SigningKeys,
): Promise<RepositorySurvey['vms'][number]['unusable']> {
  if (name === undefined) return undefined;
  const problem = await readPoint(repository, { uuid, name }, keys).then(
    () => `The restore point ${name} builds on one that is gone.`,
    reasonOf,
  );
  const claimed = await readPoint(repository, { uuid, name }, undefined).catch(() => undefined);
  return { problem, claimedName: claimed?.manifest.vm.name.slice(0, longestClaimedName) };
}

const storedOf = ({ stored }: PointSummary): number => stored;

/** Up to `wanted` points of a VM, latest first, without those that cannot be trusted or build on one that is gone. */
async function lastGood(
  repository: ReadableRepository,
  { uuid, names }: { uuid: string; names: readonly string[] },
  keys: SigningKeys,
  wanted: number,
): Promise<Point[]> {
  const found: Point[] = [];
  const isWhole = ({ manifest }: Point): boolean =>
    (manifest.needs ?? parentsOf(manifest)).every((name) => names.includes(name));
  const left = [...names].reverse();
  while (found.length < wanted && left.length > 0) {
    // All at once, since each read of a distant repository takes its time.
    const reading = left.splice(0, wanted - found.length).map((name) =>
      readPoint(repository, { uuid, name }, keys).catch((error: unknown) => {
        if (isLost(error)) throw error;
        return undefined;
      }),
    );
    found.push(...(await Promise.all(reading)).filter((point) => point !== undefined).filter(isWhole));
  }
  return found;
}

/** Bytes per day. Excludes the size of the oldest of these points, since it may have been a full backup. */
export function growthOf(latestFirst: readonly PointSummary[]): number {
  const [newest, oldest] = [latestFirst[0], latestFirst.at(-1)];
  if (newest === undefined || oldest === undefined || newest === oldest) return 0;
  const stored = latestFirst.slice(0, -1).reduce((sum, point) => sum + point.stored, 0);
  return (stored / Math.max(newest.at - oldest.at, hourMs)) * dayMs;
}
