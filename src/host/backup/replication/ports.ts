import { type VmRecord, type VmSource } from '../../ports/hypervisor.ts';
import { type LocalDiskFile } from '../../replicas/records.ts';
import { type BackupSource } from '../sources/source.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';
import { type ReplicaStorage } from '../targets/replica/replicaFiles.ts';

/** `run` changes when the VM is started, and `writes` with each write, disk or size. */
export interface WriteMark {
  run: string;
  writes: string;
}

/** What replicas need of a host beyond backups. Paths are those that the hypervisor knows. */
export interface Replication {
  reach(peer: string): Promise<ReplicaPeer>;
  /** Of those that run, by name. Cheap. Misses trim. */
  writeMarks(vms: readonly VmRecord[]): Promise<ReadonlyMap<string, WriteMark>>;
  /** Rejects if the VM's writes go to other files than these. It would then look idle, and its replica younger than it is. */
  mustWriteTo(uuid: string, disks: readonly LocalDiskFile[]): Promise<void>;
  /** What lies behind a volume of a pool. Unchanged if it is none, or if this host lacks it. */
  findVolume(source: VmSource): Promise<VmSource>;
  /** Unix milliseconds. */
  writtenAt(path: string): Promise<number>;
  /** Makes the time at which the file was last written outlast a power cut. */
  keepTimeOf(path: string): Promise<void>;
  /** Rejects unless a write to this folder reaches its storage, or that is only full. It may never return. */
  mustTakeWrites(folder: string): Promise<void>;
  /** Removes the bitmap of a replica that is given up. */
  endTracking(vm: VmRecord, checkpoint: string): Promise<void>;
  /** From now on the VM writes to `overlayOf` its disks. Removes all tracking but that whose name has this ID. */
  cover(uuid: string, disks: readonly LocalDiskFile[], kept: string): Promise<void>;
  /** Puts an empty overlay on an image that no VM has yet. */
  coverImage(path: string): Promise<void>;
  /** Merges and removes the overlays, whether the VM runs, is off or is gone. Can be repeated from any point. */
  uncover(uuid: string, disks: readonly LocalDiskFile[]): Promise<void>;
  /** Merges one overlay of a VM that runs, and that this host's list of VMs need not show. */
  mergeLive(uuid: string, disk: LocalDiskFile): Promise<void>;
  /** Copies the content of an image into a new one. */
  copyImage(from: string, to: string, signal: AbortSignal): Promise<void>;
  /** Leaves only the content of an image: no base image, snapshot or bitmap. */
  strip(path: string): Promise<void>;
}

export interface Replicating extends ReplicaStorage {
  source: BackupSource;
  replication: Replication;
}
