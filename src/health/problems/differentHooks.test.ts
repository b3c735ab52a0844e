import { expect, it } from 'vitest';
import type { Hook } from '../../contract/backups/hooks.ts';
import { differentHooks } from './differentHooks.ts';

const db = { name: 'db', digest: '1' };

/** n3 does not answer. */
function compare(...hooks: (Hook[] | undefined)[]) {
  const hosts = ['n1', 'n2', 'n3'].map((id) => ({
    host: { id, name: id, freshness: id === 'n3' ? 'stale' : 'live' },
  }));
  const sections = Object.fromEntries(hooks.map((own, index) => [`n${index + 1}`, { hooks: own }]));
  return differentHooks({ hosts } as never, sections);
}

it('warns if the hosts that answer would run different backup hooks', () => {
  expect(compare([db], [db], [])).toBeUndefined();
  expect(compare([], undefined)).toBeUndefined();
  expect(compare([db], [])?.cause).toBe('db does not run on n2.');
  expect(compare([db], [{ name: 'db', refused: 'It is a link.' }])?.cause).toBe('db does not run on n2.');
  expect(compare([db], [{ ...db, digest: '2' }])?.cause).toBe('db on n1 differs from that on n2.');
  expect(compare([db], undefined)?.remedy).toContain('Update the host program of n2.');
});
