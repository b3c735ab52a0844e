// @vitest-environment happy-dom
import { act, cleanup } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { withVaults } from '../../../testing/fixtures/vaults.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { AllLosses } from './AllLosses.tsx';

afterEach(cleanup);

const ofBackups =
  (change) =>
  ({ sections }) =>
    sections.backups.vms.map(change);
const besideVms = ({ sections: { vms, backups } }) => {
  vms.storage = [{ folder: '/', source: 'nas:/all', space: null }];
  for (const repository of backups.repositories) repository.source = 'nas:/all';
};
it.each([
  ['good', () => undefined, true],
  ['late', ofBackups((row) => Object.assign(row, { late: true })), false],
  [
    'without a disk',
    ofBackups(({ last = {} }) => Object.assign(last, { leftOut: [{ kind: 'failed' }] })),
    false,
  ],
  ['beside the VMs', besideVms, false],
  ['of hosts out of reach', ({ connection }) => Object.assign(connection, { state: 'failed' }), false],
])('backups that are %s', async (_case, change, count) => {
  const snapshot = structuredClone(withVaults());
  for (const host of snapshot.hosts) change(host);
  await act(() => renderConsole((cluster) => <AllLosses cluster={cluster} />, snapshot));
  expect(document.body.textContent).toMatch(count ? /Storage dies[1-9].*over[1-9]/ : /Storage dies0 of/);
});
