import { execFile } from 'node:child_process';
import { truncate, writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';

const run = promisify(execFile);

/**
 * A separate file system that can be frozen to behave like dead storage: processes that write to it then wait
 * in the kernel, and not even SIGKILL ends them.
 */
export class FrozenDisk {
  readonly #folder: string;
  #frozen = false;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** Creates the image `FOLDER.img` and mounts it. */
  static async mount(folder: string): Promise<FrozenDisk> {
    const image = `${folder}.img`;
    await writeFile(image, '');
    await truncate(image, 4 * 1024 * 1024);
    await run('mkfs.ext4', ['-q', image]);
    await run('mount', ['-o', 'loop', image, folder]);
    return new FrozenDisk(folder);
  }

  async freeze(): Promise<void> {
    await run('fsfreeze', ['--freeze', this.#folder]);
    this.#frozen = true;
  }

  async thaw(): Promise<void> {
    if (this.#frozen) await run('fsfreeze', ['--unfreeze', this.#folder]);
    this.#frozen = false;
  }

  async unmount(): Promise<void> {
    await this.thaw();
    // Processes that waited for it may need a moment to end.
    await run('umount', ['--lazy', this.#folder]);
  }
}
