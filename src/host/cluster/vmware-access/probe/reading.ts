import { createHash } from 'node:crypto';
import { MinimeError } from '../../../../contract/errors.ts';
import type { VmwareDisk } from '../../../../contract/vmware/vmwareState.ts';
import { MiB } from '../../../../util/units.ts';
import type { Area, DiskReader } from '../../../ports/vmware.ts';
import type { Reached } from '../reach.ts';
import { lastRecordIn, probeDiskBytes } from './guest.ts';

/** A snapshot of the probe's VM. */
export interface ProbeSnapshot {
  id: string;
  disk: VmwareDisk;
}

export const wrong = (message: string): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message,
    remedy: 'Save the report of the probe, and send it to us.',
  });

/** Reads the probe's disk as a backup does: only what the host calls allocated. Rejects unless it holds what it must. */
export async function readWhole(opening: Promise<DiskReader>): Promise<Buffer> {
  const reader = await opening;
  try {
    if (reader.size !== probeDiskBytes)
      throw wrong(`The disk has ${reader.size} bytes instead of ${probeDiskBytes}.`);
    const disk = Buffer.alloc(probeDiskBytes);
    const allocated = await reader.allocated();
    for (let at = 0; at < disk.length; at += MiB) (await reader.read(at, MiB)).copy(disk, at);
    if (lastRecordIn(disk) === undefined) throw wrong('The disk does not hold what was written to it.');
    if (!covers(allocated, Buffer.alloc(probeDiskBytes), disk))
      throw wrong('The host calls blocks with data empty.');
    // The guest writes to neither the first MiB nor the last, which is zeros.
    const hashes = await reader.hashes?.(0, disk.length, MiB);
    const first = createHash('sha256').update(disk.subarray(0, MiB)).digest();
    if (
      hashes !== undefined &&
      !(hashes.subarray(0, 32).equals(first) && hashes.subarray(-32).equals(Buffer.alloc(32)))
    )
      throw wrong('The hashes of the host are not those of the disk.');
    return disk;
  } finally {
    await reader.close();
  }
}

/** True if the disks differ only within the areas. */
export function covers(areas: readonly Area[], before: Buffer, now: Buffer): boolean {
  const patched = Buffer.from(before);
  for (const { start, length } of areas.filter((area) => area.start < now.length))
    now.copy(patched, start, start, start + length);
  return patched.equals(now);
}

export async function readClone(
  { vmware }: Reached,
  folder: string,
  { id, disk }: ProbeSnapshot,
  signal: AbortSignal,
): Promise<Buffer> {
  const clone = `${folder}/clone-${id.replace(/\W/g, '-')}.vmdk`;
  await vmware.cloneDisk(disk.file, clone, { signal, onShare: () => undefined });
  return await readWhole(vmware.openFlatDisk(clone));
}
