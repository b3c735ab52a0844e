import { MinimeError } from '../../../../../contract/errors.ts';
import type { DiskReader, ReadableRepository, StoredDisk } from '../repository.ts';

/**
 * A merge moves blocks that an open disk looks for in their old place. To mislead a read from a disk that was just opened, a
 * round of it must end during that read. So what is still wrong after this many tries is damage.
 */
const tries = 6;

export interface Renewable {
  /** Opens the disk again. Absent if no merge can affect it. */
  renew?: (() => Promise<void>) | undefined;
}

/** Runs `work`, which reads from the disk and rejects with `storage` if that is wrong, until no merge is in its way. */
export async function despiteMerges<T>(
  { renew }: Renewable,
  work: (isRepeated: boolean) => Promise<T>,
): Promise<T> {
  for (let count = 1; ; count++) {
    try {
      return await work(count > 1);
    } catch (error) {
      const isWrong = error instanceof MinimeError && error.kind === 'storage';
      if (!isWrong || renew === undefined || count === tries) throw error;
      await renew();
    }
  }
}

/** Opens a disk whose reads are tried again if they fail because of a merge. Wrong data is for the caller to find. */
export async function openRenewable(
  repository: Pick<ReadableRepository, 'openDisk'>,
  disk: StoredDisk,
): Promise<DiskReader & Renewable> {
  const first = await repository.openDisk(disk);
  // No merge affects a vault.
  if (disk.image.backing === undefined || first.skipDamage !== undefined) return first;
  let current = { reader: first, users: 0 };
  let isClosed = false;
  const use = async <T>(work: (reader: DiskReader) => Promise<T>): Promise<T> => {
    const used = current;
    used.users++;
    try {
      return await work(used.reader);
    } finally {
      if (--used.users === 0 && used !== current) await used.reader.close().catch(() => undefined);
    }
  };
  const renew = async (): Promise<void> => {
    const reader = await repository.openDisk(disk);
    if (isClosed) return await reader.close();
    await use(async () => {
      current = { reader, users: 0 };
    });
  };
  return {
    size: first.size,
    read: (offset, length, into) =>
      despiteMerges({ renew }, () => use((reader) => reader.read(offset, length, into))),
    hashes: (firstBlock, count) => use((reader) => reader.hashes(firstBlock, count)),
    renew,
    close: () => {
      isClosed = true;
      return current.reader.close();
    },
  };
}
