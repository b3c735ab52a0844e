import { watch } from 'node:fs';
import type { Files } from '../ports/files.ts';
import { nofollowFiles } from './unfollowing.ts';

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
  /** Only where there are no hard links, as on embedded hosts. Like link(2), it rejects with EEXIST if `to` exists. */
  renameIfFree?: (from: string, to: string) => Promise<void>;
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
  for (const folder of routes.keys()) if (path.startsWith(folder)) return routes.get(folder);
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
