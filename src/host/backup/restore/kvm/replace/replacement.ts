import type { Restored, RestoreOptions } from '../restorePlan.ts';

export interface Replacement extends Restored {
  /** Disk files that the VM used until now. They are left unchanged. */
  replaced: string[];
}

export interface ReplacementOptions extends RestoreOptions {
  /**
   * If the VM runs on this host, shut it down once the disks are ready, and start it with them. Without this
   * option the VM must be off.
   */
  turnOff?: boolean;
  /** Start it afterwards, also if it was off. */
  start?: boolean;
  /** Have it start with its host. */
  autostart?: boolean | undefined;
  /**
   * True if this host did not have the VM when the restore was ordered. A VM that has come since is not
   * rolled back.
   */
  wasAbsent?: boolean | undefined;
  /** See `seenGeneration`. */
  generation?: string | undefined;
  preview?: boolean | undefined;
  /** True if the preview is the rehearsal of a move. */
  ofMove?: boolean | undefined;
}
