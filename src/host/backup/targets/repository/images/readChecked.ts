import pMap from 'p-map';
import { MinimeError } from '../../../../../contract/errors.ts';
import {
  blockBytes,
  blockCount,
  blocksWithData,
  differentBlocks,
  hashBytes,
  hashesOf,
  type Range,
  split,
  wantedBlocks,
} from '../../../images/blocks.ts';
import type { DiskImage } from '../../../images/image.ts';
import type { Allocation, Images } from '../../../images/images.ts';
import { damaged, type Point, reasonOf } from '../points/points.ts';
import type { Repository, StoredDisk } from '../repository.ts';
import { isDamage } from '../trouble.ts';
import { HashList, pageBlocks } from './hashList.ts';

const parallel = 4;
const blocksAtATime = 16; // 1 MiB

/** A restore point to read from. */
export interface Source {
  /** Creates the restored disks on this host. */
  images: Images;
  /** All good points of the VM, since images build on each other. */
  points: readonly Point[];
  point: Point;
  signal: AbortSignal;
}

export interface Reading {
  repository: Pick<Repository, 'openDisk'>;
  signal: AbortSignal;
}

/** Gets consecutive blocks that match their hashes, and those hashes. */
export type OnBlocks = (offset: number, data: Buffer, hashes: Buffer) => Promise<void>;

/** Chooses which of these consecutive blocks, up to a page of them, to read. The ranges are relative to `first`. */
export type Select = (first: number, hashes: Buffer) => Promise<readonly Range[]>;

const withData: Select = async (_first, hashes) => blocksWithData(hashes);

/** A disk of a restore point is not what was backed up, or cannot be read. */
export class DamagedDisk extends MinimeError {
  readonly target: string;

  constructor({ point, target }: Pick<StoredDisk, 'point' | 'target'>, why: string) {
    super(damaged(point, `The disk ${target}`, why).info);
    this.target = target;
  }
}

/**
 * Throws `storage` unless consecutive blocks have the hashes with which they were backed up. `first`: number
 * of the first one.
 */
export function mustMatch(
  { point, target }: Pick<StoredDisk, 'point' | 'target'>,
  first: number,
  data: Buffer,
  expected: Buffer,
): void {
  const [wrong] = differentBlocks(expected, hashesOf(data));
  if (wrong === undefined) return;
  const from = (first + wrong.start) * blockBytes;
  throw new DamagedDisk({ point, target }, `the 64 KiB from byte ${from} on are not what was backed up`);
}

/**
 * Reads a disk of a point, compares every block with its hash, and passes on those that match. Rejects with
 * `storage` at the first one that does not, so that only what was backed up is ever restored. `select`:
 * default are the blocks that are not zeros.
 */
export async function readChecked(
  { repository, signal }: Reading,
  disk: StoredDisk,
  onBlocks: OnBlocks,
  select = withData,
): Promise<void> {
  const fail = (why: string): Error => new DamagedDisk(disk, why);
  const failWith = (error: unknown): never => {
    throw isDamage(error) ? fail(reasonOf(error)) : error;
  };
  const image = await repository.openDisk(disk).catch(failWith);
  const readBlocks = async (first: number, expected: Buffer): Promise<void> => {
    const offset = first * blockBytes;
    const length = Math.min((expected.length / hashBytes) * blockBytes, disk.size - offset);
    const data = await image.read(offset, length).catch(failWith);
    mustMatch(disk, first, data, expected);
    await onBlocks(offset, data, expected);
  };
  try {
    if (image.size !== disk.size) throw fail(`it has ${image.size} bytes instead of ${disk.size}`);
    const list = await HashList.open(image, disk).catch(failWith);
    const blocks = blockCount(disk.size);
    for (let first = 0; first < blocks; first += pageBlocks) {
      signal.throwIfAborted();
      const hashes = await list.at(first, Math.min(pageBlocks, blocks - first)).catch(failWith);
      const read = ({ start, end }: Range): Promise<void> => {
        signal.throwIfAborted();
        return readBlocks(first + start, hashes.subarray(start * hashBytes, end * hashBytes));
      };
      await pMap(split(await select(first, hashes), blocksAtATime), read, { concurrency: parallel });
    }
  } finally {
    await image.close();
  }
}

/** Turns positions in a disk, which may come out of order, into the number of bytes passed since the last one. */
function progressOf({ size }: StoredDisk, onBytes: (bytes: number) => void): (position: number) => void {
  let reached = 0;
  return (position) => {
    if (position > reached) onBytes(Math.min(position, size) - reached);
    reached = Math.max(reached, position);
  };
}

/**
 * Rejects unless every block of a disk is what was backed up. Blocks of zeros are read only where the image has anything:
 * a restore with qemu-img alone would get that.
 */
export async function verifyDisk(
  from: Reading,
  images: Images,
  disk: StoredDisk,
  onRead: (bytes: number) => void,
): Promise<void> {
  let allocation: Promise<Allocation> | undefined;
  const select: Select = async (first, hashes) => {
    const count = hashes.length / hashBytes;
    const data = blocksWithData(hashes);
    if (images.allocation === undefined || (data[0]?.start === 0 && data[0].end === count))
      return [{ start: 0, end: count }];
    allocation ??= images.allocation(disk.image);
    const offset = first * blockBytes;
    const allocated = await wantedBlocks(
      await allocation,
      offset,
      Math.min(count * blockBytes, disk.size - offset),
    );
    return union([...data, ...allocated]);
  };
  const progress = progressOf(disk, onRead);
  try {
    await readChecked(from, disk, async (offset, data) => progress(offset + data.length), select);
    progress(disk.size);
  } finally {
    await allocation?.then(
      (open) => open.close(),
      () => undefined,
    );
  }
}

function union(ranges: Range[]): Range[] {
  const joined: Range[] = [];
  for (const { start, end } of ranges.sort((one, other) => one.start - other.start)) {
    const last = joined.at(-1);
    if (last !== undefined && last.end >= start) last.end = Math.max(last.end, end);
    else joined.push({ start, end });
  }
  return joined;
}

/**
 * Copies a disk of a point, checked as above, to an empty image. Zeros are skipped, since they are there
 * already. `onCopied` gets the number of bytes in progress.
 */
export async function copyChecked(
  from: Reading,
  disk: StoredDisk,
  { images, to }: { images: Images; to: DiskImage },
  onCopied: (bytes: number) => void = () => undefined,
): Promise<void> {
  const image = await images.open(to, 'r+');
  const progress = progressOf(disk, onCopied);
  try {
    await readChecked(from, disk, async (offset, data) => {
      await image.write(offset, data);
      progress(offset + data.length);
    });
    progress(disk.size);
    await image.flush();
  } finally {
    await image.close();
  }
}
