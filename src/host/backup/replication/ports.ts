import { type VmRecord, type VmSource } from '../../ports/hypervisor.ts';
import { type LocalDiskFile } from '../../replicas/records.ts';
import { type BackupSource } from '../sources/source.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';
import { type ReplicaStorage } from '../targets/replica/replicaFiles.ts';

/**
 * Shows whether a running VM has changed. `run` changes when the VM is started. `writes` changes with each
 * write, and when a disk is added, removed, exchanged or resized.
 */
export interface WriteMark {
  run: string;
  writes: string;
}

/**
 * What replicas need of a host beyond backups. `linux/linuxReplication.ts` implements this for real hosts,
 * and the embedded cluster for simulated hosts. All paths are given as the hypervisor sees them.
 */
export interface Replication {
  /** Connects to the receiver on another Linux host. */
  reach(peer: string): Promise<ReplicaPeer>;
  /**
   * Returns the write marks by VM name. A VM that is off has none. The call is cheap. TRIM does not change a
   * mark.
   */
  writeMarks(vms: readonly VmRecord[]): Promise<ReadonlyMap<string, WriteMark>>;
  /**
   * Rejects if the VM's writes go to other files than these. The VM would then look idle, and its replica
   * would look newer than it is.
   */
  mustWriteTo(uuid: string, disks: readonly LocalDiskFile[]): Promise<void>;
  /**
   * Returns what lies behind a volume of a storage pool. Returns `source` unchanged if it is no such volume,
   * or if this host lacks the volume.
   */
  findVolume(source: VmSource): Promise<VmSource>;
  /** Returns when the file was last written, in Unix milliseconds. */
  writtenAt(path: string): Promise<number>;
  /** Syncs the file, so that the time at which it was last written survives a power cut. */
  keepTimeOf(path: string): Promise<void>;
  /**
   * Rejects unless a test write to this folder reaches its storage. Storage that is only full passes. On
   * storage that hangs, the call may never return.
   */
  mustTakeWrites(folder: string): Promise<void>;
  /**
   * Rejects with `DamagedImage` if the tables of this image are corrupt, or point beyond the end of its file.
   */
  mustBeIntact(path: string): Promise<void>;
  /** Removes the bitmap that tracks the VM's changes for a replica that is no longer needed. */
  endTracking(vm: VmRecord, checkpoint: string): Promise<void>;
  /**
   * Puts an overlay on each disk of a running VM, which from now on writes to `overlayOf(path)`. Removes all
   * bitmaps except those whose name contains `trackingId`, the ID under which the replica is tracked.
   */
  addOverlays(uuid: string, disks: readonly LocalDiskFile[], trackingId: string): Promise<void>;
  /** Puts an empty overlay on an image that no VM has yet. */
  addImageOverlay(path: string): Promise<void>;
  /**
   * Merges the overlays into their disks and removes them, whether the VM runs, is off or is gone. If this is
   * interrupted at any point, it can be repeated.
   */
  commitOverlays(uuid: string, disks: readonly LocalDiskFile[]): Promise<void>;
  /** Merges one overlay of a running VM, even if this host's list of VMs does not show that VM. */
  mergeLive(uuid: string, disk: LocalDiskFile): Promise<void>;
  /** Copies the content of an image into a new one. */
  copyImage(from: string, to: string, signal: AbortSignal): Promise<void>;
  /** Reduces an image to its content. Afterwards it has no base image, snapshot or bitmap. */
  flatten(path: string): Promise<void>;
}

/** Everything that the code in this folder needs of its host. */
export interface Replicating extends ReplicaStorage {
  source: BackupSource;
  replication: Replication;
}
