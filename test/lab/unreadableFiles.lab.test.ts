import { createWriteStream } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { printListing, writeFiles } from '../../src/host/api/cli/backup/filesCommand.ts';
import { openGuestFiles } from '../../src/host/backup/restore/files/openGuestFiles.ts';
import type { PointFiles } from '../../src/host/backup/restore/files/pointFiles.ts';
import { images, runner, SampleRepository, signal } from '../../src/host/backup/testing/sampleRepository.ts';
import { provideApplianceKernel } from '../support/applianceKernel.ts';
import { waitUntil } from '../support/progress.ts';
import { must } from './command.ts';
import { makeOddGuestDisk } from './oddGuestDisk.ts';

/** What libguestfs cannot read is never shown as if it were not there. Real libguestfs on this machine, without lab hosts. */

let folder: string;
let files: PointFiles;

/** A download of the kernel, and an emulated appliance, print nothing for minutes. */
async function patiently<T>(what: string, work: Promise<T>): Promise<T> {
  await waitUntil(what, () => work.then(() => true), { timerS: 600 });
  return await work;
}

beforeAll(async () => {
  await patiently('there is a kernel', provideApplianceKernel());
  folder = await mkdtemp(join(tmpdir(), 'minime-unreadable-files-'));
  await patiently('the disk is made', makeOddGuestDisk(join(folder, 'disk')));
  await mkdir(join(folder, 'repository'));
  const site = await SampleRepository.create(join(folder, 'repository'));
  site.disk.content = await readFile(join(folder, 'disk'));
  const point = await site.backUp();
  point.manifest.leftOut = [{ target: 'vdb', kind: 'excluded', why: 'an admin has excluded it' }];
  const open = openGuestFiles(runner, { memory: async () => ({ total: 2 ** 40, free: 2 ** 40 }) });
  files = await patiently('the appliance has started', open({ images, points: [point], point, signal }));
});
afterAll(async () => {
  await files?.close();
  await rm(folder, { recursive: true, force: true });
});

/** Unpacks a download with tar. `paths`: all but its folders. */
async function downloaded(volume: string, folders: string[], names: string[]) {
  const { data, lacks } = await files.read({ volume, folders, names });
  const into = await mkdtemp(join(folder, 'download-'));
  await pipeline(data, createWriteStream(`${into}.tar.gz`));
  await must(['tar', '--extract', '--file', `${into}.tar.gz`, '--directory', into]);
  const found = await must(['find', into, '!', '-type', 'd', '-printf', '%P\\n']);
  return { into, paths: found.trim().split('\n').sort(), lacks: lacks?.() };
}

const marked = async (volume: string, ...folders: string[]): Promise<string[]> =>
  (await files.list({ volume, folders })).entries.flatMap(({ name, unreadable }) =>
    unreadable === undefined ? [] : `${name}: ${unreadable.cause}`,
  );

test('every partition is listed, and says why it cannot be opened', async () => {
  const closed = files.volumes.filter(({ canOpen }) => !canOpen);
  expect(closed.map(({ name, unreadable }) => `${name} ${unreadable?.cause}`)).toEqual(
    [
      /vda2 .*BitLocker/,
      /vda3 .*LUKS/,
      /vda4 .*swap/,
      /vda5 .*ReFS/,
      /vda7 .*LVM/,
      /vda8 No file system/,
      /vdb .*excluded/,
    ].map((pattern) => expect.stringMatching(pattern)),
  );
  await expect(files.list({ volume: '/dev/vda2', folders: [] })).rejects.toMatchObject({
    info: { kind: 'unsupported', remedy: expect.stringContaining('unlock it there') },
  });
});

test('what only Windows can read is marked, and a download names it', async () => {
  expect(await marked('/dev/vda1', 'User')).toEqual([expect.stringMatching(/^OneDrive: OneDrive or/)]);
  await expect(
    files.read({ volume: '/dev/vda1', folders: ['Projects'], names: ['old.docx'] }),
  ).rejects.toMatchObject({
    info: { cause: 'Windows Server has deduplicated it.' },
  });
  const { into, paths, lacks } = await downloaded('/dev/vda1', [], ['Projects', 'User']);
  const missing = ['Projects/old.docx', 'Projects/twin.docx', 'User/OneDrive'];
  expect(paths).toEqual(['MISSING-FILES.txt', 'Projects/new.docx']);
  expect(lacks?.first.map(({ path }) => path).sort()).toEqual(missing);
  const note = await readFile(join(into, 'MISSING-FILES.txt'), 'utf8');
  for (const text of [...missing, 'attach it to a Windows VM']) expect(note).toContain(text);
});

test('the stub of a subvolume is marked, and the subvolume can be named', async () => {
  expect(await marked('/dev/vda6')).toEqual(['home: It stands for another subvolume of btrfs.']);
  expect((await downloaded('/dev/vda6', [], [])).lacks).toMatchObject({
    count: 1,
    first: [{ path: 'home' }],
  });
  const lines: string[] = [];
  await printListing(files, '/dev/vda6/@/home', false, (line) => void lines.push(line));
  expect(lines).toEqual([expect.stringContaining('letter')]);
});

test('so is a folder at which the guest mounts another file system', async () => {
  expect(await marked('/dev/vg/root')).toEqual(['srv: The VM mounts /dev/vdb1 here.']);
  expect((await downloaded('/dev/vg/root', [], ['etc', 'srv'])).lacks).toMatchObject({
    first: [{ path: 'srv' }],
  });
});

test('two files can be picked from 3,000, and so can every second one', async () => {
  const { entries } = await files.list({ volume: '/dev/vg/root', folders: ['many'] });
  for (const step of [1500, 2]) {
    const names = entries.filter((_entry, index) => index % step === 0).map(({ name }) => name);
    expect(await downloaded('/dev/vg/root', ['many'], names)).toMatchObject({
      paths: names.sort(),
      lacks: undefined,
    });
  }
});

test.each([
  ['/dev/vda1/Projects', 6, 'The archive lacks Projects/'],
  ['/dev/vg/root/srv', 6, 'The archive lacks srv.'],
  ['/dev/vg/root', 0, 'The archive lacks srv.'],
  ['/dev/vg/root/etc', 0, 'nothing'],
])('--get %s exits with %i', async (path, exitCode, said) => {
  const terminal = { output: new PassThrough().resume(), error: new PassThrough() };
  expect(await writeFiles(files, path, terminal, signal)).toBe(exitCode);
  expect(String(terminal.error.read() ?? 'nothing')).toContain(said);
});

test('a name that is not there is an error, not an empty archive', async () => {
  await expect(downloaded('/dev/vg/root', [], ['none'])).rejects.toMatchObject({ kind: 'not-found' });
});

test('a sparse file is packed without its holes', async () => {
  const { into } = await downloaded('/dev/vg/root', ['var'], ['log']);
  expect((await stat(`${into}.tar.gz`)).size).toBeLessThan(10_000);
  expect((await stat(join(into, 'log/lastlog'))).size).toBe(41 * 2 ** 30 + 4);
});
