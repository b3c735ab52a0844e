import pMap from 'p-map';
import { blockBytes, blockCount, differentBlocks, hashBytes } from '../../../images/blocks.ts';
import { sweep } from '../../../images/deadBuffers.ts';
import { type Job, type JobTarget, marks, recordsOf, spansOf, spansWith } from '../../../images/jobs/job.ts';
import type { TransferOptions } from '../../../images/jobs/transfer.ts';
import { compared } from '../../../images/writers/imageWriter.ts';
import { HashList, pageBlocks } from '../../repository/images/hashList.ts';
import { mustMatch, readChecked, type Select, type Source } from '../../repository/images/readChecked.ts';
import { hashKindOf, listId, type ManifestDisk } from '../../repository/points/manifest.ts';
import { storedDisk } from '../../repository/points/points.ts';
import type { DiskReader, StoredDisk } from '../../repository/repository.ts';
import { isDamage } from '../../repository/trouble.ts';
import type { Sealed } from '../catalog/chains.ts';
import type { Vault } from '../catalog/vault.ts';
import type { Change } from '../format/frames.ts';
import { type Frame, framesOf } from '../format/frames.ts';
import type { SealedDisk } from '../format/seal.ts';
import { pack } from '../format/zstd.ts';
import { vaultDisk } from '../read/vaultDisk.ts';
import { type FileWork, sendFile, type Upload } from './partWriter.ts';

export interface Sending {
  vault: Vault;
  source: Omit<Source, 'images'>;
  /** What the new point builds on. Empty for a full copy. */
  chain: readonly Sealed[];
  upload: Upload;
}

/** A disk as the vault has it. `local`: the same in the source repository, if that still has it. */
interface Base {
  list: HashList;
  local?: { reader: DiskReader; stored: StoredDisk };
}

/** Sends what the vault lacks of a disk, and of its list of hashes. Each block is checked first. */
export async function sendDisk(
  sending: Sending,
  disk: ManifestDisk,
  onRead: TransferOptions['onRead'],
): Promise<SealedDisk> {
  const {
    upload,
    source: { points, point, signal },
  } = sending;
  const base = await baseOf(sending, disk);
  const before = async (first: number, count: number): Promise<Buffer> =>
    (await base?.list.at(first, count)) ?? Buffer.alloc(count * hashBytes);
  const read = (select: Select, to: JobTarget, progress?: typeof onRead): Promise<void> =>
    readChecked({ repository: point.repository, signal }, storedDisk(points, point, disk), to, {
      select,
      onRead: progress,
      // Two jobs are packed while the third is read.
      pace: { lanes: 3, inRequest: 16, hasOwnThreads: true },
    });
  const changedFrom =
    (block: number): Select =>
    async (first, now) =>
      differentBlocks(await before(first, now.length / hashBytes), now)
        .map(({ start, end }) => ({ start: Math.max(start, block - first), end }))
        .filter(({ start, end }) => start < end);

  const sendHashes: FileWork = (from, add) => {
    const select: Select = async (first, now) => {
      const changes = (await changedFrom(from)(first, now)).map(({ start, end }) => ({
        start: (first + start) * hashBytes,
        end: (first + end) * hashBytes,
        data: now.subarray(start * hashBytes, end * hashBytes),
      }));
      await add(await packed(changes), first);
      return [];
    };
    return read(select, { write: async () => undefined });
  };
  const sendData: FileWork = (from, add) => {
    // Jobs begin in their order, and end in any.
    const open = new Set<number | undefined>();
    const to: JobTarget = {
      known: async (blocks) => {
        open.add(blocks[0]);
        return { hashes: await recordsOf(blocks, { bytes: hashBytes, gap: pageBlocks }, before) };
      },
      write: async (job) => {
        const frames = await packed(changesOf(await narrowed(job, base)));
        sweep(job.data.length);
        const [earliest = from] = open;
        open.delete(job.blocks[0]);
        await add(frames, earliest);
      },
    };
    return read(changedFrom(from), to, onRead);
  };

  try {
    // Parts with changes are of no use to a copy that continues without its base.
    const name = `${disk.target}.${base === undefined ? 'whole' : 'changes'}`;
    const hashes = await sendFile(upload, `${name}.hashes`, sendHashes);
    return {
      target: disk.target,
      isWhole: base === undefined,
      hashes,
      data: await sendFile(upload, name, sendData),
    };
  } finally {
    await base?.local?.reader.close();
  }
}

/** An old point that is damaged or gone costs only upload. */
const unlessDamaged = <T>(work: Promise<T>): Promise<T | undefined> =>
  work.catch((error: unknown) => (isDamage(error) ? undefined : Promise.reject(error)));

async function baseOf(
  { vault, chain, source: { points } }: Sending,
  disk: ManifestDisk,
): Promise<Base | undefined> {
  const { target, size } = disk;
  const last = chain.at(-1)?.manifest?.disks.find((each) => each.target === target);
  if (last?.size !== size || hashKindOf(last) !== hashKindOf(disk)) return undefined;
  const listOf = (reader: DiskReader): Promise<HashList> =>
    HashList.open(reader, { size, hashes: { ...last.hashes, path: '' } });
  const inSource = async (): Promise<Base | undefined> => {
    for (const point of points) {
      const same = point.manifest.disks.find(
        (each) => each.size === size && listId(each.hashes) === listId(last.hashes),
      );
      if (same === undefined) continue;
      const stored = storedDisk(points, point, same);
      const reader = await point.repository.openDisk(stored);
      try {
        return { local: { reader, stored }, list: await listOf(reader) };
      } catch (error) {
        await reader.close();
        throw error;
      }
    }
    return undefined;
  };
  const inVault = async (): Promise<Base> => ({ list: await listOf(vaultDisk(vault, chain, last)) });
  return (await unlessDamaged(inSource())) ?? (await unlessDamaged(inVault()));
}

/** Finds the pieces of 4 KiB that have changed. Without the old data, whole blocks go. */
async function narrowed(job: Job, base: Base | undefined): Promise<Job> {
  if (base?.local === undefined) return job;
  const { local, list } = base;
  const read = async (offset: number, length: number): Promise<Buffer> => {
    const old = await local.reader.read(offset, length);
    const first = offset / blockBytes;
    mustMatch(local.stored, first, old, await list.at(first, blockCount(length)));
    return old;
  };
  return (await unlessDamaged(compared({ read }, job))) ?? job;
}

const changesOf = (job: Job): Change[] => [
  ...spansOf(job).map(({ at, length, position }) => ({
    start: position,
    end: position + length,
    data: job.data.subarray(at, at + length),
  })),
  ...spansWith(job, marks.cleared).map(({ length, position }) => ({
    start: position,
    end: position + length,
  })),
];

const packed = (changes: readonly Change[]): Promise<Frame[]> =>
  pMap(framesOf(changes), async (frame) => ({ ...frame, bytes: await pack(frame.bytes) }), {
    concurrency: 2,
  });
