import { randomBytes } from 'node:crypto';
import { type FileHandle, open, readFile, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { ensureFolder } from '../../../../src/files/ensureFolder.ts';
import { localFiles } from '../../../../src/files/localFiles.ts';
import { cleanName, numbered } from './fileNames.ts';

/** The user's download folder. On Linux desktops its name is in the user's language. */
export async function defaultDownloadsFolder(home: string = homedir()): Promise<string> {
  const folders = await readFile(join(home, '.config', 'user-dirs.dirs'), 'utf8').catch(() => '');
  const [, named] = /^XDG_DOWNLOAD_DIR="\$HOME\/([^"]+)"$/m.exec(folders) ?? [];
  return join(home, named ?? 'Downloads');
}

/**
 * A file being written under a temporary name, so it never overwrites anything and no reader mistakes part of
 * it for the whole.
 */
export class NewFile {
  /** Final path. An empty file reserves it until the content is complete. */
  readonly path: string;
  readonly #part: string;
  readonly #file: FileHandle;

  private constructor(path: string, part: string, file: FileHandle) {
    this.path = path;
    this.#part = part;
    this.#file = file;
  }

  static async create(folder: string, wanted: string): Promise<NewFile> {
    try {
      await ensureFolder(folder);
      for (let number = 1; ; number++) {
        const path = join(folder, numbered(cleanName(wanted), number));
        if (!(await reserve(path))) continue;
        // `NAME.part` may be an earlier download, or one that a browser has not finished.
        const part = `${path}.${randomBytes(4).toString('hex')}.part`;
        const file = await open(part, 'wx', 0o600).catch(async (error: unknown) => {
          await rm(path, { force: true });
          throw error;
        });
        return new NewFile(path, part, file);
      }
    } catch (error) {
      throw notSaved(folder, error);
    }
  }

  async write(data: Buffer): Promise<void> {
    await this.#file.writeFile(data).catch((error: unknown) => {
      throw notSaved(this.path, error);
    });
  }

  async finish(): Promise<void> {
    try {
      await this.#file.close();
      await localFiles.rename(this.#part, this.path);
    } catch (error) {
      throw notSaved(this.path, error);
    }
  }

  async discard(): Promise<void> {
    await this.#file.close().catch(() => undefined);
    await localFiles.rm(this.#part, { force: true });
    await localFiles.rm(this.path, { force: true });
  }
}

/** False if the file already exists. */
async function reserve(path: string): Promise<boolean> {
  try {
    await (await open(path, 'wx', 0o600)).close();
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

function notSaved(path: string, error: unknown): MinimeError {
  const isFull = ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '');
  return new MinimeError(
    {
      kind: 'storage',
      message: `${path} cannot be written on this computer.`,
      cause: isFull ? 'Its disk is full.' : String(error),
      remedy: isFull ? 'Make room, then download it again.' : 'Check the rights of this folder.',
    },
    { cause: error },
  );
}
