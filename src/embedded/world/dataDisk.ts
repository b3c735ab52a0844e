import type { Mount } from '../../host/ports/machine.ts';

/**
 * `dead` fails every call, although it is still mounted. `full` fails writes to images, although it has just reported
 * free room, as when something else fills it at that moment.
 */
export type DataDiskFault = 'read-only' | 'dead' | 'full';

/** The disk that a host mounts at `localFolder`. Only tests give a host one. */
export interface DataDisk {
  fault: DataDiskFault | undefined;
  /** False stands for a disk that a ZFS pool or a script mounts. */
  isInFstab: boolean;
  readonly isMounted: boolean;
  /** When the snapshot was taken, in Unix milliseconds. */
  snapshotAt: number | undefined;
  readonly mounts: Mount[];
  /** True while a guest could neither start from it nor write to it. */
  readonly stopsGuests: boolean;
  /** The names that were written to the system disk while this one was not mounted. */
  readonly writtenBelow: string[];
  setMounted(isMounted: boolean): void;
  takeSnapshot(now: number): void;
  rollBack(): void;
  /** Throws what the kernel would, if this real path lies on the disk. A `change` needs no room, and a `write` does. */
  mustAllow(access: 'read' | 'change' | 'write', path: string): void;
}
