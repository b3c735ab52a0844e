import { basename, dirname, join, sep } from 'node:path';
import { isTemporary } from '../../files/replaceFile.ts';
import type { Files, OpenFile } from '../../host/ports/files.ts';
import type { RoutedFiles } from '../../host/util/files.ts';
import { readBoundedFrom } from '../../host/util/readBounded.ts';
import type { Boot } from '../world/boot.ts';
import { Life, never } from '../world/life.ts';
import { quorumDiskBytes, type SharedDisk, usedBytes } from '../world/sharedStorage.ts';
import { type Access, type Place, type Viewer, withDiskFault } from './diskFault.ts';
import { fileError } from './fileError.ts';

/** Gets data written to a file on a quorum disk. `path`: on that disk. */
export type DiskWritten = (home: string, path: string, data: string, writer: Viewer) => void;

export interface HostFilesOptions {
  /** The real file system. */
  files: Files;
  /** The views of the programs are below this folder, the real files beside it. */
  viewRoot: string;
  hostsFolder: string;
  disks: ReadonlyMap<string, SharedDisk>;
  onDiskWritten: DiskWritten;
}

/**
 * The part of a path that begins at `from`, and where the next one begins: beyond the end if this is the last. Host
 * code passes normalised paths, so only the kind of slash may differ.
 */
function cut(path: string, from: number): { part: string; next: number } {
  const end = path.indexOf(sep, from);
  return end === -1
    ? { part: path.slice(from), next: path.length + 1 }
    : { part: path.slice(from, end), next: end + 1 };
}

/** Where a path in a view leads. `quorum` applies instead of `own` while the quorum disk of that host is mounted. */
interface Route {
  own: string;
  quorum: { home: string; below: string } | undefined;
}

const mostRoutes = 2000;

/**
 * The file systems of all embedded hosts:
 *
 * | `viewRoot`/PROGRAM/… | content |
 * |---|---|
 * | `state`, `history` | the host's own files, kept across reboots |
 * | `run` | files of this boot |
 * | `quorum/HOME` | the quorum disk if it is mounted, otherwise an empty folder |
 *
 * File access by a dead program never completes. Disks with a fault return its errors.
 */
export class HostFiles implements RoutedFiles {
  readonly #options: HostFilesOptions;
  readonly #viewers = new Map<string, Viewer>();
  /** The programs of a boot use the same few paths all the time. */
  readonly #routes = new WeakMap<Boot, Map<string, Route>>();
  /** Callbacks of all programs that watch a folder, by the real path of the folder. */
  readonly #watches = new Map<string, Set<(file: string) => void>>();

  /** Real paths that `renameIfFree` is about to create. */
  readonly #claimed = new Set<string>();

  constructor(options: HostFilesOptions) {
    this.#options = options;
  }

  /** Creates the view of a program, and returns its folder. */
  show(name: string, viewer: Viewer): string {
    this.#viewers.set(name, viewer);
    viewer.life.onEnd(() => this.#viewers.delete(name));
    return join(this.#options.viewRoot, name);
  }

  open(path: string, flags: string | number, mode?: number): Promise<OpenFile> {
    const readsOnly = flags === 'r' || flags === 0;
    return this.#at(path, readsOnly ? 'read' : 'change', 'open', async (place) => {
      const file = await this.#options.files.open(place.path, flags, mode);
      if (!readsOnly) this.#changed(place.path);
      if (place.viewer.life.over) await file.close();
      return this.#openFile(place, file);
    });
  }

  readFile(path: string): Promise<Buffer>;
  readFile(path: string, encoding: 'utf8'): Promise<string>;
  readFile(path: string, encoding?: 'utf8'): Promise<Buffer | string> {
    const { files } = this.#options;
    return this.#at(
      path,
      'read',
      'open',
      (place): Promise<Buffer | string> =>
        encoding === undefined ? files.readFile(place.path) : files.readFile(place.path, encoding),
    );
  }

  /** One call, as on real hosts. */
  readBounded(path: string, largest: number): Promise<Buffer | undefined> {
    return this.#at(path, 'read', 'open', (place) =>
      readBoundedFrom(this.#options.files, place.path, largest),
    );
  }

  readonly renameIfFree = (from: string, to: string): Promise<void> =>
    this.#at(to, 'change', 'link', async ({ path, viewer }) => {
      if (this.#claimed.has(path)) throw fileError('EEXIST', 'link', to);
      this.#claimed.add(path);
      const claim = new Life(viewer.life);
      claim.onEnd(() => this.#claimed.delete(path));
      try {
        if ((await this.#options.files.stat(path).catch(() => undefined)) !== undefined)
          throw fileError('EEXIST', 'link', to);
        await this.rename(from, to);
      } finally {
        claim.end();
      }
    });

  readdir(path: string): Promise<string[]> {
    return this.#at(path, 'read', 'scandir', (place) => this.#options.files.readdir(place.path));
  }

  stat(path: string): ReturnType<Files['stat']> {
    return this.#at(path, 'read', 'stat', (place) => this.#options.files.stat(place.path));
  }

  mkdir(path: string, options?: { recursive?: boolean; mode?: number }): Promise<unknown> {
    return this.#at(path, 'look', 'mkdir', async (place) => {
      const there = await this.#isThere(place.path);
      if (!there) await this.#mayGrow(place, 1, 'mkdir');
      const made = await this.#options.files.mkdir(place.path, options);
      if (!there) this.#changed(place.path);
      return made;
    });
  }

  rename(from: string, to: string): Promise<void> {
    return this.#at(from, 'change', 'rename', (place) =>
      this.#at(to, 'change', 'rename', async (target) => {
        await this.#options.files.rename(place.path, target.path);
        this.#changed(place.path);
        this.#changed(target.path);
      }),
    );
  }

  rm(path: string, options?: { force?: boolean; recursive?: boolean }): Promise<void> {
    return this.#at(path, 'change', 'rm', async (place) => {
      await this.#options.files.rm(place.path, options);
      this.#changed(place.path);
    });
  }

  watchFolder(folder: string, onChange: (file: string) => void, onEnd: () => void): { stop(): void } {
    const place = this.#place(folder);
    if (place === undefined || place.viewer.life.over) throw fileError('ENOENT', 'watch', folder);
    const watches = this.#watches.get(place.path) ?? new Set();
    this.#watches.set(place.path, watches);
    watches.add(onChange);
    const stop = (): void => {
      watches.delete(onChange);
      if (watches.size === 0 && this.#watches.get(place.path) === watches) this.#watches.delete(place.path);
    };
    const forget = place.viewer.life.onEnd(() => {
      stop();
      onEnd();
    });
    return {
      stop: () => {
        forget();
        stop();
      },
    };
  }

  /** Notifies the watchers of the folder that contains this path. */
  #changed(path: string): void {
    for (const onChange of this.#watches.get(dirname(path)) ?? []) onChange(basename(path));
  }

  /**
   * Runs `work` unless the program is dead or the disk has a fault. If the program dies meanwhile, the
   * promise never settles.
   */
  #at<T>(path: string, access: Access, call: string, work: (place: Place) => Promise<T>): Promise<T> {
    const place = this.#place(path);
    if (place === undefined || place.viewer.life.over) return never();
    return place.viewer.life.receive(
      place.disk === undefined ? work(place) : withDiskFault(place, access, call, () => work(place)),
    );
  }

  /** Called for every access to a file, so it cuts the path without taking it apart. */
  #place(given: string): Place | undefined {
    const path = sep === '/' ? given : given.replaceAll('/', sep);
    const { viewRoot, disks } = this.#options;
    const { part: name, next: inView } = cut(path, viewRoot.length + 1);
    const viewer = this.#viewers.get(name);
    if (viewer === undefined) return undefined;
    const { own, quorum } = this.#route(viewer.boot, path.slice(inView));
    const disk =
      quorum !== undefined && viewer.boot.mounts.has(quorum.home) ? disks.get(quorum.home) : undefined;
    if (quorum === undefined || disk === undefined) return { viewer, path: own, onDisk: '' };
    const { below } = quorum;
    const onDisk = sep === '/' ? below : below.replaceAll(sep, '/');
    return { viewer, path: `${disk.folder}${sep}${below}`, disk, onDisk };
  }

  #route(boot: Boot, path: string): Route {
    const routes = this.#routes.get(boot) ?? new Map<string, Route>();
    const known = routes.get(path);
    if (known !== undefined) return known;
    const { part: area, next: inArea } = cut(path, 0);
    const { part: home, next: onDisk } = cut(path, inArea);
    const folder = area === 'run' ? `run${sep}${boot.id}` : area;
    const route = {
      own: `${this.#options.hostsFolder}${sep}${boot.host}${sep}${folder}${path.slice(area.length)}`,
      quorum: area === 'quorum' ? { home, below: path.slice(onDisk) } : undefined,
    };
    if (routes.size >= mostRoutes) routes.clear();
    if (!isTemporary(path.slice(path.lastIndexOf(sep) + 1))) this.#routes.set(boot, routes.set(path, route));
    return route;
  }

  #openFile(place: Place, file: OpenFile): OpenFile {
    // Like a kernel, close the files of a program that has died.
    const keepsOpen = place.viewer.life.onEnd(() => void file.close().catch(() => undefined));
    const mustBeOpen = place.disk === undefined ? () => undefined : place.viewer.patience.open(place.disk);
    const close = async (): Promise<void> => {
      keepsOpen();
      await file.close();
      mustBeOpen();
    };
    const through = <T>(access: 'read' | 'change', call: string, work: () => Promise<T>): Promise<T> => {
      if (place.viewer.life.over) return never();
      const done = async (): Promise<T> => {
        mustBeOpen();
        return await withDiskFault(place, access, call, work);
      };
      return place.viewer.life.receive(done());
    };
    const write = (data: string | Uint8Array, work: () => Promise<unknown>): Promise<void> =>
      through('change', 'write', async () => {
        await this.#mayGrow(place, data.length, 'write');
        await work();
        this.#changed(place.path);
        if (place.disk === undefined) return;
        const text = typeof data === 'string' ? data : Buffer.from(data).toString('utf8');
        this.#options.onDiskWritten(place.disk.home, place.onDisk, text, place.viewer);
      });
    function readFile(): Promise<Buffer>;
    function readFile(encoding: 'utf8'): Promise<string>;
    function readFile(encoding?: 'utf8'): Promise<Buffer | string> {
      return through(
        'read',
        'read',
        (): Promise<Buffer | string> => (encoding === undefined ? file.readFile() : file.readFile(encoding)),
      );
    }
    return {
      readFile,
      stat: () => through('read', 'fstat', () => file.stat()),
      writeFile: (data) => write(data, () => file.writeFile(data)),
      appendFile: (data) => write(data, () => file.appendFile(data)),
      // Overwrites existing blocks, so it needs no free space. Only `writeFile` and `appendFile` check for
      // that.
      write: (bytes, offset, length, position) =>
        through('change', 'write', () => file.write(bytes, offset, length, position)),
      truncate: (length) => through('change', 'ftruncate', () => file.truncate(length)),
      utimes: (accessed, modified) => through('change', 'futime', () => file.utimes(accessed, modified)),
      // Flushing is slow, and not needed: when an embedded host loses power, the machine does not, so written
      // data survives.
      datasync: () => through('read', 'fdatasync', async () => undefined),
      sync: () => through('read', 'fsync', async () => undefined),
      close: () => (place.viewer.life.over ? never() : place.viewer.life.receive(close())),
    };
  }

  async #mayGrow(place: Place, bytes: number, call: string): Promise<void> {
    const { disk } = place;
    // Without filler, the files here never come near the size of a quorum disk.
    if (disk === undefined || disk.filler === 0) return;
    if ((await usedBytes(this.#options.files, disk)) + bytes > quorumDiskBytes)
      throw fileError('ENOSPC', call, place.path);
  }

  async #isThere(path: string): Promise<boolean> {
    try {
      await this.#options.files.stat(path);
      return true;
    } catch {
      return false;
    }
  }
}
