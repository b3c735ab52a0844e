import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { runner } from '../testing/sampleRepository.ts';
import { blockBytes, blockCount, pieceBytes } from './blocks.ts';
import { fillImage } from './fillImage.ts';
import { lengthOf, marks, spansOf } from './jobs/job.ts';
import { scan } from './jobs/scan.ts';
import { encodeHeader, setPlace } from './qcow2/layout.ts';
import { Space } from './qcow2/space.ts';
import { RawImage } from './rawImage.ts';

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-fill-'));
});
afterEach(() => rm(folder, { recursive: true }));

const qemuImg = (...args: string[]) => execFileSync('qemu-img', args, { encoding: 'utf8' });

it('an overlay is to QEMU and to its writer what was put, whatever is written or cleared twice', async () => {
  // More tables than stay in memory, a short last block, and a smaller image below.
  const size = 24 * 2 ** 28 + 4608;
  const places = Array.from({ length: 25 }, (_, table) => table * 4096);
  const change = fc.record({
    block: fc.constantFrom(1, 4095, ...places),
    mark: fc.oneof(fc.nat(marks.pieces), fc.constantFrom(marks.cleared, marks.pieces)),
  });
  const check = fc.property(fc.array(change, { minLength: 90, maxLength: 120 }), async (changes) => {
    const at = await mkdtemp(join(folder, 'run-'));
    for (const point of ['old', 'new']) await mkdir(join(at, point));
    const [below, path, model] = ['old/a.raw', 'new/a.qcow2', 'model'].map((name) => join(at, name));
    const [old, expected] = [
      await RawImage.create(below, 12 * 2 ** 28 + pieceBytes),
      await RawImage.create(model, size),
    ];
    for (const block of places.slice(0, 13)) {
      const data = randomBytes(lengthOf([block], old.size));
      for (const each of [old, expected]) await each.write(block * blockBytes, data);
    }
    await writeFile(path, '');
    const image = await fillImage(
      runner,
      { path, format: 'qcow2', backing: { path: below, format: 'raw' } },
      { size, of: 'point' },
    );
    for (const { block, mark } of changes) {
      const job = {
        blocks: [block],
        marks: Uint32Array.of(mark),
        data: randomBytes(lengthOf([block], size)),
      };
      await image.put(job);
      if (mark === marks.cleared) await expected.write(block * blockBytes, Buffer.alloc(job.data.length));
      for (const span of spansOf(job))
        await expected.write(span.position, job.data.subarray(span.at, span.at + span.length));
      const [ours, right] = await Promise.all(
        [image, expected].map((each) => each.read(block * blockBytes, job.data.length)),
      );
      expect(ours.equals(right)).toBe(true);
    }
    await image.flush();
    for (const each of [image, old, expected]) await each.close();
    expect(qemuImg('check', path)).toContain('No errors');
    expect(qemuImg('compare', '-F', 'raw', path, model)).toBe('Images are identical.\n');
  });
  await fc.assert(check, { numRuns: 4, endOnFailure: true });
});

it.each([512, 2 ** 29 + 512, 2 ** 43])(
  'a restored disk of %i bytes is one that QEMU can write, grow and snapshot',
  async (size) => {
    const path = join(folder, 'a.qcow2');
    qemuImg('create', '-f', 'qcow2', path, String(size));
    const kind = () => qemuImg('info', path).replaceAll(/(disk size|file length).*/g, '');
    const before = kind();
    const image = await fillImage(runner, { path, format: 'qcow2' }, { size, of: 'vm' });
    const blocks = [blockCount(size) - 1];
    const data = Buffer.alloc(lengthOf(blocks, size), 7);
    await image.put({ blocks, data, ...scan(data, undefined) });
    await image.flush();
    await image.close();
    expect(kind()).toBe(before);
    qemuImg('snapshot', '-c', 'one', path);
    qemuImg('resize', path, '+1G');
    qemuImg('bitmap', '--add', path, 'changes');
    execFileSync('qemu-io', ['-c', `write ${size} 1M`, '-c', `read -P 7 ${size - 512} 512`, path]);
    expect(qemuImg('check', path)).toContain('No errors');
  },
);

it.each([32_765, 32_766, 32_767, 65_534])(
  'the reference counts cover %i clusters and themselves',
  async (clusters) => {
    const path = join(folder, 'a.qcow2');
    const space = new Space();
    space.takeLast(clusters);
    const { countList, parts: counts } = space.takeForCounts();
    // Empty tables stand for the data.
    const firstTable = Buffer.alloc(8 * 16);
    for (const number of [0, 1, 2]) setPlace(firstTable, 8 * number, (clusters - 1 - number) * blockBytes);
    const header = encodeHeader({ size: 2 ** 33, first: { place: blockBytes, count: 16 }, countList });
    const parts = [{ position: 0, bytes: header }, { position: blockBytes, bytes: firstTable }, ...counts];
    const { length } = space;
    const file = await open(path, 'w');
    await file.truncate(length);
    for (const { position, bytes } of parts) await file.write(bytes, 0, bytes.length, position);
    await file.close();
    const report = JSON.parse(
      execFileSync('sh', ['-c', 'qemu-img check --output=json "$0" 2>/dev/null || :', path], {
        encoding: 'utf8',
      }),
    );
    expect([report.corruptions, report.leaks, report['image-end-offset']]).toEqual([
      undefined,
      clusters - 5,
      length,
    ]);
  },
);
