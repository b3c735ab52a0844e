import type { PackageUpdate } from '../../contract/cluster/update.ts';
import type { ErrorInfo } from '../../contract/errors.ts';

export interface PendingUpdates {
  updates: PackageUpdate[];
  /** The packages that have an update which is not installed, as after `apt-mark hold`. Only apt names them. */
  heldBack?: string[] | undefined;
  /** True if what is installed already waits for a reboot. */
  needsReboot: boolean;
  /** True if an installation was cut off. The next one completes it. */
  isUnfinished: boolean;
  /** What would make an installation fail, such as a full `/boot`. */
  obstacles: ErrorInfo[];
}

/** `none`: it has not begun in this boot. `lost`: it has ended without a result, because it was killed. */
export type Installation =
  { state: 'none' | 'running' | 'done' | 'lost' } | { state: 'failed'; error: ErrorInfo };

/** The package manager of the host. Each error has a cause and a remedy. */
export interface Packages {
  /**
   * Fetches the package lists, and with `download` the updates too. Rejects if a mirror fails, and with `busy` if
   * another program holds the lock.
   */
  refresh(options?: { download?: boolean }): Promise<void>;
  /** Goes by the lists that were fetched last. Changes nothing. */
  pending(): Promise<PendingUpdates>;
  /**
   * Begins to install all updates, in a unit that outlives this program, and returns at once. That may restart the
   * engine, libvirt and the agent. Does nothing if the installation with this ID has begun in this boot.
   */
  install(id: string): Promise<void>;
  installation(id: string): Promise<Installation>;
  /** Begins a clean reboot, and does not wait for it. Only a new boot ID proves that it has happened. */
  reboot(): Promise<void>;
}

/** True if these updates write to `/boot`, and take effect only at a boot. */
export const bringsKernel = (updates: readonly PackageUpdate[]): boolean =>
  updates.some(({ name }) =>
    /^(linux-image-|kernel(-(core|default|rt|uek)(-core|-base)?)?$|(intel|amd64)-microcode$|microcode_ctl$|ucode-)/.test(
      name,
    ),
  );
