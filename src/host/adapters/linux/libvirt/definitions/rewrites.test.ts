import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { rewritesIn } from './rewrites.ts';

it('tells a definition that was only saved again from one that is changed, removed or back', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-rewrites-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'web.xml');
  await writeFile(path, 'one');
  const isRewrite = rewritesIn(folder);
  const seen: boolean[] = [];
  for (const text of ['one', 'two', 'two', undefined, 'two']) {
    await (text === undefined ? rm(path) : writeFile(path, text));
    seen.push(isRewrite('web.xml'));
  }
  expect(seen).toEqual([true, false, true, false, false]);
  expect(['autostart', ''].map(isRewrite)).toEqual([false, false]);
});
