import type { Retention } from '../../../contract/backups/backup.ts';
import { timeOf } from '../../../contract/backups/retention.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { Clock } from '../../ports/clock.ts';
import { isPlausible } from '../../util/isPlausible.ts';
import { blockCount, differentBlocks, hashBytes } from '../images/blocks.ts';
import type { Progress } from '../progress.ts';
import { mustNotDelayFailover } from '../sources/guards.ts';
import { openForReading, openRepository, type Storage } from '../targets/openRepository.ts';
import { DamagedDisk, readChecked, type Source } from '../targets/repository/images/readChecked.ts';
import { type SigningKeys, signingKeys } from '../targets/repository/key.ts';
import { hashKindOf, type Manifest, type ManifestDisk } from '../targets/repository/points/manifest.ts';
import {
  type Point,
  placeOfPoint,
  pointFiles,
  pointsOf,
  storedDisk,
} from '../targets/repository/points/points.ts';
import { PointWriter } from '../targets/repository/points/pointWriter.ts';
import { noteVerified, readVerified } from '../targets/repository/points/verified.ts';
import { whileKept } from '../targets/repository/prune.ts';
import type { ReadableRepository, Repository } from '../targets/repository/repository.ts';
import { withExplainedErrors } from '../targets/repository/trouble.ts';
import { hasDiedHere, inTurn, ownerOf, writerOf } from './inTurn.ts';
import { type Limiter, limiterOf } from './limiter.ts';

export interface CopyTaskOptions {
  /** Places of the repositories. */
  from: string;
  to: string;
  /** Maximum read rate in MiB per second; 0: no limit. */
  limit: number;
  /** What the job keeps, for the record. Undefined if no job makes this copy. */
  retention?: Retention | undefined;
  /** Default: true. */
  compress?: boolean | undefined;
  /** See `inTurn`. */
  maxConcurrent?: number | undefined;
  signal: AbortSignal;
  onProgress: (progress: Progress) => void;
}

export interface CopyTaskReport {
  /** The latest point in `to`. */
  point: Point;
  read: number;
  /** False if the point was already there. */
  made: boolean;
}

/**
 * Copies the latest restore point of a VM to another repository, which has its own sequence of points: only
 * blocks that its last point lacks are read, and each is compared with what was backed up. If it rejects,
 * both repositories still have the points they had.
 */
export async function copyLatest(
  storage: Storage,
  uuid: string,
  options: CopyTaskOptions,
): Promise<CopyTaskReport> {
  const { host, images } = storage;
  const from = await openForReading(storage, options.from);
  const to = await openRepository(storage, options.to);
  if (from.id === to.id) throw same(from, to);
  const keys = await signingKeys(host);
  const { good: points } = await pointsOf(from, uuid, keys);
  const point = points.at(-1);
  if (point === undefined) throw nothingThere(from);
  return await host.exclusively(
    `backup-copy-${uuid}`,
    async () => {
      await mustNotDelayFailover(host);
      const before = await latestOf(to, uuid, keys);
      if (before !== undefined && isCopied(point, before, host.clock.now()))
        return { point: before, read: 0, made: false };
      const write = async (): Promise<CopyTaskReport> => {
        const place = { repository: to, uuid, keys };
        const writer = await PointWriter.begin(place, {
          compress: options.compress,
          signal: options.signal,
          like: point.manifest.disks,
          mayUseFormat2: async () => point.manifest.format === 2,
        });
        try {
          // Another host may have copied it while this one waited.
          if (writer.last !== undefined && isCopied(point, writer.last, host.clock.now()))
            return { point: writer.last, read: 0, made: false };
          const limiter = limiterOf(host, 'copy', options.limit);
          const source = { images, points, point, signal: options.signal };
          const copying = copyInto(writer, source, {
            limiter,
            onProgress: options.onProgress,
            madeBy: { cluster: await ownerOf(host), retention: options.retention },
          });
          return await notingDamage(point, host.clock, copying);
        } finally {
          await writer.abandon();
        }
      };
      // The first copy may take longer than the source keeps its points. So may the start of a later one, which puts
      // a whole image together once too many build on each other.
      const writeKept = (): Promise<CopyTaskReport> => whileKept(point, host.clock.now(), write);
      const { maxConcurrent, signal } = options;
      const turn = {
        clock: host.clock,
        writer: await writerOf(host, 'copy'),
        maxConcurrent,
        signal,
        isDead: hasDiedHere(host, uuid, ['merge']),
      };
      return await withExplainedErrors(to, () => inTurn(to, uuid, turn, writeKept));
    },
    0,
  );
}

/** `copy`: the latest one. If it is from the future, the clock was set back, and newer points look older. */
function isCopied({ manifest: { name } }: Point, { manifest: copy }: Point, now: number): boolean {
  const at = timeOf(copy.name);
  return copy.name === name || (at >= timeOf(name) && isPlausible(at, now));
}

const latestOf = async (to: Repository, uuid: string, keys: SigningKeys): Promise<Point | undefined> =>
  (await pointsOf(to, uuid, keys)).good.at(-1);

/**
 * Notes a damaged disk beside the point, as a verification would. Otherwise the next backup would build on it, and
 * no later point could be copied either.
 */
export async function notingDamage<T>(point: Point, clock: Clock, copying: Promise<T>): Promise<T> {
  try {
    return await copying;
  } catch (error) {
    if (error instanceof DamagedDisk) {
      const { repository } = point;
      const at = placeOfPoint(point);
      // A verification may have found more: this copy has ended at the first damaged disk.
      const before = await readVerified(repository, at).catch(() => undefined);
      const verified = {
        at: clock.now(),
        problems: [...new Set([...(before?.problems ?? []), error.info.message])],
        damaged: [...new Set([...(before?.damaged ?? []), error.target])],
      };
      await noteVerified(repository, at, verified).catch(() => undefined);
    }
    throw error;
  }
}

async function copyInto(
  writer: PointWriter,
  source: Source,
  {
    limiter,
    onProgress,
    madeBy,
  }: { limiter: Limiter } & Pick<CopyTaskOptions, 'onProgress'> & Pick<Manifest, 'madeBy'>,
): Promise<CopyTaskReport> {
  const { points, point, signal } = source;
  const { name, vm, host, consistency, whyCrash, slots, definition, leftOut, disks } = point.manifest;
  const total = disks.reduce((sum, { size }) => sum + blockCount(size), 0);
  const copied: ManifestDisk[] = [];
  let read = 0;
  let done = 0;
  for (const disk of disks) {
    const base = writer.base(disk.target);
    const to = await writer.disk(disk.target, disk.size, () => hashKindOf(disk));
    await readChecked({ repository: point.repository, signal }, storedDisk(points, point, disk), to.sink, {
      // Hashes of different kinds never match, so then all data is read, and still only its changes are stored.
      select: async (first, hashes) =>
        differentBlocks(await to.sink.hashes(first, hashes.length / hashBytes), hashes),
      limiter,
      onRead: (bytes, position) => {
        read += bytes;
        onProgress({ disk: disk.target, share: (done + blockCount(position)) / total, read });
      },
    });
    const how = 'why' in base ? { what: 'all' as const, why: base.why } : { what: 'changes' as const };
    copied.push({
      ...(await to.finish()),
      read: how,
      encrypted: disk.encrypted,
      sectorBytes: disk.sectorBytes,
    });
    done += blockCount(disk.size);
  }
  const facts = {
    vm,
    host,
    consistency,
    whyCrash,
    slots,
    definition,
    leftOut,
    madeBy,
    checkpoint: null,
    disks: copied,
    at: timeOf(name),
  };
  return { point: await writer.publish(facts, await pointFiles(point)), read, made: true };
}

const same = (from: ReadableRepository, to: Repository): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${from.name} and ${to.name} are the same repository.`,
    remedy: 'Copy to one on other storage.',
  });

export const nothingThere = ({ name }: ReadableRepository): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `There is no restore point of this VM in ${name} that could be copied.`,
    remedy: 'Back it up first.',
  });
