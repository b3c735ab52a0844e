import { blockBytes, blockCount, differentBlocks, hashBytes, type Range } from '../../../images/blocks.ts';
import { sweep } from '../../../images/deadBuffers.ts';
import { type Job, type JobTarget, marks, recordsOf, spansOf, spansWith } from '../../../images/jobs/job.ts';
import type { TransferOptions } from '../../../images/jobs/transfer.ts';
import { compared } from '../../../images/writers/imageWriter.ts';
import { HashList, pageBlocks } from '../../repository/images/hashList.ts';
import { mustMatch, readChecked, type Select, type Source } from '../../repository/images/readChecked.ts';
import { listId, type ManifestDisk, sha256 } from '../../repository/points/manifest.ts';
import { storedDisk } from '../../repository/points/points.ts';
import type { DiskReader, StoredDisk } from '../../repository/repository.ts';
import { isDamage } from '../../repository/trouble.ts';
import type { Vault } from '../catalog/vault.ts';
import type { Change } from '../format/frames.ts';
import type { Part } from '../format/seal.ts';
import { vaultDisk } from '../read/vaultDisk.ts';
import { type BasePoint, type Inherited, inherit } from './inherited.ts';
import { type FileWork, packed, sendFile, type Upload } from './partWriter.ts';

export interface Sending {
  vault: Vault;
  source: Omit<Source, 'images'>;
  /** Undefined for a full copy. */
  base: BasePoint | undefined;
  upload: Upload;
}

/** A disk of a point whose parts are stored. */
export interface SentDisk {
  disk: ManifestDisk;
  /** Undefined if it was sent whole. */
  inherited: Inherited | undefined;
  /** The new ones. They are applied after the inherited ones, in any order. */
  parts: Part[];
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
): Promise<SentDisk> {
  const {
    upload,
    source: { points, point, signal },
  } = sending;
  const offered = await inherit(sending.base, disk);
  const base = offered && (await baseOf(sending, offered));
  const inherited = base && offered;
  const { data: mendedData = [], hashes: mendedHashes = [] } = inherited?.mended ?? {};
  const before = (mended: readonly Range[]) => async (first: number, count: number) =>
    unlike((await base?.list.at(first, count)) ?? Buffer.alloc(count * hashBytes), first, mended);
  const read = (select: Select, to: JobTarget, progress?: typeof onRead): Promise<void> =>
    readChecked({ repository: point.repository, signal }, storedDisk(points, point, disk), to, {
      select,
      onRead: progress,
      // Two jobs are packed while the third is read.
      pace: { lanes: 3, inRequest: 16, hasOwnThreads: true },
    });
  const changedFrom =
    (block: number, mended: readonly Range[]): Select =>
    async (first, now) =>
      differentBlocks(await before(mended)(first, now.length / hashBytes), now)
        .map(({ start, end }) => ({ start: Math.max(start, block - first), end }))
        .filter(({ start, end }) => start < end);

  const sendHashes: FileWork = (from, add) => {
    const select: Select = async (first, now) => {
      const changes = (await changedFrom(from, mendedHashes)(first, now)).map(({ start, end }) => ({
        start: (first + start) * hashBytes,
        end: (first + end) * hashBytes,
        data: now.subarray(start * hashBytes, end * hashBytes),
      }));
      await add(await packed(changes, true), first);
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
        return { hashes: await recordsOf(blocks, { bytes: hashBytes, gap: pageBlocks }, before(mendedData)) };
      },
      write: async (job) => {
        const isMended = mendedData.some(({ start, end }) =>
          job.blocks.some((block) => block >= start && block < end),
        );
        const frames = await packed(changesOf(isMended ? job : await narrowed(job, base)), false);
        sweep(job.data.length);
        const [earliest = from] = open;
        open.delete(job.blocks[0]);
        await add(frames, earliest);
      },
    };
    return read(changedFrom(from, mendedData), to, onRead);
  };

  try {
    const name = `${disk.target}.${kindOf(inherited)}`;
    const hashes = await sendFile(upload, { name: `${name}.hashes`, areHashes: true }, sendHashes);
    const data = await sendFile(upload, { name, areHashes: false }, sendData);
    return { disk, inherited, parts: [...hashes, ...data] };
  } finally {
    await base?.local?.reader.close();
  }
}

/** A copy that goes on uses only the parts of the same kind: others were compared with another base, or mend other losses. */
function kindOf(inherited: Inherited | undefined): string {
  if (inherited === undefined) return 'whole';
  const { data, hashes } = inherited.mended;
  if (data.length + hashes.length === 0) return 'changes';
  return `mends${sha256(Buffer.from(JSON.stringify([data, hashes]))).slice(0, 6)}`;
}

/** These hashes, from the block `first` on, with one that no block has for each block of `ranges`. */
function unlike(hashes: Buffer, first: number, ranges: readonly Range[]): Buffer {
  const own = ranges.length === 0 ? hashes : Buffer.from(hashes);
  const placeOf = (block: number): number => Math.min(own.length, Math.max(0, block - first) * hashBytes);
  for (const { start, end } of ranges) own.fill(0xff, placeOf(start), placeOf(end));
  return own;
}

/** An old point that is damaged or gone costs only upload. */
const unlessDamaged = <T>(work: Promise<T>): Promise<T | undefined> =>
  work.catch((error: unknown) => (isDamage(error) ? undefined : Promise.reject(error)));

async function baseOf(
  { vault, source: { points } }: Sending,
  { last, layers }: Inherited,
): Promise<Base | undefined> {
  const { size } = last;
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
  const loaded = layers.map(({ layer, parts }) => ({
    ...layer,
    load: async () => parts.map(({ part }) => part),
  }));
  const inVault = async (): Promise<Base> => ({ list: await listOf(vaultDisk(vault, loaded, size)) });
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
