import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, open, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { limits } from '../../../../../contract/limits.ts';
import { readBoundedFrom } from '../../../../util/readBounded.ts';
import type { Images } from '../../../images/images.ts';
import { mustBeWhole } from '../images/hashList.ts';
import { pointsOf } from '../points/points.ts';
import type { StoredDisk } from '../repository.ts';
import { openFolder } from './folderRepository.ts';

const uuid = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';
const name = '2026-12-10T02-00-00Z';
const huge = 1900 * 2 ** 20;

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-foreign-'));
  await writeFile(join(folder, 'repository.json'), '{"format":1,"id":"0123abcd"}');
  return () => rm(folder, { recursive: true });
});
const opened = () => openFolder({} as Images, folder);

async function place(path: string, what: 'huge file' | 'pipe'): Promise<void> {
  const file = join(folder, path);
  await mkdir(dirname(file), { recursive: true });
  await rm(file, { force: true });
  if (what === 'pipe') return void execFileSync('mkfifo', [file]);
  await writeFile(file, '');
  await truncate(file, huge);
}

describe.each([
  ['huge file', /too large/],
  ['pipe', /not a regular file/],
] as const)('a %s in a repository', (what, reason) => {
  it('is refused as its marker', async () => {
    await place('repository.json', what);
    await expect(opened()).rejects.toMatchObject({
      info: { kind: 'storage', message: expect.stringMatching(reason) },
    });
  });

  it('is no manifest', async () => {
    await place(`${uuid}/${name}/manifest.json`, what);
    const { bad } = await pointsOf(await opened(), uuid, undefined);
    expect(bad).toMatchObject([{ name, problem: expect.stringMatching(reason) }]);
  });

  it('still protects a point that it marks as used, and can be replaced', async () => {
    await place(`.in-use/${uuid}_${uuid}_${name}`, what);
    const repository = await opened();
    expect(await repository.uses()).toMatchObject([{ user: { name: uuid } }]);
    await repository.noteUse({ uuid, name }, { uuid, name: 'web' });
    expect(await repository.uses()).toMatchObject([{ user: { name: 'web' } }]);
  });
});

it('refuses a sparse manifest by its beginning, and reads a long one whole', async () => {
  await place(`${uuid}/${name}/manifest.json`, 'huge file');
  const path = join(folder, uuid, name, 'manifest.json');
  const read = async () => (await opened()).read({ uuid, name }, 'manifest.json');
  await truncate(path, limits.pointFile.value);
  await expect(read()).rejects.toThrow('is no text');
  await writeFile(path, ' '.repeat(2 ** 20));
  expect((await read()).length).toBe(2 ** 20);
});

it('computes no hash of a device', async () => {
  const hashes = { path: '/dev/null', sha256: '' };
  await expect(mustBeWhole({ size: 1, hashes } as StoredDisk)).rejects.toThrow('not a regular file');
});

it('reads no more of a file than it has measured', async () => {
  const path = join(folder, 'grows');
  await writeFile(path, 'small');
  const file = await open(path);
  const measured = await file.stat();
  await truncate(path, 2 ** 20);
  const grown = Object.assign(file, { stat: () => Promise.resolve(measured) });
  expect((await readBoundedFrom({ open: () => Promise.resolve(grown) }, path, 100))?.length).toBe(5);
});

it('reads only a few of many points at a time', async () => {
  let [reading, most] = [0, 0];
  const { bad } = await pointsOf(
    {
      ...(await opened()),
      pointNames: () => Promise.resolve(Array.from({ length: 300 }, (_, index) => String(index))),
      async read(_at, file) {
        if (file !== 'manifest.json') throw Object.assign(new Error('missing'), { code: 'ENOENT' });
        most = Math.max(most, ++reading);
        await nextTurn();
        reading--;
        return Buffer.alloc(0);
      },
    },
    uuid,
    [Buffer.alloc(32)],
  );
  expect(bad).toHaveLength(300);
  expect(most).toBe(limits.pointsAtOnce.value);
});
