import type { FileHandle } from 'node:fs/promises';
import { MinimeError } from '../../../../../contract/errors.ts';
import { allSucceed } from '../../../../../util/queue.ts';
import { GiB } from '../../../../../util/units.ts';
import type { Pace } from '../../../../adapters/linux/ssh/ssh.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { openRegular } from '../../../../util/unfollowing.ts';
import { differentBytes, type Range, split, union } from '../../blocks.ts';
import { type Served, serveImage } from '../../qemuImage.ts';
import { readAll, writeAll } from '../../rawImage.ts';
import { readSpans, type Wanted } from '../readSpans.ts';

/** Requests to QEMU at a time. */
const trimsAtOnce = 64;

/**
 * An image of a restore point that is changed in place. A QEMU has it open too, as a raw file. That keeps out every other
 * QEMU, such as an admin's `qemu-img` or the reader of an earlier release, and it can punch holes, which Node cannot.
 */
export class LockedFile {
  readonly path: string;
  readonly handle: FileHandle;
  readonly #qemu: Served;
  readonly #pace: Pace | undefined;

  private constructor(path: string, handle: FileHandle, qemu: Served, pace: Pace | undefined) {
    this.path = path;
    this.handle = handle;
    this.#qemu = qemu;
    this.#pace = pace;
  }

  /** Rejects with `conflict` if a QEMU reads it, or if it is part of another copy. */
  static async open(runner: Runner, path: string, pace: Pace | undefined): Promise<LockedFile> {
    const handle = await openRegular(path, 'r+');
    try {
      if ((await handle.stat()).nlink > 1) throw hardLinked(path);
      const qemu = await serveImage(runner, { path, format: 'raw' }, 'r+', ['--discard=unmap']);
      return new LockedFile(path, handle, qemu, pace);
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  async read(wanted: Wanted[]): Promise<void> {
    await readSpans(this.handle, wanted);
    await this.#pace?.(wanted.reduce((sum, { into }) => sum + into.length, 0));
  }

  async write(parts: readonly { position: number; bytes: Buffer }[]): Promise<void> {
    const runs: { position: number; end: number; all: Buffer[] }[] = [];
    for (const { position, bytes } of [...parts].sort((one, other) => one.position - other.position)) {
      const last = runs.at(-1);
      if (last?.end !== position) runs.push({ position, end: position + bytes.length, all: [bytes] });
      else {
        last.all.push(bytes);
        last.end += bytes.length;
      }
    }
    await allSucceed(runs.map(({ position, all }) => writeAll(this.handle, position, Buffer.concat(all))));
    await this.#pace?.(parts.reduce((sum, { bytes }) => sum + bytes.length, 0));
  }

  /** Writes only the pieces that differ from what is there, so that holes stay. */
  async update(position: number, bytes: Buffer): Promise<void> {
    const different = differentBytes(await readAll(this.handle, position, Buffer.alloc(bytes.length)), bytes);
    await this.write(
      different.map(({ start, end }) => ({ position: position + start, bytes: bytes.subarray(start, end) })),
    );
  }

  /** Gives the space of these bytes back where files can have holes. QEMU knows only the length that the file had at first. */
  async free(ranges: Range[]): Promise<void> {
    const { client } = this.#qemu;
    const within = union(ranges).map(({ start, end }) => ({ start, end: Math.min(end, client.size) }));
    const all = [...split(within, GiB)];
    for (let at = 0; at < all.length; at += trimsAtOnce)
      await allSucceed(
        all.slice(at, at + trimsAtOnce).map(({ start, end }) => client.trim(start, end - start)),
      );
  }

  async close(): Promise<void> {
    await allSucceed([this.#qemu.close(), this.handle.close()]);
  }
}

const hardLinked = (path: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${path} has a hard link, so a merge would also change the copy that the link belongs to.`,
    remedy: 'Remove that copy. Copy repositories without hard links to their files.',
  });
