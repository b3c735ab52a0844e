import { expect, it } from 'vitest';
import { recoverySheet } from './recovery.ts';

const sheetOf = (folder) => recoverySheet('site', { repositories: [{ name: 'A', folder }], jobs: [] }, [], 0);

it('says that a vault needs its own sheet, if the site has one', () => {
  expect(sheetOf('vault://far')).toContain('Each vault has a recovery sheet of its own');
  expect(sheetOf('/srv/backup')).not.toContain('vault');
});
