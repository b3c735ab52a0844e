import { z } from 'zod';

const bytes = z.number().int().nonnegative();

/** A file system or LVM thin pool that contains VM disks, as one host sees it. */
export const vmStorageSchema = z.object({
  /** Mount point. For a thin pool, its device. */
  folder: z.string(),
  /** What is mounted there. On shared storage, equal sources on several hosts mean the same file system. */
  source: z.string(),
  /** True if it is shared storage. */
  shared: z.boolean(),
  /** Total and free space for VMs, in bytes. Null if the storage does not answer. */
  space: z.object({ size: bytes, free: bytes }).nullable(),
});
export type VmStorage = z.infer<typeof vmStorageSchema>;

/** Used space in percent, 0 to 100. */
export const usedPercent = ({ size, free }: NonNullable<VmStorage['space']>): number =>
  size === 0 ? 100 : ((size - free) / size) * 100;

/** VM images grow on their own, and a full file system stops all VMs that write to it. */
export const storageWarningPercent = 85;
export const storageErrorPercent = 95;

/** Returns the storage that contains a path. */
export function storageAt<T extends Pick<VmStorage, 'folder'>>(
  path: string,
  storage: readonly T[],
): T | undefined {
  const below = (folder: string): boolean => path.startsWith(`${folder.replace(/\/+$/, '')}/`);
  return storage
    .filter(({ folder }) => below(folder))
    .reduce<T | undefined>(
      (best, each) => (best === undefined || each.folder.length > best.folder.length ? each : best),
      undefined,
    );
}
