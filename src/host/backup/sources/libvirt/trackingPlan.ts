import { stampPrefix } from '../diskStamp.ts';
import type { VmDisk } from './jobXml.ts';
import { hasOtherBacking, imageIn } from './trackedImage.ts';

/* Decides for a disk of a running VM where its changes are tracked, and whether that can be trusted. Pure. */

export interface TrackingRules {
  /** Reverting to an internal snapshot ends the VM and fails while an image has a bitmap (QEMU's block/snapshot.c). */
  hasSnapshots: boolean;
  mayUseMemory: boolean;
}

/** Where the changes from now on are tracked, or why they are not. */
export function placeOf(
  { canTrack, hasOtherWriters }: VmDisk,
  { hasSnapshots, mayUseMemory }: TrackingRules,
): 'image' | 'memory' | { why: string } {
  if (canTrack && !hasSnapshots) return 'image';
  if (hasOtherWriters)
    return { why: 'it is shareable or read-only, and what others write to it cannot be tracked' };
  if (mayUseMemory) return 'memory';
  return {
    why: `${canTrack ? 'the VM has snapshots' : 'it is not qcow2'}, and tracking in memory is switched off`,
  };
}

/**
 * Why no bitmap can tell the changes since the last point. `before` and `now`: see `trackedImageOf`. All disks
 * of a VM have bitmaps of the same names, and libvirt does not notice if two disks were exchanged: their
 * changes would be applied to each other's content.
 */
export function doubtOf(before: string | undefined, now: string): string | undefined {
  if (before === undefined || before.startsWith(stampPrefix))
    return 'its changes were not tracked since the last point';
  if (imageIn(before) !== imageIn(now)) return 'it has another image than at the last point';
  return hasOtherBacking(before, now) ? 'a backing file has changed since the last point' : undefined;
}

export const lostWithMemory =
  'its changes were tracked in memory, and the VM has been stopped or migrated since the last point';
export const lostForSnapshots =
  'the VM has snapshots, so its changes are tracked only in memory, which has no record since the last point';
