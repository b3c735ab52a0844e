import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { surroundings } from './surroundings.ts';

it('the surroundings of trials change when a package is installed', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-surroundings-'));
  const status = join(folder, 'status');
  const read = (): Promise<string> => surroundings([status, join(folder, 'not-on-this-distribution')]);
  const before = await read();
  await writeFile(status, 'Package: swtpm\n');
  const after = await read();
  expect(after).not.toBe(before);
  expect(await read()).toBe(after);
  await rm(folder, { recursive: true });
});
