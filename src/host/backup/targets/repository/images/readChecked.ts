import { MinimeError } from '../../../../../contract/errors.ts';
import {
  blockBytes,
  blockCount,
  differentBlocks,
  hashBytes,
  hashesOf,
  type Range,
} from '../../../images/blocks.ts';
import type { DiskImage } from '../../../images/image.ts';
import type { Images } from '../../../images/images.ts';
import { damaged, type Point, reasonOf } from '../points/points.ts';
import type { Repository, StoredDisk } from '../repository.ts';
import { isLost } from '../trouble.ts';
import { HashList } from './hashList.ts';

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

/** Chooses which of these consecutive blocks to read. The returned ranges are relative to `first`. */
export type Select = (first: number, hashes: Buffer) => Promise<readonly Range[]>;

const everything: Select = (_first, hashes) =>
  Promise.resolve([{ start: 0, end: hashes.length / hashBytes }]);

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
 * default is the whole disk.
 */
export async function readChecked(
  { repository, signal }: Reading,
  disk: StoredDisk,
  onBlocks: OnBlocks,
  select = everything,
): Promise<void> {
  const fail = (why: string): Error => new DamagedDisk(disk, why);
  const failWith = (error: unknown): never => {
    throw isLost(error) ? error : fail(reasonOf(error));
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
    let next = 0;
    const work = async (): Promise<void> => {
      while (next < blocks) {
        signal.throwIfAborted();
        const first = next;
        next += blocksAtATime;
        const hashes = await list.at(first, Math.min(blocksAtATime, blocks - first)).catch(failWith);
        for (const { start, end } of await select(first, hashes))
          await readBlocks(first + start, hashes.subarray(start * hashBytes, end * hashBytes));
      }
    };
    await Promise.all(Array.from({ length: parallel }, work));
  } finally {
    await image.close();
  }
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
  const notZero: Select = async (first, hashes) => {
    const offset = first * blockBytes;
    onCopied(Math.min((hashes.length / hashBytes) * blockBytes, disk.size - offset));
    return differentBlocks(Buffer.alloc(hashes.length), hashes);
  };
  try {
    await readChecked(from, disk, (offset, data) => image.write(offset, data), notZero);
    await image.flush();
  } finally {
    await image.close();
  }
}
