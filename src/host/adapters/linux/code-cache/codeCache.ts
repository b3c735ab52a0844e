import { createHash } from 'node:crypto';
import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Script } from 'node:vm';
import { codeCacheSuffix, hostPaths, programFolder } from '../../../../contract/hostPaths.ts';

/**
 * Each backup is a new process, which would spend half of its start on compiling. So the first one saves what V8 has
 * compiled. The build puts this file around the rest of the program (`scripts/build/hostProgram.ts`).
 */

const digestBytes = 32;
/** V8 drops the code of functions that have not run for a while, so the end of a long run is too late to ask for it. */
const earlyMs = 5000;

/** The cache for this command line, if it has one. Commands that use the same functions share it. */
export function cacheOf(program: string, [group, command, work]: readonly string[]): string | undefined {
  if (group !== 'backup') return undefined;
  // On a backup machine, the account may have no other folder.
  if (basename(dirname(program)) === programFolder)
    return command === 'serve' ? program + codeCacheSuffix : undefined;
  const at = (name: string): string => join(hostPaths.codeCache, name);
  if (command === 'work') return at(work === 'back-up' ? 'run' : work === 'restore' ? work : command);
  return command === 'run' || command === 'restore' ? at(command) : undefined;
}

/** Compiles `text`, with the cache at `path` if that is good. Otherwise this process writes it, if it ends well. */
export function compile(text: string, filename: string, path: string | undefined): Script {
  const cache = path === undefined ? undefined : ifPossible(() => openCache(path, text));
  if (cache === undefined) return new Script(text, { filename });
  const cachedData = ifPossible(cache.read);
  const script = new Script(text, { filename, cachedData });
  if (cachedData !== undefined && script.cachedDataRejected !== true) return script;

  let fullest: Buffer = Buffer.of();
  const collect = (): void => {
    const code = script.createCachedData();
    if (code.length > fullest.length) fullest = code;
  };
  setTimeout(collect, earlyMs).unref();
  process.once('exit', (exitCode) => {
    if (exitCode !== 0) return;
    collect();
    // A process that only waited for a request must not replace what one that worked has saved meanwhile.
    const other = cachedData === undefined ? ifPossible(cache.read) : undefined;
    if (fullest.length > (other?.length ?? 0)) ifPossible(() => cache.write(fullest));
  });
  return script;
}

interface Cache {
  read: () => Buffer | undefined;
  write: (code: Buffer) => void;
}

/** V8 checks little more than its version and the length of the text, so the file begins with a digest of it all. */
function openCache(path: string, text: string): Cache | undefined {
  // Not at the exit: Minime may have been removed by then. QEMU must be able to enter the folder above.
  const umask = process.umask(0o022);
  ifPossible(() => mkdirSync(dirname(path), { recursive: true }));
  process.umask(umask);
  if (!isOnlyOurs(lstatSync(dirname(path)))) return undefined;
  // Distributions patch Node without changing its version.
  const node = `${process.version} ${statSync(process.execPath).mtimeMs}\n`;
  const origin = createHash('sha256').update(node).update(text);
  const digestOf = (code: Buffer): Buffer => origin.copy().update(code).digest();
  return {
    read: () => {
      const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
      try {
        if (!isOnlyOurs(fstatSync(file))) return undefined;
        const bytes = readFileSync(file);
        const code = bytes.subarray(digestBytes);
        return digestOf(code).equals(bytes.subarray(0, digestBytes)) ? code : undefined;
      } finally {
        closeSync(file);
      }
    },
    write: (code) => {
      // One name for all writers, so that those that are killed leave one file at most.
      const draft = `${path}.new`;
      try {
        rmSync(draft, { force: true });
        writeFileSync(draft, Buffer.concat([digestOf(code), code]), { mode: 0o600, flag: 'wx' });
        renameSync(draft, path);
      } catch {
        rmSync(draft, { force: true });
      }
    },
  };
}

/** Whoever can write the cache can run code as this user. */
const isOnlyOurs = ({ uid, mode }: Stats): boolean => uid === process.geteuid?.() && (mode & 0o022) === 0;

/** Trouble with the cache must only cost time. */
function ifPossible<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch {
    return undefined;
  }
}
