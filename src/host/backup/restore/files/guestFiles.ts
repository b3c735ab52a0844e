import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import type {
  FileChoice,
  FileEntry,
  FilePlace,
  Listing,
  Volume,
} from '../../../../contract/backups/pointFiles.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { textOf } from './byteNames.ts';
import { byKindAndName, cutLists, kindOf, pathOf } from './entries.ts';
import type { Guestfish } from './guestfish.ts';
import { notMounted, onlyMember, readStats, wordList } from './guestfishWords.ts';
import type { Content, PointFiles } from './pointFiles.ts';
import type { Mountable } from './volumeNames.ts';

/** More than anyone reads. To see the rest, download the folder. */
const shownEntries = 10_000;
/** Linux allows 128 KiB for one argument. */
const listBytes = 100_000;
/** A fast level: sending the data over the network takes the smaller part of the time. */
const compression = { level: 3 };

/** The file systems of a restore point, read by libguestfs. */
export class GuestFiles implements PointFiles {
  readonly volumes: readonly Volume[];
  readonly #guestfish: Guestfish;
  readonly #mountables: readonly Mountable[];
  readonly #release: () => Promise<void>;
  #mounted: string | undefined;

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
    const [name = '', ...others] = choice.names;
    const [entry] = others.length === 0 ? await this.#entries(choice, [name]) : [];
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
    const wanted = new Set(choice.names);
    // Packs the whole folder and excludes everything not wanted: that way tar itself preserves names, owners,
    // permissions and links.
    const excludes = wordList(
      (await this.#names(choice)).filter((name) => !wanted.has(name)).map(onlyMember),
    );
    if (excludes.length > listBytes) throw tooManyOthers();
    const name = (choice.names.length === 1 ? choice.names : choice.folders).at(-1) ?? 'files';
    const tar = this.#guestfish.stream((file) => [
      ...['tar-out', pathOf(choice), file, 'numericowner:true', 'xattrs:true', 'acls:true'],
      ...(excludes === '' ? [] : [`excludes:${excludes}`]),
    ]);
    const gzip = createGzip(compression);
    // The reader gets the error.
    pipeline(Readable.from(tar), gzip).catch(() => undefined);
    return { name: `${name}.tar.gz`, data: gzip };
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
      const text = await this.#guestfish.run(['lstatnslist', pathOf(place), wordList(names)]);
      for (const [index, stat] of readStats(text).entries()) {
        const { st_ino: inode, st_mode: mode = 0, st_size: size = 0, st_mtime_sec: seconds = 0 } = stat;
        const name = names[index];
        // On a damaged file system even these values may be impossible.
        const entry = { size: Math.max(0, size), changedAt: seconds * 1000 };
        if (name !== undefined && inode !== -1) entries.push({ name, kind: kindOf(mode), ...entry });
      }
    }
    return entries;
  }

  /** Mounts one file system at a time, at /, so that absolute links in it resolve correctly. */
  async #mount(name: string): Promise<void> {
    if (this.#mounted === name) return;
    const found = this.#mountables.find((each) => each.name === name);
    if (found === undefined) throw noVolume(name);
    await this.#guestfish.run(['umount-all']);
    this.#mounted = undefined;
    await this.#guestfish.run(['mount-ro', found.device, '/']).catch((error: unknown) => {
      throw notMounted(found, error);
    });
    this.#mounted = name;
  }
}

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
