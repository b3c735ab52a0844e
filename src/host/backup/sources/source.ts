import type { VmRecord } from '../../ports/hypervisor.ts';
import type { BlockSource } from '../run/pieces.ts';

/** A disk as it was at one moment. */
export interface DiskView extends BlockSource {
  close(): Promise<void>;
  /** Pending requests reject with this error. */
  destroy(error: Error): void;
}

/** The disks of a VM as they were at one moment. */
export interface Job {
  disks: readonly string[];
  /** Disks whose changes since the last point are known. */
  incremental: ReadonlySet<string>;
  /** Why the changes are not known, although the last point had a checkpoint. */
  doubt?: string;
  /** The checkpoint from which later changes will be tracked, and the disks that it covers, with their images. */
  checkpoint: string | null;
  tracked: ReadonlyMap<string, string>;
  /** True if the guest's file systems were consistent at that moment: frozen, or shut down. */
  consistent: boolean;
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
  /** Ends the job, whatever its state. Rejects with `busy` if the hypervisor does not end it. */
  end(): Promise<void>;
}

export interface JobOptions {
  repositoryId: string;
  /** The checkpoint of the last point, and the disks whose changes since then are wanted, with their images. */
  last: string | null;
  tracked: ReadonlyMap<string, string>;
  /** Let the guest agent freeze the file systems, if it answers. */
  freeze: boolean;
  /** Bytes that must stay free where QEMU keeps what the guest overwrites during the backup. */
  reserve: number;
  /**
   * The folder for that. Default: the one that an admin has mounted for it, or else the one that libvirt created
   * for this run of the VM.
   */
  scratchFolder?: string;
}

/** Reads the disks of VMs: through libvirt and QEMU on a Linux host, as plain files on an embedded one. */
export interface VmDisks {
  /**
   * The caller ensures that there is only one job per VM at a time. Rejects with `busy` if another program is
   * backing up the VM.
   */
  begin(vm: VmRecord, options: JobOptions): Promise<Job>;
}
