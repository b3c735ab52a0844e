import { expect, it } from 'vitest';
import { readLogbook } from './logbook.ts';

const range = { from: '2026-12-01', to: '2026-12-31' };
const page = (book, revision) => ({ book, day: '2026-12-02', revision, lines: [] });
const host = (name, call) => ({
  name,
  session: { vmcl: () => ({ call: async (_name, asked) => call(asked) }) },
});
const today = '2026-12-20';
const old = host('n3', () => Promise.reject(new Error('It does not know this call.')));

it('takes the latest version of each page from any host, and names the hosts that are left out', async () => {
  const online = [
    host('n1', ({ after }) =>
      after === undefined
        ? { pages: [page('n1.a', 5)], today, next: 'more' }
        : { pages: [page('n4.a', 1)], today },
    ),
    host('n2', () => ({ pages: [page('n1.a', 4), page('n4.a', 2)], today, first: '2026-01-01' })),
    old,
  ];
  const { pages, ...rest } = await readLogbook(online, ['n1', 'n2', 'n3', 'n4'], range);
  expect(pages.map(({ book, revision }) => `${book} ${revision}`).sort()).toEqual(['n1.a 5', 'n4.a 2']);
  expect(rest).toEqual({ first: '2026-01-01', today, silent: ['n3', 'n4'] });
});

it('gives no empty logbook if no host answers, or if one answers without end', async () => {
  const endless = host('n1', () => ({ pages: [], today, next: 'more' }));
  await expect(readLogbook([old, endless], ['n1', 'n3'], range)).rejects.toThrow(
    'No host has sent its logbook',
  );
});
