import { afterEach, expect, it, vi } from 'vitest';
import { startVms } from './startVms.ts';

afterEach(() => vi.useRealTimers());

it.each([
  ['is busy after its boot', 'busy', 2, 'started', []],
  ['stays busy', 'busy', Number.POSITIVE_INFINITY, 'n1 is up, but has not started db.', ['db']],
  ['lacks a disk', 'storage', 1, 'n1 is up, but has not started db.', ['db']],
])('a host that %s', async (_case, kind, refusals, outcome, reported) => {
  vi.useFakeTimers();
  const asked = [];
  const call = async (_name, { uuids }) => {
    asked.push(uuids);
    const refuses = (uuid) => uuid === 'db' && asked.length <= refusals;
    return { results: uuids.map((uuid) => ({ uuid, problem: refuses(uuid) ? { kind } : undefined })) };
  };
  const found = [];
  const ended = startVms(
    { session: { vmcl: () => ({ call }) }, node: 'n1' },
    { finding: ({ subject }) => found.push(subject) },
    ['web', 'db'].map((name) => ({ uuid: name, name })),
  ).then(
    () => 'started',
    ({ message }) => message,
  );
  await vi.runAllTimersAsync();
  expect([await ended, found]).toEqual([outcome, reported]);
  expect(asked.slice(1).flat()).not.toContain('web');
});
