import { watch } from 'node:fs';
import { nofollowFiles } from './unfollowing.ts';

/**
 * How host code accesses the files of a host and of its quorum disks. Uses the file system of the operating
 * system without following symbolic links, except for the folders of embedded hosts, where disks can be full,
 * hosts dead and time virtual.
 */
export interface OpenFile {
  stat(): Promise<FileStat>;
  readFile(): Promise<Buffer>;
  readFile(encoding: 'utf8'): Promise<string>;
  /** Only files of the operating system have it. */
  read?(into: Buffer, offset: number, length: number, position: number): Promise<{ bytesRead: number }>;
  writeFile(data: string | Uint8Array): Promise<void>;
  appendFile(data: string | Uint8Array): Promise<void>;
  write(bytes: Uint8Array, offset: number, length: number, position: number | null): Promise<unknown>;
  truncate(length?: number): Promise<void>;
  utimes(accessed: number | Date, modified: number | Date): Promise<void>;
  datasync(): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** Times in Unix milliseconds. */
export interface FileStat {
  size: number;
  mtimeMs: number;
  ctimeMs: number;
  ino: number;
  /** Number of hard links. */
  nlink: number;
  isFile(): boolean;
  isDirectory(): boolean;
}

export interface Files {
  /** `flags` and `mode` as for open(2). */
  open(path: string, flags: string | number, mode?: number): Promise<OpenFile>;
  readFile(path: string): Promise<Buffer>;
  readFile(path: string, encoding: 'utf8'): Promise<string>;
  readdir(path: string): Promise<string[]>;
  stat(path: string): Promise<FileStat>;
  mkdir(path: string, options?: { recursive?: boolean; mode?: number }): Promise<unknown>;
  rename(from: string, to: string): Promise<void>;
  rm(path: string, options?: { force?: boolean; recursive?: boolean }): Promise<void>;
}

/**
 * Calls `onChange` after each change directly in the folder, not in its subfolders, with the name of the file
 * if it is known. After `onEnd` there are no more calls.
 */
export type WatchFolder = (
  folder: string,
  onChange: (file?: string) => void,
  onEnd: () => void,
) => { stop(): void };

export interface RoutedFiles extends Files {
  watchFolder: WatchFolder;
  /** Only if it takes less than to open, measure, read and close the file. */
  readBounded?: (path: string, largest: number) => Promise<Buffer | undefined>;
}

const routes = new Map<string, RoutedFiles>();

/** From now on everything below `folder` is accessed through `files`. */
export function routeFiles(folder: string, files: RoutedFiles): { stop(): void } {
  routes.set(folder, files);
  return { stop: () => void routes.delete(folder) };
}

function filesAt(path: string): Files {
  return routeTo(path) ?? nofollowFiles;
}

export function routeTo(path: string): RoutedFiles | undefined {
  for (const [folder, files] of routes) if (path.startsWith(folder)) return files;
  return undefined;
}

/** Throws if the folder cannot be watched. */
export const watchFolder: WatchFolder = (folder, onChange, onEnd) => {
  const routed = routeTo(folder);
  if (routed !== undefined) return routed.watchFolder(folder, onChange, onEnd);
  const watcher = watch(folder, { persistent: false }, (_event, file) => onChange(file ?? undefined));
  watcher.on('error', () => {
    watcher.close();
    onEnd();
  });
  return { stop: () => watcher.close() };
};

export const open: Files['open'] = (path, ...rest) => filesAt(path).open(path, ...rest);
export const readdir: Files['readdir'] = (path) => filesAt(path).readdir(path);
export const stat: Files['stat'] = (path) => filesAt(path).stat(path);
export const mkdir: Files['mkdir'] = (path, options) => filesAt(path).mkdir(path, options);
export const rename: Files['rename'] = (from, to) => filesAt(from).rename(from, to);
export const rm: Files['rm'] = (path, options) => filesAt(path).rm(path, options);

export function readFile(path: string): Promise<Buffer>;
export function readFile(path: string, encoding: 'utf8'): Promise<string>;
export function readFile(path: string, encoding?: 'utf8'): Promise<Buffer | string> {
  const files = filesAt(path);
  return encoding === undefined ? files.readFile(path) : files.readFile(path, encoding);
}
