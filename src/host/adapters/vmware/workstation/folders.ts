import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { limits } from '../../../../contract/limits.ts';
import { failure } from '../wire/failures.ts';
import { type Files, unless } from './files.ts';
import { entryOf, hostsWith, idMark, marksFolder, marksOf, vmMark } from './marks.ts';
import type { Remote } from './remote.ts';

/** `machine`: the first word in the file, as in VMware's open `fileLockPrimitive.c`. */
export const locksSchema = z.array(z.object({ path: z.string(), machine: z.string() }));

/** `stamp`: changes with its `.vmx` and its `.vmsd`. `locks`: those of the `.vmx`. */
export const seenSchema = z.object({
  vmx: z.string().max(1000),
  stamp: z.string().max(200),
  locks: locksSchema,
});
export type Seen = z.infer<typeof seenSchema>;

const folderSchema = z.object({
  /** Without symbolic links, as are the paths of its VMs. */
  path: z.string().max(1000),
  capacity: z.number().nonnegative(),
  free: z.number().nonnegative(),
  marks: z.array(z.string()),
  vms: z.array(seenSchema),
});
export type Folder = z.infer<typeof folderSchema>;

export const folderOf = (folders: readonly Folder[], file: string): Folder | undefined =>
  folders.find(({ path }) => file.startsWith(`${path}/`));

const within = ({ path }: Folder, vmx: string): string => vmx.slice(path.length + 1);

/** The folders with the VMs of one host, and its marks in them. */
export class Folders {
  readonly #remote: Remote;
  readonly #files: Files;
  readonly #paths: readonly string[];
  readonly #prefix: string;

  constructor(remote: Remote, files: Files, paths: readonly string[], ownPrefix: string) {
    this.#remote = remote;
    this.#files = files;
    this.#paths = paths;
    this.#prefix = ownPrefix;
  }

  /** Rejects if one is not there: its VMs would seem to be gone, and nobody would start them again. */
  async all(): Promise<Folder[]> {
    const { name } = this.#remote;
    const open = async (path: string): Promise<Folder> => {
      const folder = await this.#read(path).catch(unless('not-found'));
      if (folder !== undefined && idMark(folder.marks, name) !== undefined) return folder;
      throw failure(
        'storage',
        `${path} on ${name} is not the folder that was added to Minime.`,
        'Mount it. If it was replaced or is no longer used, set the host up again.',
        `It is missing, or lacks its ${marksFolder(this.#prefix)}.`,
      );
    };
    const all = await Promise.all(this.#paths.map(open));
    return all.filter((folder, index) => all.findIndex(({ path }) => path === folder.path) === index);
  }

  async setUp(): Promise<void> {
    for (const path of this.#paths) {
      const folder = await this.#read(path);
      const { name } = this.#remote;
      await this.#files.makeFolder(this.#pathOf(folder, '')).catch(unless('conflict'));
      await this.#add(
        folder,
        `${idMark(folder.marks, name) ?? idMark(folder.marks) ?? `id-${randomUUID()}`}@${name}`,
      );
    }
  }

  async tearDown(): Promise<void> {
    for (const path of this.#paths) {
      const folder = await this.#read(path).catch(unless('not-found', 'not-permitted', 'invalid-input'));
      if (folder === undefined) continue;
      const own = marksOf(folder.marks, this.#remote.name);
      if (idMark(folder.marks.filter((mark) => !own.includes(mark))) === undefined)
        await this.#files.removeFolder(this.#pathOf(folder, ''));
      else for (const mark of own) await this.#files.remove(this.#pathOf(folder, mark));
    }
  }

  /** True if this host has the VM. Brings the marks up to date. `runsHere`: given if it does, and asks again. */
  async has(folder: Folder, { vmx, locks }: Seen, runsHere?: () => Promise<boolean>): Promise<boolean> {
    const { name } = this.#remote;
    const lockedBy = locks.map(({ machine }) => machine);
    const sighting = { vmx: within(folder, vmx), runsHere: runsHere !== undefined, lockedBy };
    const { isListed, mayAdopt, add, remove } = entryOf(folder.marks, name, sighting, this.#prefix);
    const change = async (): Promise<void> => {
      if (mayAdopt) await this.#adopt(folder, vmMark(sighting.vmx));
      // Only if it ran here both before and after the look are the locks those of this host.
      if (add.length === 0 || (await runsHere?.()) !== true) return;
      for (const mark of add) await this.#add(folder, mark);
      for (const mark of remove) await this.#files.remove(this.#pathOf(folder, mark));
    };
    // A full disk must not hide the VMs on it.
    await change().catch(unless('storage'));
    return isListed;
  }

  async register(vmx: string, isHere: boolean): Promise<void> {
    const { name } = this.#remote;
    const folder = folderOf(await this.all(), vmx);
    if (folder === undefined && isHere)
      throw failure(
        'not-found',
        `${vmx} is in none of the folders of ${name}.`,
        'Set it up again, with that folder.',
      );
    if (folder === undefined) return;
    const mark = vmMark(within(folder, vmx));
    if (isHere) await this.#add(folder, `${mark}@${name}`);
    await this.#add(folder, mark);
    if (!isHere) await this.#files.remove(this.#pathOf(folder, `${mark}@${name}`));
  }

  /** The mark of this host comes first, so that the VM is never nobody's. It goes again if another host was faster. */
  async #adopt(folder: Folder, mark: string): Promise<void> {
    const own = `${mark}@${this.#remote.name}`;
    await this.#add(folder, own);
    if (await this.#add(folder, mark)) return;
    if (hostsWith(await this.#files.list(this.#pathOf(folder, '')), mark).length > 1)
      await this.#files.remove(this.#pathOf(folder, own));
  }

  #read(path: string): Promise<Folder> {
    const given = [path, marksFolder(this.#prefix), limits.workstationFolders.value];
    return this.#remote.value(folderSchema, 'folder', given, { what: `look into ${path}` });
  }

  #pathOf({ path }: Folder, mark: string): string {
    return `${path}/${marksFolder(this.#prefix)}/${mark}`;
  }

  /** False if it was there. */
  async #add(folder: Folder, mark: string): Promise<boolean> {
    const creating = this.#files.create(this.#pathOf(folder, mark), 0);
    return (await creating.then(() => true, unless('conflict'))) ?? false;
  }
}
