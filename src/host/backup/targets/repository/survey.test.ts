import { expect, it } from 'vitest';
import { survey } from './survey.ts';

it.each([
  [['0000-00-00T00-00-00Z', '2026-01-02T00-00-00Z'], Date.UTC(2026, 0, 2)],
  [['2026-13-01T00-00-00Z'], undefined],
  [[], undefined],
])('takes no impossible date for that of the oldest point: %j', async (names, oldestAt) => {
  const repository = {
    folder: '/srv/backup',
    vms: async () => ['web'],
    pointNames: async () => names,
    read: () => Promise.reject(Object.assign(new Error('It is missing.'), { code: 'ENOENT' })),
    uses: async () => [],
    room: async () => ({}),
  };
  expect((await survey(repository, [])).vms).toMatchObject([{ oldestAt }]);
});
