import { join } from 'node:path';
import type { BackupWorkResult } from '../../../../../contract/backups/backupWork.ts';
import { openRegular } from '../../../../util/unfollowing.ts';
import { blockBytes, blockCount, differentBlocks, hashBytes } from '../../../images/blocks.ts';
import { changedParts } from '../points/manifest.ts';
import type { Point } from '../points/points.ts';
import type { Repository } from '../repository.ts';
import { readHashes } from './hashList.ts';

/**
 * Counts how many blocks of 64 KiB, in one section of a disk, differ between each point and the one before
 * it, according to their hash lists. The section is divided into up to as many equal parts as the manifest
 * uses for the whole disk. `from` and `to` are in bytes.
 */
export async function changesIn(
  repository: Repository,
  points: readonly Point[],
  { disk: target, from, to }: { disk: string; from: number; to: number },
): Promise<BackupWorkResult<'changes'>['points']> {
  const first = Math.floor(from / blockBytes);
  const blocks = blockCount(to) - first;
  const lists = points.flatMap(({ folder, manifest: { name, disks } }) =>
    disks
      .filter((disk) => disk.target === target)
      .map(({ hashes }) => ({ name, path: join(folder, hashes.file) })),
  );
  const part = { first, blocks, parts: Math.min(changedParts, blocks) };
  const changed = await repository.changes(
    lists.map(({ path }) => path),
    part,
  );
  return lists.map(({ name }, index) => ({ name, changed: changed[index] ?? [] }));
}

export const changesBetween: Repository['changes'] = async (lists, { first, blocks, parts }) => {
  let before = Buffer.alloc(blocks * hashBytes);
  const found: number[][] = [];
  for (const path of lists) {
    const now = await hashesFrom(path, first, blocks);
    const changed = Array.from({ length: parts }, () => 0);
    for (const { start, end } of differentBlocks(before, now)) {
      for (let block = start; block < end; block++) {
        const part = Math.floor((block * parts) / blocks);
        changed[part] = (changed[part] ?? 0) + 1;
      }
    }
    found.push(changed);
    before = now;
  }
  return found;
};

async function hashesFrom(path: string, first: number, blocks: number): Promise<Buffer<ArrayBuffer>> {
  const file = await openRegular(path, 'r');
  try {
    return await readHashes(file, first, blocks);
  } finally {
    await file.close();
  }
}
