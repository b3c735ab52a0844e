import type { LeftOut } from '../../../contract/backups/leftOut.ts';
import type { VmState } from '../../../contract/vm/vm.ts';
import type { MappedDisk } from '../images/jobs/sections.ts';
import type { JobSource } from '../images/jobs/transfer.ts';

/** Where backups come from: the libvirt of this host, an embedded host, or VMware hosts. */
export interface BackupSource {
  /** `wanted`: a name or UUID. All other VMs may be left out then. */
  vms(wanted?: string): Promise<SourceVm[]>;
  /** What is needed to create the VM again. */
  definition(vm: SourceVm): Promise<Definition>;
  /**
   * The caller ensures that there is only one snapshot per VM at a time. Rejects with `busy` if another program is
   * backing up the VM.
   */
  snapshot(vm: SourceVm, options: SnapshotOptions): Promise<DiskSnapshot>;
}

export interface SourceVm {
  uuid: string;
  name: string;
  state: VmState;
  /** Which copy of the VM it is: see `Copy`. */
  copyId: string;
  /** True while it still reads from the restore point from which it was started. */
  isBeingRestored: boolean;
}

/** A small file of a restore point. `path`: below its folder. */
export interface PointFile {
  path: string;
  bytes: Buffer;
}

export interface Definition {
  /** Says how a restore must read the files. */
  kind: 'libvirt';
  /** Bytes. */
  memory: number;
  vcpus: number;
  /** Targets of the disks that the VM gets at its next start. */
  disks: string[];
  files: PointFile[];
}

export interface SnapshotOptions {
  repositoryId: string;
  /** The checkpoint of the last point, and the disks whose changes since then are wanted, with their images. */
  last: string | null;
  tracked: ReadonlyMap<string, string>;
  /** Let the guest agent freeze the file systems, if it answers. */
  freeze: boolean;
  /** Targets, or VMware's slots, of disks that an admin does not want backed up. */
  excluded: readonly string[];
  /** False: use no bitmap in QEMU's memory, since that taints the VM. */
  trackInMemory?: boolean | undefined;
  /** For replicas: track changes also while the VM is off. */
  alwaysTracks?: boolean;
}

/** The disks of a VM as they were at one moment. */
export interface DiskSnapshot {
  disks: readonly SourceDisk[];
  leftOut: readonly LeftOut[];
  /** Beside those of the definition. */
  files?: PointFile[];
  /** Disks whose changes since the last point are known. */
  incremental: ReadonlySet<string>;
  /** Why the changes are not known, although the last point had a checkpoint. */
  doubt?: string | undefined;
  /** The same for single disks, by target. It counts before `doubt`. */
  doubts?: ReadonlyMap<string, string>;
  /** The checkpoint from which later changes will be tracked, and the disks that it covers, with their images. */
  checkpoint: string | null;
  tracked: ReadonlyMap<string, string>;
  /** True if the guest's file systems were consistent at that moment: frozen, or shut down. */
  consistent: boolean;
  /** Why they were not, although the guest has an agent. */
  whyCrash?: string | undefined;
  /** VMware's slots, by target. */
  slots?: Record<string, string>;
  /** Absent if a long backup cannot be divided among several snapshots (`../run/slices.ts`). */
  slicing?: {
    /** How long the first of them lasts. */
    firstMs: number;
    /** True once what the guest has overwritten takes so much room that this one should end. */
    isCrowded?: () => Promise<boolean>;
  };
  /** Rejects with `storage`, `unsupported`, `not-found` or `not-permitted` if only this disk cannot be read. */
  open(target: string, what: 'changes' | 'all'): Promise<DiskView>;
  /**
   * Rejects as soon as the backup has to end to protect the guest, or because VMs of a failed host must start
   * here. Otherwise runs until `signal` is aborted. `lastProgress`: when something was last read or written,
   * by `clock.elapsed`.
   */
  watch(lastProgress: () => number, signal: AbortSignal): Promise<never>;
  /** Rejects with the reason why the connection to a disk was lost, or with `error` if none is found. */
  explain(error: unknown): Promise<never>;
  /** Rejects with `conflict` unless everything that was read belongs to that one moment. */
  confirm(): Promise<void>;
  /** Removes the snapshot, whatever its state. Rejects with `busy` if the hypervisor keeps it. */
  end(): Promise<void>;
  /**
   * Called last. Drops the change tracking that the next backup does not need: the old one if there is a new point, else
   * the new one. Never rejects.
   */
  release?(hasPoint: boolean): Promise<void>;
  /** What an admin must know, in sentences. Asked after `end`. */
  warnings?(): string[];
}

export interface SourceDisk {
  target: string;
  /** See the manifest. */
  encrypted?: boolean | undefined;
  sectorBytes?: number | undefined;
}

/** A disk as it was at one moment. */
export interface BlockSource extends JobSource, MappedDisk {}

export interface DiskView extends BlockSource {
  /** See the manifest. */
  via?: string;
  close(): Promise<void>;
  /** Pending requests reject with this error. */
  destroy(error: Error): void;
}
