import { closeSync, constants, openSync, readFileSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { MinimeError } from '../../contract/errors.ts';
import { localFiles } from '../../files/localFiles.ts';
import type { Files } from '../ports/files.ts';

const { O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_NOFOLLOW, O_NONBLOCK } = constants;

/** The open(2) flags that host code uses, by their names in Node. */
const flagsByName: Readonly<Record<string, number>> = {
  r: O_RDONLY,
  'r+': O_RDWR,
  w: O_WRONLY | O_CREAT | O_TRUNC,
  wx: O_WRONLY | O_CREAT | O_EXCL,
  a: O_WRONLY | O_CREAT | O_APPEND,
};

/**
 * File access for a program that runs as root in folders where others can write. A symbolic link at the end
 * of a path is an error (ELOOP), and opening a pipe does not block. Links further up in the path are refused
 * by the mount option `nosymfollow`.
 */
export const nofollowFiles: Files = {
  open: (path, flags, mode) => localFiles.open(path, withoutLinks(flags), mode),
  readFile,
  readdir: async (path) => {
    await mustBeNoLink('scandir', path);
    return await localFiles.readdir(path);
  },
  stat: localFiles.lstat,
  mkdir: async (path, options) => {
    const made = await localFiles.mkdir(path, options);
    await mustBeNoLink('mkdir', path);
    return made;
  },
  rename: localFiles.rename,
  rm: localFiles.rm,
};

export function withoutLinks(flags: string | number): number {
  const number = typeof flags === 'number' ? flags : flagsByName[flags];
  if (number === undefined) throw new TypeError(`open flags "${flags}" are not known here`);
  return number | O_NOFOLLOW | O_NONBLOCK;
}

/** Opens a file in a folder where others can write. Rejects for a link, and with `storage` for a pipe or a device. */
export async function openRegular(path: string, flags: 'r' | 'r+'): Promise<FileHandle> {
  const file = await localFiles.open(path, withoutLinks(flags));
  try {
    if ((await file.stat()).isFile()) return file;
    throw notRegular(path);
  } catch (error) {
    await file.close();
    throw error;
  }
}

export const notRegular = (path: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `${path} is not a regular file, so it is not what was written there.`,
    remedy: 'Find out who else can write to that folder.',
  });

function readFile(path: string): Promise<Buffer>;
function readFile(path: string, encoding: 'utf8'): Promise<string>;
async function readFile(path: string, encoding?: 'utf8'): Promise<Buffer | string> {
  const flag = withoutLinks('r');
  if (runFile.test(path)) return readAtOnce(path, flag, encoding);
  return encoding === undefined
    ? await localFiles.readFile(path, { flag })
    : await localFiles.readFile(path, { flag, encoding });
}

/** Small, in memory, and read every few seconds. Storage may be mounted in the folders beside them. */
const runFile = /^\/run\/minime\/(starting\/)?[^/]+$/;

/** Saves four trips through the thread pool. */
function readAtOnce(path: string, flag: number, encoding: 'utf8' | undefined): Buffer | string {
  const file = openSync(path, flag);
  try {
    return readFileSync(file, { encoding });
  } finally {
    closeSync(file);
  }
}

async function mustBeNoLink(call: string, path: string): Promise<void> {
  if (!(await localFiles.lstat(path)).isSymbolicLink()) return;
  throw Object.assign(new Error(`ELOOP: a link is not followed, ${call} '${path}'`), {
    code: 'ELOOP',
    syscall: call,
    path,
  });
}
