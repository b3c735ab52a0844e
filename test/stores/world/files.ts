import { fileError } from '../../../src/embedded/files/fileError.ts';
import { MemoryFiles } from '../../../src/embedded/files/memoryFiles.ts';
import { type Life, never } from '../../../src/embedded/world/life.ts';
import type { OpenFile } from '../../../src/host/ports/files.ts';
import type { RoutedFiles } from '../../../src/host/util/files.ts';
import type { Boot } from './machine.ts';
import type { World } from './world.ts';

export const filesRoot = '/minime-stores/';

interface Viewer {
  boot: Boot;
  life: Life;
}

/**
 * The files of all machines, in memory. Each program sees them below a folder of its own, so that a dead one
 * can change nothing. `state` belongs to the machine, and `run` to the boot.
 */
export class MachineFiles implements RoutedFiles {
  readonly #world: World;
  readonly #memory: MemoryFiles;
  readonly #viewers: Viewer[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#memory = new MemoryFiles(() => world.clock.now());
  }

  /** Returns the folder in which this program finds `state` and `run`. */
  show(viewer: Viewer): string {
    return `${filesRoot}${this.#viewers.push(viewer) - 1}`;
  }

  open(path: string, flags: string | number): Promise<OpenFile> {
    const open = (real: string): Promise<OpenFile> => this.#memory.open(real, flags);
    if (flags === 'r') return this.#read(path, open);
    const { viewer, real, isState } = this.#place(path);
    if (isState && viewer.boot.machine.isFull) return Promise.reject(fileError('ENOSPC', 'open', real));
    return this.#change(path, open);
  }

  readFile(path: string): Promise<Buffer>;
  readFile(path: string, encoding: 'utf8'): Promise<string>;
  readFile(path: string, encoding?: 'utf8'): Promise<Buffer | string> {
    return this.#read<Buffer | string>(path, (real) =>
      encoding === undefined ? this.#memory.readFile(real) : this.#memory.readFile(real, encoding),
    );
  }

  readdir: RoutedFiles['readdir'] = (path) => this.#read(path, (real) => this.#memory.readdir(real));
  stat: RoutedFiles['stat'] = (path) => this.#read(path, (real) => this.#memory.stat(real));
  mkdir: RoutedFiles['mkdir'] = (path, how) => this.#read(path, (real) => this.#memory.mkdir(real, how));
  rm: RoutedFiles['rm'] = (path, how) => this.#change(path, (real) => this.#memory.rm(real, how));
  rename: RoutedFiles['rename'] = (from, to) =>
    this.#change(from, (real) => this.#memory.rename(real, this.#place(to).real));

  watchFolder(folder: string): never {
    throw new Error(`${folder} cannot be watched`);
  }

  #read<T>(path: string, work: (real: string) => Promise<T>): Promise<T> {
    const { viewer, real } = this.#place(path);
    return viewer.life.over ? never() : work(real);
  }

  #change<T>(path: string, work: (real: string) => Promise<T>): Promise<T> {
    const { viewer, real } = this.#place(path);
    return this.#world.survivesStep(viewer.boot, viewer.life) ? work(real) : never();
  }

  #place(path: string): { viewer: Viewer; real: string; isState: boolean } {
    const end = path.indexOf('/', filesRoot.length);
    const viewer = this.#viewers[Number(path.slice(filesRoot.length, end))];
    if (viewer === undefined) throw new Error(`${path} belongs to no program`);
    const isState = path.startsWith('/state', end);
    return {
      viewer,
      isState,
      real: `/${isState ? viewer.boot.machine.name : viewer.boot.id}${path.slice(end)}`,
    };
  }
}
