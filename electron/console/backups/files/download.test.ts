import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import type { PointFileCall } from '../../../../src/contract/backups/pointFiles.ts';
import { download } from './download.ts';
import type { OpenedPoint } from './openedPoint.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-download-'));
  return () => rm(folder, { recursive: true });
});

it('deletes the partial file and notifies the host when cancelled', async () => {
  const asked: PointFileCall[] = [];
  let before: string[] = [];
  const cancel = new AbortController();
  // A file that never ends.
  const answers = { begin: { name: 'disk.img', size: 2 ** 40 }, read: { data: 'AAAA' }, end: {} };
  const point = {
    call: async (name: keyof typeof answers) => {
      asked.push(name);
      if (asked.length === 3) {
        before = (await readdir(folder)).sort();
        cancel.abort();
      }
      return answers[name];
    },
  } as unknown as Pick<OpenedPoint, 'call'>;
  const states: unknown[] = [];
  const operation = {
    signal: cancel.signal,
    step: (_id: string, { state }: { state?: string }) => void states.push(state),
    finding: () => undefined,
  };
  const choice = { volume: '/dev/vda', folders: [], names: ['disk.img'] };
  const done = download(point, choice, { folder, host: 'n1' }, operation);
  await expect(done).rejects.toMatchObject({ name: 'AbortError' });
  expect(asked).toEqual(['begin', 'read', 'read', 'end']);
  expect(states).toEqual(['running', 'cancelled']);
  expect(before).toEqual(['disk.img', expect.stringMatching(/^disk\.img\.\w+\.part$/)]);
  expect(await readdir(folder)).toEqual([]);
});

it('reports what the archive lacks, and keeps it', async () => {
  const lacks = {
    count: 7,
    first: [{ path: 'User/OneDrive', cause: 'OneDrive manages it.' }],
    note: 'MISSING-FILES.txt',
  };
  const answers = [{ name: 'User.tar.gz' }, { data: 'AAAA' }, { data: '', lacks }];
  const point = { call: async () => answers.shift() } as unknown as Pick<OpenedPoint, 'call'>;
  const titles: string[] = [];
  await download(
    point,
    { volume: '/dev/vda', folders: [], names: ['User'] },
    { folder, host: 'n1' },
    {
      signal: new AbortController().signal,
      step: () => undefined,
      finding: ({ title }) => void titles.push(title),
    },
  );
  expect(titles).toEqual(['The archive lacks User/OneDrive and 6 more.']);
  expect(await readdir(folder)).toEqual(['User.tar.gz']);
});
