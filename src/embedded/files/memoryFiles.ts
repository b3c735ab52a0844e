import { constants } from 'node:fs';
import { sep } from 'node:path';
import type { FileStat, Files, OpenFile } from '../../host/ports/files.ts';
import { routeFiles } from '../../host/util/files.ts';
import { fileError } from './fileError.ts';

interface Entry {
  ino: number;
  mtimeMs: number;
  ctimeMs: number;
}
interface FileEntry extends Entry {
  kind: 'file';
  /** A change replaces this buffer, and never writes into it. */
  bytes: Buffer;
  decoded?: { bytes: Buffer; text: string };
}
interface FolderEntry extends Entry {
  kind: 'folder';
  entries: Map<string, FileEntry | FolderEntry>;
}

/** Where the search for a path has ended: at its last part, or at the first folder on the way that is missing. */
interface Lookup {
  folder: FolderEntry;
  name: string;
  isLastPart: boolean;
  /** Hosts look for the same missing files all the time, and creating an error takes longer than the search. */
  missing: { call: string; rejection: Promise<never> } | undefined;
}

const noBytes = Buffer.alloc(0);
const mostLookups = 10_000;

/**
 * Files and folders in memory, with the errors of a Unix file system. Every call completes immediately, so
 * callers wait only for microtasks.
 */
export class MemoryFiles implements Files {
  readonly #now: () => number;
  #inodes = 1;
  readonly #root: FolderEntry;
  /** Folders by path, so that they need not be looked up part by part for every file. */
  readonly #folders = new Map<string, FolderEntry>();
  /** The paths that have been read. */
  readonly #lookups = new Map<string, Lookup>();

  constructor(now: () => number) {
    this.#now = now;
    this.#root = this.#newFolder();
  }

  async open(path: string, flags: string | number): Promise<OpenFile> {
    const how = flagsOf(flags);
    const { folder, name } = this.#place('open', path);
    let entry = folder.entries.get(name);
    if (entry === undefined) {
      if (!how.create) throw fileError('ENOENT', 'open', path);
      entry = { kind: 'file', bytes: noBytes, ...this.#stamp() };
      this.#put(folder, name, entry);
    } else if (how.exclusive) {
      throw fileError('EEXIST', 'open', path);
    }
    if (entry.kind === 'folder') {
      if (how.write) throw fileError('EISDIR', 'open', path);
      return new OpenEntry(entry, { write: false, append: false }, this.#now, path);
    }
    if (how.truncate) this.#change(entry, noBytes);
    return new OpenEntry(entry, how, this.#now, path);
  }

  readFile(path: string): Promise<Buffer>;
  readFile(path: string, encoding: 'utf8'): Promise<string>;
  readFile(path: string, encoding?: 'utf8'): Promise<Buffer | string> {
    return this.#read('open', path, async (entry) => {
      if (entry.kind === 'folder') throw fileError('EISDIR', 'read', path);
      const { bytes } = entry;
      if (encoding === undefined) return Buffer.from(bytes);
      if (entry.decoded?.bytes !== bytes) entry.decoded = { bytes, text: bytes.toString(encoding) };
      return entry.decoded.text;
    });
  }

  readdir(path: string): Promise<string[]> {
    return this.#read('scandir', path, async (entry) => {
      if (entry.kind === 'file') throw fileError('ENOTDIR', 'scandir', path);
      return [...entry.entries.keys()].sort();
    });
  }

  stat(path: string): Promise<FileStat> {
    return this.#read('stat', path, async (entry) => statOf(entry));
  }

  async mkdir(path: string, { recursive = false }: { recursive?: boolean } = {}): Promise<void> {
    if (recursive && this.#folders.has(path)) return;
    const parts = partsOf(path);
    let folder = this.#root;
    for (const [index, name] of parts.entries()) {
      const found = folder.entries.get(name);
      const last = index === parts.length - 1;
      if (found === undefined) {
        if (!last && !recursive) throw fileError('ENOENT', 'mkdir', path);
        const made = this.#newFolder();
        this.#put(folder, name, made);
        folder = made;
      } else if (last && (found.kind === 'file' || !recursive)) {
        throw fileError('EEXIST', 'mkdir', path);
      } else if (found.kind === 'file') {
        throw fileError('ENOTDIR', 'mkdir', path);
      } else {
        folder = found;
      }
    }
  }

  async rename(from: string, to: string): Promise<void> {
    const source = this.#place('rename', from);
    const target = this.#place('rename', to);
    const moved = source.folder.entries.get(source.name);
    if (moved === undefined) throw fileError('ENOENT', 'rename', from);
    if (from.startsWith(`${to}/`)) throw fileError('ENOTEMPTY', 'rename', from);
    const covered = target.folder.entries.get(target.name);
    if (covered === moved) return;
    if (covered?.kind === 'folder') {
      if (moved.kind === 'file') throw fileError('EISDIR', 'rename', from);
      if (covered.entries.size > 0) throw fileError('ENOTEMPTY', 'rename', from);
    } else if (covered !== undefined && moved.kind === 'folder') {
      throw fileError('ENOTDIR', 'rename', from);
    }
    this.#drop(source.folder, source.name);
    this.#put(target.folder, target.name, moved);
    moved.ctimeMs = this.#now();
  }

  async rm(path: string, { force = false, recursive = false } = {}): Promise<void> {
    let place: { folder: FolderEntry; name: string };
    try {
      place = this.#place('rm', path);
    } catch (error) {
      if (force && (error as NodeJS.ErrnoException).code === 'ENOENT') return;
      throw error;
    }
    const entry = place.folder.entries.get(place.name);
    if (entry === undefined) {
      if (force) return;
      throw fileError('ENOENT', 'rm', path);
    }
    if (entry.kind === 'folder' && !recursive) throw fileError('ERR_FS_EISDIR', 'rm', path);
    this.#drop(place.folder, place.name);
  }

  #read<T>(call: string, path: string, read: (entry: FileEntry | FolderEntry) => Promise<T>): Promise<T> {
    const lookup = this.#lookups.get(path) ?? this.#lookUp(path);
    const entry = lookup.name === '' ? lookup.folder : lookup.folder.entries.get(lookup.name);
    if (entry === undefined) {
      if (lookup.missing?.call !== call)
        lookup.missing = { call, rejection: Promise.reject(fileError('ENOENT', call, path)) };
      return lookup.missing.rejection;
    }
    if (lookup.isLastPart) return read(entry);
    if (entry.kind === 'file') return Promise.reject(fileError('ENOTDIR', call, path));
    // The missing folder has been created since.
    this.#lookups.delete(path);
    return this.#read(call, path, read);
  }

  #lookUp(path: string): Lookup {
    const parts = partsOf(path);
    let folder = this.#root;
    let name = parts.shift() ?? '';
    while (parts.length > 0) {
      const next = folder.entries.get(name);
      if (next?.kind !== 'folder') break;
      folder = next;
      name = parts.shift() ?? '';
    }
    const lookup = { folder, name, isLastPart: parts.length === 0, missing: undefined };
    if (this.#lookups.size >= mostLookups) this.#lookups.clear();
    this.#lookups.set(path, lookup);
    return lookup;
  }

  #place(call: string, path: string): { folder: FolderEntry; name: string } {
    const end = path.lastIndexOf(sep);
    const known = this.#folders.get(path.slice(0, end));
    const last = path.slice(end + 1);
    if (known !== undefined && last !== '') return { folder: known, name: last };
    const parts = partsOf(path);
    const name = parts.pop() ?? '';
    let folder = this.#root;
    for (const part of parts) {
      const next = folder.entries.get(part);
      if (next === undefined) throw fileError('ENOENT', call, path);
      if (next.kind === 'file') throw fileError('ENOTDIR', call, path);
      folder = next;
    }
    if (last !== '') this.#folders.set(path.slice(0, end), folder);
    return { folder, name };
  }

  #put(folder: FolderEntry, name: string, entry: FileEntry | FolderEntry): void {
    folder.entries.set(name, entry);
    this.#touch(folder);
  }

  #drop(folder: FolderEntry, name: string): void {
    if (folder.entries.get(name)?.kind === 'folder') {
      this.#folders.clear();
      this.#lookups.clear();
    }
    folder.entries.delete(name);
    this.#touch(folder);
  }

  #newFolder(): FolderEntry {
    return { kind: 'folder', entries: new Map(), ...this.#stamp() };
  }

  #stamp(): Entry {
    return { ino: this.#inodes++, mtimeMs: this.#now(), ctimeMs: this.#now() };
  }

  #change(entry: FileEntry, bytes: Buffer): void {
    entry.bytes = bytes;
    this.#touch(entry);
  }

  #touch(entry: Entry): void {
    entry.mtimeMs = this.#now();
    entry.ctimeMs = this.#now();
  }
}

class OpenEntry implements OpenFile {
  readonly #entry: FileEntry | FolderEntry;
  readonly #how: { write: boolean; append: boolean };
  readonly #now: () => number;
  readonly #path: string;
  #position = 0;

  constructor(
    entry: FileEntry | FolderEntry,
    how: { write: boolean; append: boolean },
    now: () => number,
    path: string,
  ) {
    this.#entry = entry;
    this.#how = how;
    this.#now = now;
    this.#path = path;
  }

  async stat(): Promise<FileStat> {
    return statOf(this.#entry);
  }

  readFile(): Promise<Buffer>;
  readFile(encoding: 'utf8'): Promise<string>;
  async readFile(encoding?: 'utf8'): Promise<Buffer | string> {
    if (this.#entry.kind === 'folder') throw fileError('EISDIR', 'read', this.#path);
    const bytes = this.#entry.bytes.subarray(this.#position);
    this.#position = this.#entry.bytes.length;
    return encoding === undefined ? Buffer.from(bytes) : bytes.toString(encoding);
  }

  async writeFile(data: string | Uint8Array): Promise<void> {
    await this.write(typeof data === 'string' ? Buffer.from(data) : data);
  }

  async appendFile(data: string | Uint8Array): Promise<void> {
    await this.write(Buffer.from(data));
  }

  async write(bytes: Uint8Array, offset = 0, length = bytes.length - offset, position: number | null = null) {
    if (this.#entry.kind === 'folder' || !this.#how.write) throw fileError('EBADF', 'write', this.#path);
    const old = this.#entry.bytes;
    const at = this.#how.append ? old.length : (position ?? this.#position);
    const written = bytes.subarray(offset, offset + length);
    if (at === 0 && length >= old.length) {
      this.#entry.bytes = Buffer.from(written);
    } else {
      const grown = Buffer.alloc(Math.max(old.length, at + length));
      old.copy(grown);
      grown.set(written, at);
      this.#entry.bytes = grown;
    }
    this.#entry.mtimeMs = this.#now();
    this.#entry.ctimeMs = this.#now();
    if (position === null) this.#position = at + length;
    return { bytesWritten: length };
  }

  async truncate(length = 0): Promise<void> {
    if (this.#entry.kind === 'folder' || !this.#how.write) throw fileError('EINVAL', 'ftruncate', this.#path);
    const cut = Buffer.alloc(length);
    this.#entry.bytes.copy(cut);
    this.#entry.bytes = cut;
  }

  async utimes(_accessed: number | Date, modified: number | Date): Promise<void> {
    this.#entry.mtimeMs = typeof modified === 'number' ? modified * 1000 : modified.getTime();
    this.#entry.ctimeMs = this.#now();
  }

  async datasync(): Promise<void> {}
  async sync(): Promise<void> {}
  async close(): Promise<void> {}
}

const statOf = (entry: FileEntry | FolderEntry): FileStat => ({
  size: entry.kind === 'file' ? entry.bytes.length : 0,
  mtimeMs: entry.mtimeMs,
  ctimeMs: entry.ctimeMs,
  ino: entry.ino,
  nlink: 1,
  isFile: () => entry.kind === 'file',
  isDirectory: () => entry.kind === 'folder',
});

const partsOf = (path: string): string[] => path.split(sep).filter((part) => part !== '');

interface OpenFlags {
  write: boolean;
  append: boolean;
  create: boolean;
  truncate: boolean;
  exclusive: boolean;
}

function flagsOf(flags: string | number): OpenFlags {
  if (typeof flags === 'string') {
    const [first = 'r'] = flags;
    return {
      write: first !== 'r' || flags.includes('+'),
      append: first === 'a',
      create: first !== 'r',
      truncate: first === 'w',
      exclusive: flags.includes('x'),
    };
  }
  const has = (bit: number): boolean => (flags & bit) !== 0;
  return {
    write: has(constants.O_WRONLY) || has(constants.O_RDWR),
    append: has(constants.O_APPEND),
    create: has(constants.O_CREAT),
    truncate: has(constants.O_TRUNC),
    exclusive: has(constants.O_EXCL),
  };
}

/** From now on, host code finds everything below `folder` in `files`. */
export function routeToMemory(folder: string, files: MemoryFiles): { stop(): void } {
  const watchFolder = (): never => {
    throw new Error(`${folder} cannot be watched`);
  };
  return routeFiles(folder, Object.assign(files, { watchFolder }));
}
