import type { OpenFile } from '../../../ports/files.ts';
import { readBoundedFrom } from '../../../util/readBounded.ts';
import { nofollowFiles } from '../../../util/unfollowing.ts';
import { nvramFiles } from '../libvirt/state-files/nvramFiles.ts';

/** The `vmcl` command that serves the files of a disk. */
export const filesCommand = 'disk-files';

export interface Request {
  id: number;
  call: keyof FileCalls;
  given: unknown[];
}

/** Errors lose the properties that Node adds when they are sent to another process. */
export interface PlainError {
  message: string;
  code: string | undefined;
}
export type Answer = { id: number; value: unknown } | { id: number; error: PlainError };

/** The calls that the process of a disk carries out for its parent. Open files are identified by a number. */
function fileCalls() {
  const opened = new Map<number, OpenFile>();
  let last = 0;
  const file = (handle: number): OpenFile => {
    const found = opened.get(handle);
    if (found === undefined) throw Object.assign(new Error('EBADF: it is not open'), { code: 'EBADF' });
    return found;
  };
  return {
    open: async (path: string, flags: string | number, mode?: number): Promise<number> => {
      const handle = ++last;
      opened.set(handle, await nofollowFiles.open(path, flags, mode));
      return handle;
    },
    readFile: (path: string): Promise<Buffer> => nofollowFiles.readFile(path),
    readBounded: (path: string, largest: number): Promise<Buffer | undefined> =>
      readBoundedFrom(nofollowFiles, path, largest),
    readdir: (path: string): Promise<string[]> => nofollowFiles.readdir(path),
    stat: async (path: string) => plainStat(await nofollowFiles.stat(path)),
    mkdir: async (path: string, options?: { recursive?: boolean; mode?: number }): Promise<void> =>
      void (await nofollowFiles.mkdir(path, options)),
    rename: (from: string, to: string): Promise<void> => nofollowFiles.rename(from, to),
    rm: (path: string, options?: { force?: boolean; recursive?: boolean }): Promise<void> =>
      nofollowFiles.rm(path, options),
    nvramStamp: nvramFiles.stamp,
    nvramRead: nvramFiles.read,
    nvramWrite: nvramFiles.write,
    fileStat: async (handle: number) => plainStat(await file(handle).stat()),
    fileRead: (handle: number): Promise<Buffer> => file(handle).readFile(),
    fileWriteAll: (handle: number, data: string | Uint8Array): Promise<void> => file(handle).writeFile(data),
    fileAppend: (handle: number, data: string | Uint8Array): Promise<void> => file(handle).appendFile(data),
    fileWrite: async (
      handle: number,
      bytes: Uint8Array,
      offset: number,
      length: number,
      position: number | null,
    ): Promise<void> => void (await file(handle).write(bytes, offset, length, position)),
    fileTruncate: (handle: number, length?: number): Promise<void> => file(handle).truncate(length),
    fileUtimes: (handle: number, accessed: number | Date, modified: number | Date): Promise<void> =>
      file(handle).utimes(accessed, modified),
    fileDatasync: (handle: number): Promise<void> => file(handle).datasync(),
    fileSync: (handle: number): Promise<void> => file(handle).sync(),
    fileClose: async (handle: number): Promise<void> => {
      const closing = file(handle);
      opened.delete(handle);
      await closing.close();
    },
  };
}
export type FileCalls = ReturnType<typeof fileCalls>;
export type PlainStat = Awaited<ReturnType<FileCalls['stat']>>;

function plainStat(found: Awaited<ReturnType<OpenFile['stat']>>) {
  const { size, mtimeMs, ctimeMs, ino, nlink } = found;
  return { size, mtimeMs, ctimeMs, ino, nlink, file: found.isFile(), folder: found.isDirectory() };
}

/** Answers the calls of the parent process, and exits with it. */
export function serveFiles(): void {
  const calls = fileCalls();
  const answer = async ({ id, call, given }: Request): Promise<void> => {
    let answered: Answer;
    try {
      // The caller is typed by `FileCalls`.
      const value = await (calls[call] as (...all: unknown[]) => Promise<unknown>)(...given);
      answered = { id, value };
    } catch (error) {
      const { message, code } = error as NodeJS.ErrnoException;
      answered = { id, error: { message, code } };
    }
    if (process.connected) process.send?.(answered);
  };
  process.on('message', (request) => void answer(request as Request));
  process.on('disconnect', () => process.exit());
  // No call has this number. From now on, a call that takes long is the fault of the disk.
  process.send?.({ id: 0, value: undefined } satisfies Answer);
}
