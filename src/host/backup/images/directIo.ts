import { constants } from 'node:fs';
import { type FileHandle, open, statfs } from 'node:fs/promises';
import { blockBytes } from './blocks.ts';

const leastBytes = 4 * blockBytes;
/** XFS and ext4, by statfs(2). With O_DIRECT, btrfs would not compress, and NFS would commit each write. */
const fileSystems = [0x5846_5342, 0xef53];

/** True for large runs of whole blocks in the buffer of a job. */
export const suitsDirect = (data: Buffer, position: number, length: number): boolean =>
  length >= leastBytes &&
  length % blockBytes === 0 &&
  position % blockBytes === 0 &&
  data.buffer instanceof SharedArrayBuffer;

/** Reads or writes an open file past the page cache, which saves a copy, and leaves that memory to the guests. */
export class DirectIo {
  readonly #file: FileHandle;
  readonly #access: number;
  #direct: Promise<FileHandle | undefined> | undefined;

  constructor(file: FileHandle, access: 'read' | 'write') {
    this.#file = file;
    this.#access = access === 'read' ? constants.O_RDONLY : constants.O_WRONLY;
  }

  /** Resolves with false if the caller must do it in the usual way. */
  async attempt(work: (file: FileHandle) => Promise<unknown>): Promise<boolean> {
    this.#direct ??= this.#open().catch(() => undefined);
    const direct = await this.#direct;
    if (direct === undefined) return false;
    try {
      await work(direct);
      return true;
    } catch (error) {
      // The device wants another alignment.
      if ((error as NodeJS.ErrnoException).code === 'EINVAL') return false;
      throw error;
    }
  }

  /** Before the file itself is closed. */
  async close(): Promise<void> {
    await (await this.#direct)?.close();
  }

  async #open(): Promise<FileHandle | undefined> {
    const path = `/proc/self/fd/${this.#file.fd}`;
    if (!fileSystems.includes((await statfs(path)).type)) return undefined;
    return await open(path, this.#access | constants.O_DIRECT);
  }
}
