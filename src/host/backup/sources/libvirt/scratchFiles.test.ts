import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { removeScratchFiles, scratchName, socketName } from './scratchFiles.ts';

it('what a backup has left after a power cut is removed, whatever run of the VM it belongs to', async () => {
  const base = await mkdtemp(join(tmpdir(), 'minime-scratch-'));
  onTestFinished(() => rm(base, { recursive: true }));
  const [before, now, gone] = ['domain-3-web', 'domain-1-web', 'gone'].map((name) => join(base, name));
  const [web, mail] = ['6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', '0b7e4a51-9d3e-4a1f-8c2b-4d6e6f2d3c1a'];
  for (const folder of [before, now]) await mkdir(folder ?? '');
  const left = [scratchName(web ?? '', 'aaaa', 'vda'), socketName('aaaa')];
  const others = [scratchName(mail ?? '', 'bbbb', 'vda'), socketName('bbbb'), 'master-key.aes'];
  for (const name of [...left, ...others]) await writeFile(join(before ?? '', name), '');
  await removeScratchFiles(web ?? '', [before ?? '', now ?? '', gone ?? '']);
  expect((await readdir(before ?? '')).sort()).toEqual(others.sort());
});
