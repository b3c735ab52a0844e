import path from 'node:path';

/* The build puts this in the place of `node:path`. So host code gets POSIX paths on Windows too, which takes them for its own files. */

type Joining = (...parts: string[]) => string;

/** `path.posix` would take `C:/` for a relative path, and make `//server/share` a folder. */
export function withSlashes(system: typeof path.posix): Record<'join' | 'resolve' | 'relative', Joining> {
  if (system.sep === '/') return system;
  const slashed = (text: string): string => text.replaceAll('\\', '/');
  /** A path of a host must not get the current drive. */
  const isOfHost = (parts: string[]): boolean =>
    /^\/(?!\/)/.test(parts.findLast((part) => system.isAbsolute(part)) ?? '');
  return {
    join: (...parts) => slashed(system.join(...parts)),
    resolve: (...parts) =>
      isOfHost(parts) ? path.posix.resolve(...parts) : slashed(system.resolve(...parts)),
    relative: (from = '', to = '') => slashed(system.relative(from, to)),
  };
}

const slashPaths = { ...path, ...withSlashes(path), sep: '/' };

export { basename, dirname, extname, isAbsolute, posix } from 'node:path';
export const { join, relative, resolve, sep } = slashPaths;
export default slashPaths;
