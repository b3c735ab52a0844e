import { open, rm, stat, statfs, truncate } from 'node:fs/promises';
import { MiB } from '../../../src/util/units.ts';
import { waitUntil } from '../../support/progress.ts';
import type { BackupSite } from '../backup/site.ts';
import { must, run } from '../command.ts';
import { initProcess } from '../machine/container.ts';
import { sharedMountPoint } from '../names.ts';

/** On XFS a point is a clone of the last one, on ext4 an overlay. */
export const fileSystems = ['xfs', 'ext4'] as const;
export type FileSystem = (typeof fileSystems)[number];

/** A new file system on the spare disk of the host, which can lose its power or fill up. */
export class Storage {
  /** Where the host mounts it, and the same folder for programs of this machine. */
  readonly folder: string;
  readonly folderHere: string;
  readonly #site: BackupSite;
  readonly #device: string;
  readonly #type: FileSystem;

  private constructor(site: BackupSite, type: FileSystem, device: string, root: string) {
    this.#site = site;
    this.#type = type;
    this.#device = device;
    this.folder = site.repository;
    this.folderHere = root + site.repository;
  }

  static async make(site: BackupSite, type: FileSystem): Promise<Storage> {
    const device = (await site.shell(`realpath ${site.lab.devices.spare}`)).trim();
    const storage = new Storage(
      site,
      type,
      device,
      `/proc/${await initProcess(site.lab.name, site.host)}/root`,
    );
    await storage.#unmount();
    await must(
      type === 'xfs'
        ? ['mkfs.xfs', '-q', '-f', '-d', 'size=2g', device]
        : ['mkfs.ext4', '-q', '-F', device, '2g'],
    );
    await storage.#mount();
    // The product does the same if xfs_io is installed.
    if (type === 'xfs') await storage.#xfsIo('cowextsize 4096');
    await site.shell(`sync --file-system ${storage.folder}`);
    return storage;
  }

  /** Replaces it with a new file system that has copies of its files. */
  async copiedTo(type: FileSystem): Promise<Storage> {
    const archive = `${sharedMountPoint}/moving.tar`;
    await this.#site.shell(`tar --create --sparse --file=${archive} --directory=${this.folder} .`);
    const next = await Storage.make(this.#site, type);
    await this.#site.shell(
      `set -e; cd ${this.folder}; tar --extract --file=${archive}; rm ${archive}; sync --file-system .`,
    );
    return next;
  }

  async used(): Promise<number> {
    const { blocks, bfree, bsize } = await statfs(this.folderHere);
    return (blocks - bfree) * bsize;
  }

  /**
   * From now on nothing reaches the disk, so what was not flushed is lost. `afterJournal`: the kernel had just written
   * its journal, so names survive without their data.
   */
  cutPower(afterJournal: boolean): Promise<void> {
    return this.#xfsIo(afterJournal ? 'shutdown -f' : 'shutdown');
  }

  async powerOn(): Promise<void> {
    await this.#unmount();
    await this.#mount();
  }

  /** Leaves about so many bytes. */
  async fill(left: number): Promise<void> {
    const [spared, filler] = [`${this.folderHere}/spared`, `${this.folderHere}/filler`];
    await must(['fallocate', `--length=${left + 1}`, spared]);
    await this.#mustBeOwn(spared);
    let size = 0;
    for (let step = 256 * MiB; step >= 4096; step /= 4)
      while ((await run(['fallocate', `--offset=${size}`, `--length=${step}`, filler])).exitCode === 0)
        size += step;
    await truncate(spared);
    await must(['sync', '--file-system', spared]);
  }

  async makeRoom(): Promise<void> {
    for (const name of ['spared', 'filler']) await rm(`${this.folderHere}/${name}`);
    // Otherwise memory would answer for data that found no room.
    await this.powerOn();
  }

  /** ext4 has taken the call for a shutdown from XFS. */
  async #xfsIo(command: string): Promise<void> {
    const folder = await open(this.folderHere);
    try {
      const path = `/proc/${process.pid}/fd/${folder.fd}`;
      await this.#mustBeOwn(path);
      await must(['xfs_io', '-x', '-c', command, path]);
    } finally {
      await folder.close();
    }
  }

  /** If it were not mounted, a fault would hit the disk of this machine. */
  async #mustBeOwn(path: string): Promise<void> {
    if ((await stat(path)).dev !== (await stat(this.#device)).rdev)
      throw new Error(`${path} is not on ${this.#device}`);
  }

  async #mount(): Promise<void> {
    await this.#site.shell(`mount -t ${this.#type} ${this.#device} ${this.folder}`);
  }

  #unmount(): Promise<void> {
    const { lab, host } = this.#site;
    return waitUntil(
      `no process uses ${this.folder}`,
      async () => (await lab.run(host, ['umount', this.folder])).exitCode === 0,
    );
  }
}
