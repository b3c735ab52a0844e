import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import type {
  FileChoice,
  FileEntry,
  FilePlace,
  Listing,
  Unreadable,
  Volume,
} from '../../../../contract/backups/pointFiles.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { packed } from './archive.ts';
import { textOf } from './byteNames.ts';
import { byKindAndName, cutLists, kindOf, pathOf } from './entries.ts';
import { passesFor } from './exclusions.ts';
import type { Guestfish } from './guestfish.ts';
import { notMounted, readStats, wordList } from './guestfishWords.ts';
import type { Content, PointFiles } from './pointFiles.ts';
import {
  mountPointsIn,
  notStated,
  reparseLinkSizes,
  stubInode,
  subvolumeStub,
  whyReparsed,
} from './unreadable.ts';
import type { Mountable } from './volumeNames.ts';

/** More than anyone reads. To see the rest, download the folder. */
const shownEntries = 10_000;
/** Linux allows 128 KiB for one argument. */
const listBytes = 100_000;
const fstabBytes = 65_536;
/** A fast level: sending the data over the network takes the smaller part of the time. */
const compression = { level: 3 };

/** The file systems of a restore point, read by libguestfs. */
export class GuestFiles implements PointFiles {
  readonly volumes: readonly Volume[];
  readonly #guestfish: Guestfish;
  readonly #mountables: readonly Mountable[];
  readonly #release: () => Promise<void>;
  #mounted: (Mountable & { mountPoints: Map<string, Unreadable> }) | undefined;

  constructor(
    guestfish: Guestfish,
    found: { volumes: readonly Volume[]; mountables: readonly Mountable[] },
    release: () => Promise<void>,
  ) {
    this.#guestfish = guestfish;
    this.volumes = found.volumes;
    this.#mountables = found.mountables;
    this.#release = release;
  }

  async list(place: FilePlace): Promise<Listing> {
    await this.#mount(place.volume);
    const entries = (await this.#entries(place, await this.#names(place))).sort(byKindAndName);
    return { entries: entries.slice(0, shownEntries), left: Math.max(0, entries.length - shownEntries) };
  }

  async read(choice: FileChoice): Promise<Content> {
    await this.#mount(choice.volume);
    const [name = ''] = choice.names;
    const isOne = choice.names.length === 1;
    const [entry] = isOne ? await this.#entries(choice, [name]) : [];
    if (isOne && entry?.unreadable === notStated) mustAllExist(choice, await this.#names(choice));
    if (entry?.unreadable !== undefined && entry.kind !== 'folder') throw notHere(name, entry.unreadable);
    return entry === undefined || entry.kind === 'folder'
      ? await this.#archive(choice)
      : await this.#file(entry, pathOf(choice, name));
  }

  async close(): Promise<void> {
    await this.#guestfish.close();
    await this.#release();
  }

  async #file({ name, kind, size }: FileEntry, path: string): Promise<Content> {
    const data = this.#guestfish.stream((file) => ['download', path, file]);
    if (kind === 'file') return { name, size, data };
    // A link may lead to a file in the same file system. Reading a pipe or a device would never end.
    const leadsToFile = await this.#guestfish.run(['is-file', path, 'followsymlinks:true']);
    if (leadsToFile.trim() !== 'true') throw withoutContent(name);
    return { name, size: Number(await this.#guestfish.run(['filesize', path])), data };
  }

  async #archive(choice: FileChoice): Promise<Content> {
    const all = await this.#names(choice);
    mustAllExist(choice, all);
    const lists = choice.names.length === 0 ? [[]] : passesFor(all, choice.names, listBytes);
    if (lists === undefined) throw tooManyOthers();
    const name = (choice.names.length === 1 ? choice.names : choice.folders).at(-1) ?? 'files';
    const isNtfs = this.#mounted?.type === 'ntfs';
    // tar-out has no option for holes. ntfs-3g cannot say where they are, and the unpackers of Windows lack the format.
    // A libguestfs that refuses this command packs the zeros, which only takes longer.
    await this.#guestfish
      .run(['debug', 'setenv', `TAR_OPTIONS ${isNtfs ? '--format=posix' : '--sparse'}`])
      .catch(() => '');
    const pass = (excludes: readonly string[]) => () =>
      this.#guestfish.stream((file) => [
        ...['tar-out', pathOf(choice), file, 'numericowner:true', 'xattrs:true', 'acls:true'],
        ...(excludes.length === 0 ? [] : [`excludes:${wordList(excludes)}`]),
      ]);
    const { data, lacks } = packed({
      passes: lists.map(pass),
      isNtfs,
      standIns: (paths) => this.#standIns(choice, paths),
    });
    const gzip = createGzip(compression);
    // The reader gets the error.
    pipeline(Readable.from(data), gzip).catch(() => undefined);
    return { name: `${name}.tar.gz`, data: gzip, lacks };
  }

  /** Of these empty folders below a place, those whose files are in another file system. */
  async #standIns(place: FilePlace, paths: readonly string[]): Promise<Map<string, Unreadable>> {
    const { type, mountPoints } = this.#mounted ?? {};
    const suspects = paths.filter((path) => type === 'btrfs' || mountPoints?.has(pathOf(place, path)));
    const entries = await this.#entries(place, suspects);
    return new Map(
      entries.flatMap(({ name, unreadable }) => (unreadable === undefined ? [] : [[name, unreadable]])),
    );
  }

  async #names(place: FilePlace): Promise<string[]> {
    const chunks: Buffer[] = [];
    for await (const chunk of this.#guestfish.stream((file) => ['ls0', pathOf(place), file]))
      chunks.push(chunk);
    const all = Buffer.concat(chunks).toString('latin1').split('\0').slice(0, -1);
    return all.map((name) => textOf(Buffer.from(name, 'latin1')));
  }

  async #entries(place: FilePlace, all: readonly string[]): Promise<FileEntry[]> {
    const entries: FileEntry[] = [];
    for (const names of cutLists(all, listBytes)) {
      const stats = readStats(await this.#guestfish.run(['lstatnslist', pathOf(place), wordList(names)]));
      const targets = await this.#reparseTargets(place, names, stats);
      for (const [index, name] of names.entries()) {
        const {
          st_ino: inode = -1,
          st_mode: mode = 0,
          st_size: size = 0,
          st_mtime_sec: seconds = 0,
        } = stats[index] ?? {};
        if (inode === -1) {
          entries.push({ name, kind: 'other', size: 0, unreadable: notStated });
          continue;
        }
        const kind = kindOf(mode);
        const unreadable =
          kind === 'folder' ? await this.#whyEmpty(place, name, inode) : whyReparsed(targets.get(name) ?? '');
        // On a damaged file system even these values may be impossible.
        entries.push({
          name,
          kind,
          size: Math.max(0, size),
          changedAt: seconds * 1000,
          ...(unreadable && { unreadable }),
        });
      }
    }
    return entries;
  }

  /** The targets of the links that may stand for reparse points. */
  async #reparseTargets(
    place: FilePlace,
    names: readonly string[],
    stats: readonly Record<string, number>[],
  ): Promise<Map<string, string | undefined>> {
    const links = names.filter((_name, index) => {
      const { st_mode: mode = 0, st_size: size = 0 } = stats[index] ?? {};
      return kindOf(mode) === 'link' && reparseLinkSizes.includes(size);
    });
    if (this.#mounted?.type !== 'ntfs' || links.length === 0) return new Map();
    // One line for each: Windows allows no line break in a name.
    const lines = (await this.#guestfish.run(['readlinklist', pathOf(place), wordList(links)])).split('\n');
    return new Map(links.map((name, index) => [name, lines[index]]));
  }

  /** Undefined unless this folder is empty only because its files are in another file system. */
  async #whyEmpty(place: FilePlace, name: string, inode: number): Promise<Unreadable | undefined> {
    const mounts = this.#mounted?.mountPoints.get(pathOf(place, name));
    if (this.#mounted?.type === 'btrfs' && inode === stubInode) return mounts ?? subvolumeStub;
    if (mounts === undefined) return undefined;
    const inside = await this.#names({ ...place, folders: [...place.folders, name] });
    return inside.length === 0 ? mounts : undefined;
  }

  /** Mounts one file system at a time, at /, so that absolute links in it resolve correctly. */
  async #mount(name: string): Promise<void> {
    if (this.#mounted?.name === name) return;
    const closed = this.volumes.find((each) => each.name === name)?.unreadable;
    if (closed !== undefined) throw notHere(name, closed);
    const found = this.#mountables.find((each) => each.name === name);
    if (found === undefined) throw noVolume(name);
    await this.#guestfish.run(['umount-all']);
    this.#mounted = undefined;
    await this.#guestfish.run(['mount-ro', found.device, '/']).catch((error: unknown) => {
      throw notMounted(found, error);
    });
    this.#mounted = { ...found, mountPoints: mountPointsIn(await this.#fstab()) };
  }

  /** Empty if this file system has none that can be read. Reading a pipe of that name would never end. */
  async #fstab(): Promise<string> {
    const isFile = await this.#guestfish.run(['is-file', '/etc/fstab']).catch(() => '');
    if (isFile.trim() !== 'true') return '';
    return await this.#guestfish.run(['pread', '/etc/fstab', String(fstabBytes), '0']).catch(() => '');
  }
}

/** Otherwise the archive would be without that name, and seem whole. */
function mustAllExist(choice: FileChoice, all: readonly string[]): void {
  const present = new Set(all);
  const missing = choice.names.find((name) => !present.has(name));
  if (missing === undefined) return;
  throw new MinimeError({
    kind: 'not-found',
    message: `${choice.volume} has no ${pathOf(choice, missing)} in this restore point.`,
    remedy: 'List its folder, or look at an earlier restore point.',
  });
}

const notHere = (name: string, why: Unreadable): MinimeError =>
  new MinimeError({ kind: 'unsupported', message: `${name} cannot be opened here.`, ...why });

const noVolume = (name: string): MinimeError =>
  new MinimeError({ kind: 'not-found', message: `The restore point has no file system ${name}.` });

const withoutContent = (name: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `${name} has no content to download.`,
    cause: 'It is a device, a pipe, or a link that leads to no file of this file system.',
  });

const tooManyOthers = (): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: 'Too many other files are in this folder to pick out several.',
    remedy: 'Download the files one by one, or the whole folder.',
  });
