import { type ChildProcess, fork } from 'node:child_process';
import { dirname, relative } from 'node:path';
import { routeFiles } from '../../../util/files.ts';
import { type NvramFiles, nvramFiles } from '../libvirt/state-files/nvramFiles.ts';
import { isLocalNvram } from '../libvirt/state-files/stateFiles.ts';
import { DiskProcess } from './diskProcess.ts';
import { filesThrough } from './filesThrough.ts';
import { filesCommand } from './serveFiles.ts';

/** For one call. Users of a quorum disk give up after this time too. */
const diskLimitMs = 10_000;

/** Starts this same program to serve the files of one disk. */
export const startDiskProcess = (): ChildProcess =>
  fork(process.argv[1] ?? '', [filesCommand], { serialization: 'advanced', cwd: '/' });

/**
 * From now on this process accesses nothing below `parent` itself: each folder there gets its own process.
 */
export function useDiskProcesses(
  parent: string,
  start: () => ChildProcess,
  limitMs = diskLimitMs,
): { stop(): void } {
  const disks = new Map<string, { process: DiskProcess; files: ReturnType<typeof filesThrough> }>();
  const at = (path: string): ReturnType<typeof filesThrough> => {
    const [name = ''] = relative(parent, path).split('/');
    const known = disks.get(name);
    if (known !== undefined) return known.files;
    const process = new DiskProcess({ name: `the quorum disk of ${name}`, start, limitMs });
    const files = filesThrough(process);
    disks.set(name, { process, files });
    return files;
  };
  function readFile(path: string): Promise<Buffer>;
  function readFile(path: string, encoding: 'utf8'): Promise<string>;
  function readFile(path: string, encoding?: 'utf8'): Promise<Buffer | string> {
    return encoding === undefined ? at(path).readFile(path) : at(path).readFile(path, encoding);
  }
  const route = routeFiles(`${parent}/`, {
    open: (path, ...rest) => at(path).open(path, ...rest),
    readFile,
    readBounded: (path, largest) => at(path).readBounded(path, largest),
    readdir: (path) => at(path).readdir(path),
    stat: (path) => at(path).stat(path),
    mkdir: (path, options) => at(path).mkdir(path, options),
    rename: (from, to) => at(from).rename(from, to),
    rm: (path, options) => at(path).rm(path, options),
    watchFolder: (folder) => {
      throw new Error(`${folder} is not watched: its disk may hang`);
    },
  });
  return {
    stop: () => {
      route.stop();
      for (const { process } of disks.values()) process.stop();
    },
  };
}

/** Accesses the UEFI variables of VMs on shared storage through one process per folder. */
export function useNvramProcesses(start: () => ChildProcess): NvramFiles {
  const folders = new Map<string, DiskProcess>();
  const at = (path: string): DiskProcess => {
    const folder = dirname(path);
    const process = folders.get(folder) ?? new DiskProcess({ name: folder, start, limitMs: diskLimitMs });
    folders.set(folder, process);
    return process;
  };
  return {
    stamp: (path) => (isLocalNvram(path) ? nvramFiles.stamp(path) : at(path).call('nvramStamp', path)),
    read: async (path) => {
      if (isLocalNvram(path)) return await nvramFiles.read(path);
      const bytes = await at(path).call('nvramRead', path);
      return bytes === undefined ? undefined : Buffer.from(bytes);
    },
    write: (path, nvram) =>
      isLocalNvram(path) ? nvramFiles.write(path, nvram) : at(path).call('nvramWrite', path, nvram),
  };
}
