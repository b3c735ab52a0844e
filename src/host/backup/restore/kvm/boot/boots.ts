import type { BootReport } from '../../../../../contract/backups/backupWork.ts';
import type { VmContent } from '../../../../ports/hypervisor.ts';
import type { LowerImage } from '../../../images/image.ts';
import type { Patches } from '../../patches.ts';

export interface BootedDisk {
  /** What it reads from. */
  below: LowerImage;
  /** Bytes. */
  size: number;
  patches?: Patches | undefined;
}

export interface BootedVm {
  content: VmContent;
  /** By target. */
  disks: ReadonlyMap<string, BootedDisk>;
  /** True if its guest agent answered when it was backed up. */
  hadAgent: boolean;
  /** True if it was made for KVM, and `content` is emulated. */
  lostKvm?: boolean;
  /** It keeps its network cards, connected to nothing, since what it sends may be its only sign of life. */
  keepsCards?: boolean;
}

export interface BootOptions {
  signal: AbortSignal;
  /** Longest duration of the test in seconds. Default: see `verdict.ts`. */
  seconds?: number | undefined;
  /** Gets the elapsed share of the longest duration, 0 to 1. */
  onProgress: (share: number) => void;
}

/**
 * Starts restore points to see whether they boot: as VMs that no one else sees and that can reach nothing.
 */
export interface Boots {
  /**
   * Resolves after the VM and its files are removed. `screen`: its last screen as a PNG, if it had one.
   * Rejects if the test proves nothing: with `busy` if the host has no room for the VM or has something more
   * urgent to do.
   */
  run(
    vm: BootedVm,
    options: BootOptions,
  ): Promise<{ report: Omit<BootReport, 'at'>; screen?: Buffer | undefined }>;
}
