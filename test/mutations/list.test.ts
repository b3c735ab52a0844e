import { existsSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { mutations } from './list/all.ts';
import { applyChange } from './run/change.ts';

test.each(mutations)('the mutation $name still applies', async (mutation) => {
  const source = readFileSync(mutation.file, 'utf8');
  expect(await applyChange(source, mutation)).not.toBe(source);
});

test('each test file that a mutation names exists', () => {
  const files = mutations.flatMap(({ caughtBy }) => ('file' in caughtBy ? caughtBy.file : []));
  expect(files.filter((file) => !existsSync(file))).toEqual([]);
});

test('no two mutations have the same name', () => {
  const names = mutations.map(({ name }) => name);
  expect(names).toEqual([...new Set(names)]);
});
