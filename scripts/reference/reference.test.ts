import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { root } from './comments.ts';
import { variables } from './environment.ts';
import { fieldTable } from './fieldTable.ts';
import { referenceFolder, referencePages } from './pages.ts';

it('is current: "npm run docs:reference" would change nothing', async () => {
  const read = (name: string) => readFileSync(join(referenceFolder, name), 'utf8').replaceAll('\r\n', '\n');
  const written = Object.fromEntries(readdirSync(referenceFolder).map((name) => [name, read(name)]));
  expect(written).toEqual(await referencePages());
});

it('names the environment variables that the product uses, and no others', () => {
  const sources = ['src', 'electron', 'resources'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !/\.test\.tsx?$|\.png$/.test(entry.name))
      .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8')),
  );
  const used = new Set(sources.flatMap((text) => text.match(/\b(MINIME|VMCL)_[A-Z_]+/g) ?? []));
  // Constants that the build inserts.
  used.delete('VMCL_VERSION');
  used.delete('VMCL_THREAD');
  used.delete('VMCL_ZSTD_THREAD');
  expect([...used].sort()).toEqual(Object.keys(variables).sort());
});

it('refuses fields without a description, at any depth', () => {
  const jobs = z.array(z.object({ name: z.string().describe('Its name.'), limit: z.number() }));
  const schema = z.object({ jobs: jobs.describe('All jobs.'), fresh: z.boolean().optional() });
  expect(() => fieldTable(schema, [])).toThrow(/: jobs\[\]\.limit, fresh$/);
});
