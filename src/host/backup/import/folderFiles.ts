import type { Stats } from 'node:fs';
import { type FileHandle, open, readdir, realpath } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import { SourceFile, type SourceFiles } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { withoutLinks } from '../../util/unfollowing.ts';

/** Reads only ordinary files, and keeps them open until `close`. */
export class FolderFiles implements SourceFiles {
  readonly place: string;
  readonly names: readonly string[];
  readonly #opened: { name: string; file: FileHandle; before: Stats }[] = [];

  private constructor(place: string, names: readonly string[]) {
    this.place = place;
    this.names = names;
  }

  static async of(folder: string): Promise<FolderFiles> {
    return new FolderFiles(folder, await readdir(folder));
  }

  async open(name: string): Promise<SourceFile> {
    const path = join(this.place, name);
    const file = await open(path, withoutLinks('r')).catch((error: NodeJS.ErrnoException) => {
      throw notReadable(path, error.code === 'ELOOP' ? 'It is a symbolic link.' : error.message);
    });
    const before = await file.stat();
    this.#opened.push({ name, file, before });
    if (!before.isFile()) throw notReadable(path, 'It is not an ordinary file.');
    return new SourceFile(file, name, before.size);
  }

  /** The name of the opened file that this path leads to, if any. */
  async openedAs(path: string): Promise<string | undefined> {
    // Only then is the path followed, since its storage may be dead.
    const name = this.#opened.find((one) => one.name === basename(path))?.name;
    if (name === undefined) return undefined;
    return (await realpath(path).catch(() => path)) === join(this.place, name) ? name : undefined;
  }

  /** Rejects with `conflict` if a file was written since it was opened. */
  async mustBeUnchanged(): Promise<void> {
    for (const { name, file, before } of this.#opened) {
      const { size, mtimeMs } = await file.stat();
      if (size === before.size && mtimeMs === before.mtimeMs) continue;
      throw new MinimeError({
        kind: 'conflict',
        message: `${name} was changed during the import.`,
        remedy: 'Shut the VM down, or wait until its files are copied completely. Then import it again.',
      });
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#opened.map(({ file }) => file.close()));
  }
}

export const notReadable = (path: string, cause: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `${path} cannot be read.`,
    cause,
    remedy: 'Put the files of the VM themselves into one folder that root can read.',
  });
