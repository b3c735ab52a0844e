import type { FileStat, Files, OpenFile } from '../../../ports/files.ts';
import type { RoutedFiles } from '../../../util/files.ts';
import { fileWasClosed } from './deadDisk.ts';
import type { DiskProcess } from './diskProcess.ts';
import type { FileCalls, PlainStat } from './serveFiles.ts';

/** The files of a disk that only its own process accesses. */
export function filesThrough(disk: DiskProcess): Files & Required<Pick<RoutedFiles, 'readBounded'>> {
  function readFile(path: string): Promise<Buffer>;
  function readFile(path: string, encoding: 'utf8'): Promise<string>;
  async function readFile(path: string, encoding?: 'utf8'): Promise<Buffer | string> {
    return decoded(await disk.call('readFile', path), encoding);
  }
  return {
    open: async (...given) => {
      const handle = await disk.call('open', ...given);
      return openFile(disk, handle);
    },
    readFile,
    // Each sync reads all definitions, and each message wakes both processes.
    readBounded: async (path, largest) => {
      const bytes = await disk.call('readBounded', path, largest);
      return bytes === undefined ? undefined : Buffer.from(bytes);
    },
    readdir: (path) => disk.call('readdir', path),
    stat: async (path) => statOf(await disk.call('stat', path)),
    mkdir: (path, options) => disk.call('mkdir', path, options),
    rename: (from, to) => disk.call('rename', from, to),
    rm: (path, options) => disk.call('rm', path, options),
  };
}

/** A file handle is valid only in the process that returned it. */
function openFile(disk: DiskProcess, handle: number): OpenFile {
  const { generation } = disk;
  const call: DiskProcess['call'] = (name, ...given) => {
    if (disk.generation === generation) return disk.call(name, ...given);
    return Promise.reject(fileWasClosed());
  };
  function readFile(): Promise<Buffer>;
  function readFile(encoding: 'utf8'): Promise<string>;
  async function readFile(encoding?: 'utf8'): Promise<Buffer | string> {
    return decoded(await call('fileRead', handle), encoding);
  }
  return {
    stat: async () => statOf(await call('fileStat', handle)),
    readFile,
    writeFile: (data) => call('fileWriteAll', handle, data),
    appendFile: (data) => call('fileAppend', handle, data),
    write: (...given) => call('fileWrite', handle, ...given),
    truncate: (length) => call('fileTruncate', handle, length),
    utimes: (accessed, modified) => call('fileUtimes', handle, accessed, modified),
    datasync: () => call('fileDatasync', handle),
    sync: () => call('fileSync', handle),
    close: () => call('fileClose', handle),
  };
}

/** A Buffer arrives from the other process as a plain Uint8Array. */
function decoded(bytes: Awaited<ReturnType<FileCalls['readFile']>>, encoding?: 'utf8'): Buffer | string {
  const buffer = Buffer.from(bytes);
  return encoding === undefined ? buffer : buffer.toString(encoding);
}

const statOf = ({ file, folder, ...rest }: PlainStat): FileStat => ({
  ...rest,
  isFile: () => file,
  isDirectory: () => folder,
});
