import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { inlineZstd } from '../../scripts/build/hostProgram.ts';
import { openGuestFiles } from '../../src/host/backup/restore/files/openGuestFiles.ts';
import type { Content, PointFiles } from '../../src/host/backup/restore/files/pointFiles.ts';
import type { Source } from '../../src/host/backup/targets/repository/images/readChecked.ts';
import { pointsOf } from '../../src/host/backup/targets/repository/points/points.ts';
import type { DiskReader, StoredDisk } from '../../src/host/backup/targets/repository/repository.ts';
import { SampleVault } from '../../src/host/backup/targets/vault/testing/sampleVault.ts';
import {
  images,
  runner,
  SampleRepository,
  signal,
  uuid,
} from '../../src/host/backup/testing/sampleRepository.ts';
import { ServingProgram } from '../../src/host/backup/testing/servingProgram.ts';
import { provideApplianceKernel } from '../support/applianceKernel.ts';
import { waitUntil } from '../support/progress.ts';
import { must } from './command.ts';

/**
 * Real libguestfs on this machine, without lab hosts. Needs the package guestfish, and downloads a kernel if
 * there is none.
 */

const oddName = "it's\n-x\\";
const latinName = Buffer.concat([Buffer.from('Gr'), Buffer.from([0xfc, 0xdf])]);
const large = randomBytes(600_000);
const sectorBytes = 512;
const firstSector = 2048;

const openFiles = openGuestFiles(runner, { memory: async () => ({ total: 2 ** 40, free: 2 ** 40 }) });
/** An emulated appliance prints nothing while it boots. The product has its own limit for that. */
async function open(from: Source): Promise<PointFiles> {
  const opening = openFiles(from);
  await waitUntil('the appliance has started', () => opening.then(() => true), { timerS: 600 });
  return await opening;
}

let folder: string;
let source: Source;
let files: PointFiles;

beforeAll(async () => {
  // The download and its unpacking print nothing.
  await waitUntil('there is a kernel', () => provideApplianceKernel().then(() => true), { timerS: 210 });
  folder = await mkdtemp(join(tmpdir(), 'minime-point-files-'));
  const content = join(folder, 'content');
  await mkdir(join(content, 'etc'), { recursive: true });
  await mkdir(join(folder, 'repository'));
  await writeFile(join(content, 'etc', 'hosts'), 'old');
  await writeFile(join(content, oddName), 'odd');
  await writeFile(Buffer.concat([Buffer.from(`${content}/`), latinName]), 'latin');
  await writeFile(join(content, 'large'), large);
  const site = await SampleRepository.create(join(folder, 'repository'));
  const fill = async (): Promise<void> => {
    const disk = join(folder, 'disk');
    const partition = join(folder, 'partition');
    await must(['truncate', '--size', String(SampleRepository.diskSize), disk]);
    await must(['sh', '-c', `echo '${firstSector},,L' | sfdisk --quiet "$1"`, 'sh', disk]);
    await rm(partition, { force: true });
    await must(['mke2fs', '-q', '-t', 'ext2', '-L', 'system', '-d', content, partition, '2M']);
    site.disk.write(0, await readFile(disk));
    site.disk.write(firstSector * sectorBytes, await readFile(partition));
  };
  await fill();
  const first = await site.backUp();
  await writeFile(join(content, 'etc', 'hosts'), 'new');
  await fill();
  const second = await site.backUp('changes');
  source = { images, points: [first, second], point: second, signal };
  files = await open(source);
});
afterAll(async () => {
  await files?.close();
  await rm(folder, { recursive: true, force: true });
});

const volume = '/dev/vda1';
const all = async ({ data }: Content): Promise<Buffer> => {
  const chunks: Buffer[] = [];
  for await (const chunk of data) chunks.push(chunk);
  return Buffer.concat(chunks);
};

test('files of a partition are read unchanged, whatever their names', async () => {
  expect(files.volumes).toMatchObject([{ name: volume, type: 'ext2', label: 'system', canOpen: true }]);
  const { entries } = await files.list({ volume, folders: [] });
  expect(entries.map(({ name }) => name).sort()).toEqual(
    ['etc', 'lost+found', 'large', oddName, 'Gr\udcfc\udcdf'].sort(),
  );
  const read = async (folders: string[], name: string): Promise<string> =>
    String(await all(await files.read({ volume, folders, names: [name] })));
  expect(await read(['etc'], 'hosts')).toBe('new');
  expect(await read([], oddName)).toBe('odd');
  expect(await read([], 'Gr\udcfc\udcdf')).toBe('latin');
});

test('several files or folders are downloaded as an archive, without anything that was not selected', async () => {
  const content = await files.read({ volume, folders: [], names: ['etc', 'Gr\udcfc\udcdf'] });
  expect(content.name).toBe('files.tar.gz');
  const archive = join(folder, content.name);
  await writeFile(archive, await all(content));
  const listed = await must(['tar', '--list', '--quoting-style=escape', '--file', archive]);
  expect(listed.trim().split('\n').sort()).toEqual(['./', './Gr\\374\\337', './etc/', './etc/hosts']);
});

test('a cancelled download leaves the restore point open', async () => {
  const { data } = await files.read({ volume, folders: [], names: ['large'] });
  for await (const _chunk of data) break;
  expect((await all(await files.read({ volume, folders: [], names: ['large'] }))).equals(large)).toBe(true);
  await expect(files.list({ volume, folders: ['none'] })).rejects.toMatchObject({ kind: 'tool-failed' });
});

test('an appliance that does not start is reported with its console', async () => {
  // Its kernel then finds no first program to run.
  vi.stubEnv('LIBGUESTFS_APPEND', 'rdinit=/none root=/dev/none');
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(open(source)).rejects.toMatchObject({
    info: {
      message: expect.stringContaining('did not start'),
      details: expect.stringContaining('Kernel panic'),
    },
  });
});

test('files can also come from a repository on another machine', async () => {
  const program = new ServingProgram();
  await program.build(folder, [inlineZstd]);
  const repository = await program.open(join(folder, 'repository'));
  const { good: points } = await pointsOf(repository, uuid, undefined);
  const [point] = points;
  if (point === undefined) throw new Error('there is no restore point');
  const remote = await open({ images, points, point, signal });
  try {
    const hosts = await remote.read({ volume, folders: ['etc'], names: ['hosts'] });
    expect(String(await all(hosts))).toBe('old');
  } finally {
    await remote.close();
    await program.end();
  }
});

test('a repository whose reads fail is not shown as a disk without file systems', async () => {
  const { point } = source;
  const openDisk = async (disk: StoredDisk): Promise<DiskReader> => {
    const reader = await point.repository.openDisk(disk);
    const read = () => Promise.reject(new Error('the line is down'));
    return {
      size: reader.size,
      read,
      hashes: (...range) => reader.hashes(...range),
      close: () => reader.close(),
    };
  };
  const repository = { ...point.repository, openDisk };
  await expect(open({ ...source, point: { ...point, repository } })).rejects.toThrow('the line is down');
});

test('files can come from a vault', async () => {
  const site = await new SampleVault().open();
  for (const point of source.points) {
    site.points.push(point);
    await site.copy();
  }
  const { good: points } = await site.stored();
  const inVault = await open({ images, points, point: points[1], signal });
  onTestFinished(() => inVault.close());
  expect(String(await all(await inVault.read({ volume, folders: ['etc'], names: ['hosts'] })))).toBe('new');
});
