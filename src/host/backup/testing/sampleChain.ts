import { execFile } from 'node:child_process';
import { createCipheriv, createHash } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { blockBytes, pieceBytes } from '../images/blocks.ts';
import { mergePoint } from '../targets/repository/mergePoint.ts';
import { type Point, pointsOf } from '../targets/repository/points/points.ts';
import type { PointOptions } from '../targets/repository/points/pointWriter.ts';
import type { MergeOptions, Repository } from '../targets/repository/repository.ts';
import { type SampleRepository, signal, uuid } from './sampleRepository.ts';

const run = promisify(execFile);

/** Restore points of a disk that changes as a seed says, and what each of them must hold. */
export class SampleChain {
  readonly site: SampleRepository;
  /** By the name of the point. */
  readonly contents = new Map<string, Buffer>();
  readonly #stream;

  constructor(site: SampleRepository, seed: number) {
    this.site = site;
    const key = createHash('sha256').update(String(seed)).digest();
    this.#stream = createCipheriv('aes-256-ctr', key, Buffer.alloc(16));
  }

  get names(): string[] {
    return [...this.contents.keys()];
  }

  draw(below: number): number {
    return this.noise(4).readUInt32BE() % below;
  }

  noise(length: number): Buffer {
    return this.#stream.update(Buffer.alloc(length));
  }

  /** It shrinks to about half. */
  text(length: number): Buffer {
    return Buffer.from(this.noise(Math.ceil(length / 2)).toString('hex')).subarray(0, length);
  }

  /** Writes pieces and runs of text, noise and zeros. */
  change(count: number): void {
    const { disk } = this.site;
    for (let each = 0; each < count; each++) {
      const offset = this.draw(Math.ceil(disk.content.length / pieceBytes)) * pieceBytes;
      const wanted = this.draw(3) === 0 ? (1 + this.draw(60)) * pieceBytes : pieceBytes;
      const length = Math.min(wanted, disk.content.length - offset);
      const kind = this.draw(5);
      disk.write(
        offset,
        kind < 3 ? this.text(length) : kind === 3 ? this.noise(length) : Buffer.alloc(length),
      );
    }
  }

  /** To between half and one and a half of its size, in sectors. */
  resize(): void {
    const { disk } = this.site;
    const size = Math.max(
      blockBytes,
      512 * Math.floor((disk.content.length * (50 + this.draw(100))) / 51_200),
    );
    disk.content = Buffer.concat([disk.content], size);
  }

  async backUp(options: Partial<PointOptions> = {}): Promise<Point> {
    const point = await this.site.backUp('all', options);
    this.contents.set(point.manifest.name, Buffer.from(this.site.disk.content));
    return point;
  }

  /** Also goes on with a merge that was cut off. */
  async merge(
    name: string,
    options: Partial<MergeOptions> = {},
    repository: Repository = this.site.place.repository,
  ): Promise<void> {
    const { keys } = this.site;
    const points = await pointsOf(repository, uuid, keys);
    const point = [...points.good, ...(points.leaving ?? [])].find(({ manifest }) => manifest.name === name);
    if (point === undefined || repository.merging === undefined) throw new Error(`${name} cannot be merged`);
    const place = { repository, keys, merging: repository.merging };
    await mergePoint(place, points, point, { signal, onProgress: () => undefined, ...options });
    this.contents.delete(name);
  }

  /** What is wrong with the points that are to be there, to Minime and to `qemu-img`. `mayLack`: it is being deleted. */
  async faults(scratch: string, mayLack?: string): Promise<string[]> {
    const { good, bad, leaving } = await this.site.points();
    const found = bad.map(({ problem }) => problem);
    for (const [name, content] of this.contents) {
      const point = good.find(({ manifest }) => manifest.name === name);
      if (point === undefined) {
        if (name !== mayLack) found.push(`${name} is missing`);
        continue;
      }
      if (!(await this.site.readBack(point)).equals(content)) found.push(`${name} is restored wrong`);
      const { file = '', format = '' } = point.manifest.disks[0]?.image ?? {};
      const [image, right] = [join(point.folder, file), join(scratch, 'right.raw')];
      await writeFile(right, content);
      const commands = [['compare', '-f', format, '-F', 'raw', image, right]];
      // The reference counts are out of date until a merge is finished.
      if (format === 'qcow2' && leaving === undefined) commands.push(['check', '-f', format, image]);
      for (const command of commands)
        await run('qemu-img', command).catch((error: Error & { stdout: string }) =>
          found.push(error.message + error.stdout),
        );
      await rm(right);
    }
    return found;
  }
}
