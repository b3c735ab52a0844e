import { partKey } from '../../../../../vault/names.ts';
import { hashBytes } from '../../../images/blocks.ts';
import { jobBlocks } from '../../../images/jobs/job.ts';
import type { DiskReader } from '../../repository/repository.ts';
import type { Sealed } from '../catalog/chains.ts';
import type { Vault } from '../catalog/vault.ts';
import { damage } from '../format/damage.ts';
import { PartReader, type StoredPart } from './partReader.ts';

/** `fill(0)` takes ten times as long on memory that threads share. */
const zeros = Buffer.alloc(4096);

/** A disk of the last point of `chain`: its last whole copy, with all later changes on top. */
export function vaultDisk(
  vault: Vault,
  chain: readonly Sealed[],
  { target, size }: { target: string; size: number },
): DiskReader {
  const all = chain.map(({ id, disks }) => ({ id, disk: disks.find((disk) => disk.target === target) }));
  const whole = all.findLastIndex(({ disk }) => disk?.isWhole !== false);
  if (all[whole]?.disk === undefined) throw damage('a point that it builds on is missing');
  const partsOf = (file: 'data' | 'hashes'): StoredPart[] =>
    all
      .slice(whole)
      .flatMap(({ id, disk }) =>
        (disk?.[file] ?? []).map((part) => ({ ...part, key: partKey(id, part.name) })),
      );
  const data = partsOf('data');
  const hashes = partsOf('hashes');
  const reader = new PartReader(vault, all.length - whole);
  return {
    size,
    pace: { lanes: 3, inRequest: jobBlocks, hasOwnThreads: true },
    read: (offset, length, into) =>
      reader.fill(data, offset, into?.subarray(0, length).fill(zeros) ?? Buffer.alloc(length)),
    hashes: (first, count) => reader.fill(hashes, first * hashBytes, Buffer.alloc(count * hashBytes)),
    close: async () => undefined,
  };
}
