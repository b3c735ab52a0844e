import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { mib, SampleRepository, uuid } from '../../testing/sampleRepository.ts';
import { survey } from './survey.ts';

it('tells what the latest good points stored, if asked', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-survey-'));
  try {
    const site = await SampleRepository.create(folder);
    const points = [];
    for (const size of [mib, 8192, 4096, 16_384]) {
      site.disk.write(0, randomBytes(size));
      points.push(await site.backUp());
    }
    await writeFile(join(points[2]?.folder ?? '', 'manifest.json'), '{}');
    const { repository, keys } = site.place;
    const stored = points.map(({ manifest }) => manifest.takes);
    expect((await survey(repository, keys, 2)).vms).toMatchObject([
      { uuid, points: 4, last: { stored: stored[3] }, recent: [stored[1], stored[3]] },
    ]);
    expect((await survey(repository, keys)).vms[0]).not.toHaveProperty('recent');
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});

it('does not count the restore points as gone if the repository is unmounted meanwhile', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-survey-'));
  try {
    const there = join(folder, 'repository');
    const site = await SampleRepository.create(there);
    await site.backUp();
    const { repository, keys } = site.place;
    const vms = async (): Promise<string[]> => {
      await rename(there, join(folder, 'elsewhere'));
      await mkdir(there);
      return await repository.vms();
    };
    await expect(survey({ ...repository, vms }, keys)).rejects.toMatchObject({ kind: 'not-found' });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});
