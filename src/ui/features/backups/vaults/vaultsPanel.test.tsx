// @vitest-environment happy-dom
import { act, cleanup, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { selectBackups } from '../../../../health/site/backups.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { dayMs } from '../../../../util/units.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { withVaults } from '../../../testing/fixtures/vaults.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { VaultsPanel } from './VaultsPanel.tsx';

afterEach(cleanup);

function Shown() {
  const [cluster] = useConsole(selectClusters);
  const backups = useConsole(selectBackups)[cluster?.key];
  const locked = backups?.copies.some(({ last }) => last?.seal?.isLocked);
  return (
    backups && (
      <>
        <VaultsPanel cluster={cluster} clusterId={cluster.id} backups={backups} edit={() => undefined} />
        <p>{`copies count as locked: ${locked}`}</p>
      </>
    )
  );
}

it.each([
  [{ probedAt: Date.now() - dayMs }, 'Locked', /Last probe, .*could not be deleted/],
  [{}, 'Lock not confirmed', /No weekly probe/],
  [{ probedAt: Date.now() - 15 * dayMs }, 'Lock not confirmed', /Last probe/],
  [{ probedAt: Date.now() - dayMs, isBypassed: true }, 'Not locked', /copies count as locked: false/],
])('calls a vault locked only after a recent probe of any host: %o', async (found, word, fact) => {
  const snapshot = withVaults();
  const views = snapshot.hosts.map(({ sections }) =>
    sections.backups.repositories.find(({ name }) => name === 'off-site'),
  );
  for (const view of views)
    view.vault = { ...view.vault, probedAt: undefined, ...(view === views.at(-1) && found) };
  await act(() => renderConsole(<Shown />, snapshot));
  expect(screen.getByText(word)).toBeTruthy();
  expect(screen.getByText(fact)).toBeTruthy();
});
