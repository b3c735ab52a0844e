import fs from 'node:fs';
import { forThisSystem, localFiles } from '../../files/localFiles.ts';
import type { Files, OpenFile } from '../../host/ports/files.ts';
import { fileError } from './fileError.ts';

/**
 * For the small files of hosts. Node's asynchronous calls would queue for four threads that all hosts share, and need a
 * turn of the event loop for each system call. Blocking costs less, and the embedded cluster has a thread of its own.
 */
export const directFiles: Files = {
  open: forThisSystem<Files['open']>(async (path, flags, mode) =>
    openFile(fs.openSync(path, flags, mode), path),
  ),
  readFile: forThisSystem(async (path: string, encoding?: 'utf8') =>
    fs.readFileSync(path, { encoding }),
  ) as Files['readFile'],
  readdir: forThisSystem<Files['readdir']>(async (path) => fs.readdirSync(path)),
  stat: forThisSystem<Files['stat']>(async (path) => fs.statSync(path)),
  mkdir: forThisSystem<Files['mkdir']>(async (path, options) => fs.mkdirSync(path, options)),
  // These may wait for the disk.
  rename: localFiles.rename,
  rm: localFiles.rm,
};

function openFile(descriptor: number, path: string): OpenFile {
  let isOpen = true;
  /** Its number may belong to another file by now. */
  const fd = (): number => {
    if (!isOpen) throw fileError('EBADF', 'access', path);
    return descriptor;
  };
  return {
    stat: async () => fs.fstatSync(fd()),
    readFile: (async (encoding?: 'utf8') => fs.readFileSync(fd(), { encoding })) as OpenFile['readFile'],
    writeFile: async (data) => fs.writeFileSync(fd(), data),
    appendFile: async (data) => fs.appendFileSync(fd(), data),
    write: async (bytes, offset, length, position) => fs.writeSync(fd(), bytes, offset, length, position),
    truncate: async (length) => fs.ftruncateSync(fd(), length),
    utimes: async (accessed, modified) => fs.futimesSync(fd(), accessed, modified),
    datasync: async () => fs.fdatasyncSync(fd()),
    sync: async () => fs.fsyncSync(fd()),
    close: async () => {
      if (!isOpen) return;
      isOpen = false;
      fs.closeSync(descriptor);
    },
  };
}
