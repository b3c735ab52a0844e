import type {
  BackupWorkName,
  BackupWorkParams,
  BackupWorkResult,
  WorkProgress,
} from '../../contract/backups/backupWork.ts';

export interface BackupWorkOptions {
  /** Cancelled work leaves nothing behind, and rejects with `cancelled`. */
  signal?: AbortSignal;
  onProgress?: (progress: WorkProgress) => void;
}

/**
 * All work that accesses a backup repository. It runs in a separate process, so that hanging storage cannot
 * block this program.
 */
export interface BackupWork {
  do<K extends BackupWorkName>(
    name: K,
    params: BackupWorkParams<K>,
    options?: BackupWorkOptions,
  ): Promise<BackupWorkResult<K>>;
  /** Reports how many backups run or wait, so that a process can be ready for the next one. */
  expectBackups?(count: number): void;
}
