import { join } from 'node:path';
import { timeOf } from '../../../../../contract/backups/retention.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { asClause } from '../../../../../util/words.ts';
import { hostTimeZone } from '../../../../util/timeZone.ts';
import { pieceBytes } from '../../../images/blocks.ts';
import { type HashKind, quickestHash } from '../../../images/hashes/hashKind.ts';
import { threads } from '../../../images/jobs/threads.ts';
import type { SigningKeys } from '../key.ts';
import {
  type BlockSink,
  type Draft,
  type NoBase,
  partManifest,
  type Repository,
  type StoredDisk,
} from '../repository.ts';
import {
  encodeManifest,
  hashKindOf,
  type Manifest,
  type ManifestDisk,
  sha256,
  sign,
  type WrittenDisk,
} from './manifest.ts';
import { type Point, pointsBelow, pointsOf, storedDisk } from './points.ts';
import { trustedSlice, withSlices } from './sliceParts.ts';
import { changedIn, changedSinceOrigin } from './slowToClone.ts';

export interface Place {
  repository: Repository;
  uuid: string;
  keys: SigningKeys;
}

export interface PointOptions {
  /** Reuse nothing from earlier points. */
  full?: boolean | undefined;
  /** Build on the slices of a backup that has not ended, if there are any. */
  resumes?: boolean;
  signal: AbortSignal;
  /** Default: true. */
  compress?: boolean | undefined;
  longestChain?: number;
  /** Tells whether all hosts that may need the point can read a manifest of format 2. Default: they cannot. */
  mayUseFormat2?: () => Promise<boolean>;
  /** A copy takes the kinds of hashes from these disks of its source, so that the lists can be compared. */
  like?: readonly ManifestDisk[];
}

/** A disk of the point that is being made. Its `sink` names the kind of its hashes. */
export interface WritingDisk {
  sink: BlockSink;
  finish(): Promise<WrittenDisk>;
}

/**
 * Merges keep a chain as short as its retention, so few get this long. Without them, only whole chains can be deleted, and
 * QEMU reads them: with 61 images, two to four times as slowly.
 */
const defaultChain = { withMerges: 200, without: 30 };

/** Makes a restore point: decides which earlier points to trust, and signs the new one. */
export class PointWriter {
  /** What it builds on: the latest point, or the last slice of a backup. */
  readonly last: Point | undefined;
  /** Oldest first. */
  readonly #points: readonly Point[];
  readonly #place: Place;
  readonly #draft: Draft;
  /** The highest number of all points, including those not trusted now: they may be trusted later. */
  readonly #number: number;
  /** Why a disk that is missing in `#bases` starts from scratch. */
  readonly #why: string;
  readonly #bases: ReadonlyMap<string, { size: number } | NoBase>;
  readonly #isFormat2: boolean;

  private constructor(
    place: Place,
    draft: Draft,
    {
      good,
      number,
      why,
      lost,
      isFormat2,
    }: { good: readonly Point[]; number: number; why: string; lost: [string, NoBase][]; isFormat2: boolean },
  ) {
    this.#place = place;
    this.#draft = draft;
    this.#points = good;
    this.last = good.at(-1);
    this.#number = number;
    this.#why = why;
    this.#bases = new Map([...draft.bases, ...lost]);
    this.#isFormat2 = isFormat2;
  }

  static async begin(
    place: Place,
    { full, signal, compress: compresses = true, ...options }: PointOptions,
  ): Promise<PointWriter> {
    const { repository, uuid, keys } = place;
    const all = await pointsOf(repository, uuid, keys);
    const { bad, leaving = [] } = all;
    const slice = options.resumes === true && full !== true ? await trustedSlice(all, keys) : undefined;
    const good = slice === undefined ? all.good : [...all.good, slice];
    const last = good.at(-1);
    const why = full
      ? 'a full backup was asked for'
      : good.length === 0 && bad.length > 0
        ? 'no earlier restore point can be trusted'
        : 'no earlier restore point has it';
    // Whoever must read the last point can read the next one.
    const isFormat2 =
      repository.knowsOnlyFormat1 !== true &&
      (last?.manifest.format === 2 || (await options.mayUseFormat2?.()) === true);
    const disks: StoredDisk[] = [];
    const lost: [string, NoBase][] = [];
    if (!full && last !== undefined) {
      for (const disk of last.manifest.disks) {
        if (isDamaged(good, disk)) {
          lost.push([disk.target, { why: 'it is damaged in the last restore point' }]);
          continue;
        }
        const source = options.like?.find(({ target }) => target === disk.target);
        if (isFormat2 && source !== undefined && hashKindOf(source) !== hashKindOf(disk)) {
          lost.push([disk.target, { why: 'its source was stored anew, with another kind of hashes' }]);
          continue;
        }
        try {
          disks.push(storedDisk(good, last, disk));
        } catch (error) {
          if (!(error instanceof MinimeError)) throw error;
          lost.push([disk.target, { why: error.message }]);
        }
      }
    }
    // Ignore huge numbers: anyone who can write to the repository could set one so high that none can follow.
    const untrusted = [...bad, ...leaving.map(({ manifest }) => manifest)]
      .map((each) => each.number)
      .filter((each) => each < 1_000_000);
    // A point that cannot be read now may have the next number: it must not count as newer than this one.
    const unknown = bad.filter((each) => each.number === 0).length;
    const number = Math.max(0, ...good.map(({ manifest }) => manifest.number), ...untrusted) + unknown;
    const changed = (last?.manifest.disks ?? []).flatMap((disk) => disk.changed);
    // It starts while the images are cloned.
    threads.prepare(changed.reduce((sum, blocks) => sum + blocks, 0));
    const { longestChain = defaultChain[repository.merging === undefined ? 'without' : 'withMerges'] } =
      options;
    const draft = await repository.begin(uuid, { last: disks, longestChain, compresses, signal });
    return new PointWriter(place, draft, { good, number, why, lost, isFormat2 });
  }

  /** The size of the disk in the last point, on which the new one builds, or why it cannot build on it. */
  base(target: string): { size: number } | NoBase {
    return this.#bases.get(target) ?? { why: this.#why };
  }

  /** Since when all of this disk was compared, in Unix milliseconds. 0 if none of the points tells. */
  lastReadWhole(target: string): number {
    for (const { manifest } of [...this.#points].reverse()) {
      const { wholeAt, read } = manifest.disks.find((disk) => disk.target === target) ?? {};
      if (wholeAt !== undefined || read?.what === 'all') return wholeAt ?? timeOf(manifest.name);
    }
    return 0;
  }

  /**
   * Starts the image of a disk with its content in the last point, whose kind of hashes it keeps. Otherwise it starts with
   * zeros, and has the `wanted` kind if the format allows that.
   */
  async disk(target: string, size: number, wanted: () => HashKind = quickestHash): Promise<WritingDisk> {
    const made = await this.#draft.disk(target, size);
    const last = this.last?.manifest.disks.find((disk) => disk.target === target);
    const isNew = last === undefined || 'why' in this.base(target);
    const hashKind = isNew ? (this.#isFormat2 ? wanted() : 'sha256') : hashKindOf(last);
    return {
      sink: { ...made.sink, hashKind },
      finish: () => made.finish(this.#isFormat2 ? hashKind : undefined),
    };
  }

  async publish(
    facts: Omit<Manifest, 'format' | 'name' | 'number' | 'files'> & { at: number },
    definition: readonly { path: string; bytes: Buffer }[],
  ): Promise<Point> {
    const { at, ...rest } = facts;
    const number = this.#number + 1;
    const before = this.last?.manifest.slices === undefined ? undefined : this.last.manifest;
    const disks = facts.disks.map((disk) => withSlices({ ...disk, ...this.#pastOf(disk, number) }, before));
    const { repository, uuid, keys } = this.#place;
    const name = await this.#draft.freeName(at);
    const files = [...definition];
    const sums = files.map(({ path, bytes }) => ({ path, sha256: sha256(bytes) }));
    const needs = pointsBelow(this.#points, { leaving: this.last?.leaving ?? [], manifest: { disks } });
    const sizes = [
      ...disks.map(({ takes, stored }) => takes ?? stored),
      ...files.map(({ bytes }) => inPieces(bytes.length)),
    ];
    const damage = disks.flatMap(({ target }) => this.#damageOf(target));
    const warnings = [...new Set([...(before?.warnings ?? []), ...(facts.warnings ?? []), ...damage])];
    const content: Manifest = {
      format: disks.some(({ hashes }) => hashes.kind !== undefined) ? 2 : 1,
      name,
      number,
      ...rest,
      warnings: warnings.length === 0 ? undefined : warnings,
      timeZone: hostTimeZone(),
      disks,
      needs,
      files: sums,
    };
    // With the manifest itself and its signature.
    const takes = sizes.reduce(
      (sum, size) => sum + size,
      inPieces(encodeManifest(content).length) + pieceBytes,
    );
    const manifest = { ...content, takes };
    const bytes = encodeManifest(manifest);
    files.push(
      { path: facts.slices === undefined ? 'manifest.json' : partManifest, bytes },
      { path: 'manifest.hmac', bytes: Buffer.from(`${sign(bytes, keys[0])}\n`) },
    );
    // Each waits for the disk, which flushes them together.
    await Promise.all(files.map((file) => this.#draft.add(file.path, file.bytes)));
    await this.#draft.publish(name);
    return { repository, folder: join(repository.folder, uuid, name), manifest, kept: false };
  }

  /** What nobody knew before this point was begun. */
  #damageOf(target: string): string[] {
    const base = this.#draft.bases.get(target);
    if (base === undefined || !('why' in base)) return [];
    return [
      `${target} was stored anew, since the last restore point could not be used (${asClause(base.why)}). Verify the earlier ones.`,
    ];
  }

  #pastOf(disk: ManifestDisk, number: number): Pick<ManifestDisk, 'origin' | 'changedSinceOrigin'> {
    if ('why' in this.base(disk.target)) return { origin: number, changedSinceOrigin: 0 };
    const chain = this.#points.map(({ manifest }) => manifest);
    return {
      origin: originOf(this.last?.manifest.disks.find(({ target }) => target === disk.target)),
      changedSinceOrigin: changedSinceOrigin(chain, disk.target) + changedIn(disk),
    };
  }

  /** Removes the unfinished point. Does nothing after `publish`. */
  abandon(): Promise<void> {
    return this.#draft.abandon();
  }
}

const inPieces = (bytes: number): number => Math.ceil(bytes / pieceBytes) * pieceBytes;

const originOf = (disk: Pick<ManifestDisk, 'origin'> | undefined): number => disk?.origin ?? 1;

/**
 * True if a verification has found this disk of the last point damaged, there or in an earlier point from which it
 * took that data: points may have been made while it ran. `points`: oldest first.
 */
function isDamaged(points: readonly Point[], disk: ManifestDisk): boolean {
  const checked = points.filter(
    ({ verified, manifest }) => verified !== undefined && manifest.number >= originOf(disk),
  );
  const bad = checked.findLast(({ verified }) => verified?.damaged.includes(disk.target));
  if (bad === undefined) return false;
  // A later point that was found good since then has other data there.
  return !checked.some(
    ({ manifest, verified }) =>
      manifest.number > bad.manifest.number && (verified?.at ?? 0) > (bad.verified?.at ?? 0),
  );
}
