import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { MiB } from '../../../util/units.ts';
import { runner } from '../testing/sampleRepository.ts';
import { blockBytes } from './blocks.ts';
import { createWriter, qemuImages } from './images.ts';
import { marks } from './jobs/job.ts';
import { pacedImage } from './pacedImage.ts';
import { serverPace, storagePaces } from './paces.ts';

/** 60 % of a card that tells no speed. */
const budget = 75e6;
let [root, time, hosts] = ['', 0, {}];

beforeEach(async () => {
  root = await realpath(await mkdtemp(join(tmpdir(), 'minime-paces-')));
  [time, hosts] = [0, { n1: ['10.0.0.1'], n2: ['10.0.0.2'] }];
  for (const folder of ['proc/self', 'near', 'far', 'local'])
    await mkdir(join(root, folder), { recursive: true });
  await symlink('near', join(root, 'link'));
  const mounts = [
    `2 1 0:40 / ${root}/near rw - nfs4 nas:/backup rw,addr=10.0.0.9`,
    `3 1 0:41 / ${root}/far rw - cifs //10.0.5.9/backup rw`,
    `4 1 0:42 / ${root}/local rw - tmpfs tmpfs rw`,
  ];
  await writeFile(join(root, 'proc/self/mountinfo'), mounts.join('\n'));
});
afterEach(() => rm(root, { recursive: true }));

function hostAndRunner() {
  const sleep = async (ms: number) => void (time += ms);
  const host = {
    config: async () => ({ nodeName: 'n1', dispatch: { port: 7790, hosts } }),
    clock: { now: () => time, elapsed: () => time, sleep },
    paths: { run: root },
  };
  const must = async (argv: string[]) =>
    argv[0] === 'ip'
      ? JSON.stringify([{ dev: argv.at(-1)?.startsWith('10.0.0.') ? 'first' : 'second' }])
      : '';
  return [host, { must }];
}
const images = () => qemuImages(runner, storagePaces(...hostAndRunner(), root));

/** The seconds that the rule adds to the writing of a disk of 16 MiB, and to its reading. */
async function waitsFor(folder: string, format: string): Promise<number[]> {
  const file = { path: join(root, folder, 'disk'), format };
  const writer = await createWriter(images(), file, 16 * MiB);
  const inMib = MiB / blockBytes;
  for (let mib = 0; mib < 16; mib++) {
    const blocks = Array.from({ length: inMib }, (_, block) => mib * inMib + block);
    await writer.put({ blocks, marks: new Uint32Array(inMib).fill(marks.pieces), data: randomBytes(MiB) });
  }
  await writer.flush();
  await writer.close();
  const written = time;
  // The first transfer has fallen silent by then.
  time += 10_000;
  const image = await images().open(file, 'r');
  for (let mib = 0; mib < 16; mib++) await image.read(mib * MiB, MiB);
  await image.close();
  return [written / 1000, (time - written - 10_000) / 1000];
}

it.each([
  ['near', 'raw'],
  ['near', 'qcow2'],
  ['near', 'vmdk'],
  ['link', 'raw'],
])("an image behind Corosync's card is written and read within the limit: %s, %s", async (folder, format) => {
  for (const seconds of await waitsFor(folder, format)) expect(seconds).toBeCloseTo((15 * MiB) / budget, 1);
});

it.each(['far', 'local'])(
  'an image behind another card, or on this host, has no limit: %s',
  async (folder) => {
    expect(await waitsFor(folder, 'raw')).toEqual([0, 0]);
  },
);

it.each([[['10.0.0.9']], [['10.0.0.8', '10.0.0.9']], [['10.0.5.9', '10.0.0.9']]])(
  'many short transfers with the portals %j get the whole budget, and no more',
  async (servers) => {
    const [host, tools] = hostAndRunner();
    for (let mib = 0; mib < 16; mib++) await serverPace(host, tools, servers)(MiB);
    expect(time / 1000).toBeCloseTo((15 * MiB) / budget, 1);
  },
);

it('a single host has no limit', async () => {
  hosts = { n1: ['10.0.0.1'] };
  expect(await waitsFor('near', 'raw')).toEqual([0, 0]);
});

it('what is written slowly does not pile up in the cache, to be sent all at once', async () => {
  const flush = vi.fn<() => Promise<void>>(async () => undefined);
  const image = pacedImage({ write: async () => undefined, flush }, async () => undefined);
  for (let mib = 0; mib < 100; mib++) await image.write(mib * MiB, Buffer.alloc(MiB));
  expect(flush).toHaveBeenCalledTimes(3);
});
