import { z } from 'zod';
import { parseJson } from '../../../util/json.ts';
import type { MmpBlock } from './superblock.ts';

/**
 * The host that has the disk mounted. Stored in a file of one block, which every mount overwrites in place
 * and flushes, so `debugfs` can read it from a disk that is not mounted.
 */
export const holderSchema = z.object({
  format: z.literal(1),
  node: z.string(),
  /**
   * The host name in the MMP block at that time. If it has changed, another host has mounted the disk since.
   */
  mmpHostname: z.string(),
  /** Unix milliseconds. */
  mountedAt: z.number(),
});
export type Holder = z.infer<typeof holderSchema>;

export const holderBytes = 1024;

export function formatHolder(holder: Holder): Buffer {
  return Buffer.from(`${JSON.stringify(holder).padEnd(holderBytes - 1, ' ')}\n`);
}

/** Undefined if the text is invalid, or if another host has mounted the disk since. */
export function parseHolder(text: string, mmp: MmpBlock | undefined): Holder | undefined {
  const holder = holderSchema.safeParse(parseJson(text));
  return holder.success && holder.data.mmpHostname === mmp?.hostname ? holder.data : undefined;
}
