import { mkdir, stat, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * While the backup of a VM that is off reads its disks, they are locked, and this file exists. Whoever removes it ends the
 * backup: a VM that is needed comes first.
 */
export class ColdBackupMark {
  /** How often the backup looks for it. */
  static readonly lookMs = 250;
  readonly #folder: string;
  readonly #path: string;

  constructor(runFolder: string, uuid: string) {
    this.#folder = runFolder;
    this.#path = join(runFolder, `cold-backup-${uuid}`);
  }

  async set(): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o755 });
    await writeFile(this.#path, '');
  }

  isSet(): Promise<boolean> {
    return stat(this.#path).then(
      () => true,
      () => false,
    );
  }

  /** True if it was there. */
  remove(): Promise<boolean> {
    return unlink(this.#path).then(
      () => true,
      () => false,
    );
  }
}
