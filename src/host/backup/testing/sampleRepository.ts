import { randomBytes } from 'node:crypto';
import { ChildRunner } from '../../adapters/linux/runner/childRunner.ts';
import { systemClock } from '../../ports/clock.ts';
import type { VmContent } from '../../ports/hypervisor.ts';
import type { HashKind } from '../images/hashes/hashKind.ts';
import { qemuImages } from '../images/images.ts';
import { plainTarget } from '../images/writers/imageWriter.ts';
import { copyDisk } from '../run/copyDisk.ts';
import { filesOf } from '../sources/libvirt/definition.ts';
import type { PointFile } from '../sources/source.ts';
import { openFolder } from '../targets/repository/folder/folderRepository.ts';
import { makeRepository } from '../targets/repository/folder/place.ts';
import { readChecked } from '../targets/repository/images/readChecked.ts';
import type { SigningKeys } from '../targets/repository/key.ts';
import type { ManifestDisk } from '../targets/repository/points/manifest.ts';
import { type Point, type Points, pointsOf, storedDisk } from '../targets/repository/points/points.ts';
import { type Place, type PointOptions, PointWriter } from '../targets/repository/points/pointWriter.ts';
import type { Repository } from '../targets/repository/repository.ts';
import { verify } from '../targets/repository/verify.ts';
import { MemoryDisk } from './memoryDisk.ts';

export const runner = new ChildRunner();
export const images = qemuImages(runner);
export const uuid = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';
export const mib = 2 ** 20;
export const signal = new AbortController().signal;

/** A repository with backups of an in-memory disk. */
export class SampleRepository {
  /** Not a multiple of the block size, so the last block is shorter. */
  static readonly diskSize = 3 * mib + 4096;
  readonly disk = new MemoryDisk(SampleRepository.diskSize);
  content: VmContent = { xml: '<domain/>', tpm: [] };
  /** Beside those of `content`. */
  moreFiles: PointFile[] = [];
  target = 'vda';
  /** The kind of hashes that a new disk gets. Without one, the other hosts know only manifests of format 1. */
  hashKind: HashKind | undefined;
  keys: SigningKeys = [randomBytes(32)];
  /** Time of the last point. Each is made an hour after the one before. */
  at = Date.parse('2026-12-17T02:00:00Z');
  readonly #repository: Repository;

  private constructor(repository: Repository) {
    this.#repository = repository;
  }

  /** `open`: opens the repository in another way than as a local folder. */
  static async create(
    folder: string,
    open: (folder: string) => Promise<Repository> = (there) => openFolder(images, there),
  ): Promise<SampleRepository> {
    await makeRepository(images, folder, true);
    return new SampleRepository(await open(folder));
  }

  get folder(): string {
    return this.#repository.folder;
  }

  get place(): Place {
    return { repository: this.#repository, uuid, keys: this.keys };
  }

  async backUp(what: 'changes' | 'all' = 'all', options: Partial<PointOptions> = {}): Promise<Point> {
    const writer = await PointWriter.begin(this.place, {
      full: false,
      signal,
      mayUseFormat2: async () => this.hashKind !== undefined,
      ...options,
    });
    try {
      return await this.publish(writer, await this.fill(writer, what));
    } finally {
      await writer.abandon();
    }
  }

  async fill(writer: PointWriter, what: 'changes' | 'all'): Promise<ManifestDisk> {
    const from = this.disk.view(what);
    const to = await writer.disk(this.target, from.size, () => this.hashKind ?? 'sha256');
    await copyDisk(from, to.sink, what, { signal });
    this.disk.mark();
    return { ...(await to.finish()), read: { what } };
  }

  async publish(writer: PointWriter, disk: ManifestDisk): Promise<Point> {
    this.at += 3600_000;
    const facts = {
      vm: { uuid, name: 'web' },
      host: 'n1',
      consistency: 'crash',
      checkpoint: null,
    } as const;
    return await writer.publish({ ...facts, at: this.at, disks: [disk] }, [
      ...filesOf(this.content),
      ...this.moreFiles,
    ]);
  }

  points(): Promise<Points> {
    return pointsOf(this.#repository, uuid, this.keys);
  }

  async readBack(point: Point): Promise<Buffer> {
    const { good } = await this.points();
    const result = Buffer.alloc(point.manifest.disks[0]?.size ?? 0);
    for (const disk of point.manifest.disks) {
      const from = { repository: this.#repository, signal };
      await readChecked(
        from,
        storedDisk(good, point, disk),
        plainTarget(async (offset, data) => void data.copy(result, offset)),
      );
    }
    return result;
  }

  /** For each point, whether a verification finds it intact. */
  async verdicts(): Promise<boolean[]> {
    const options = { signal, onProgress: () => undefined };
    const verdicts = await verify(systemClock, await this.points(), () => true, options);
    return verdicts.map(({ problems }) => problems.length === 0);
  }
}
