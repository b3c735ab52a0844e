// @vitest-environment happy-dom
import { act, fireEvent, screen, waitFor } from '@testing-library/react';
import { expect, it } from 'vitest';
import type { BackupRequest } from '../../../contract/backups/backupRequest.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { backedUp, storedIn } from '../../testing/fixtures/backups.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { BackupsScreen } from './BackupsScreen.tsx';

function Shown() {
  const [cluster] = useConsole(selectClusters);
  return cluster === undefined ? null : <BackupsScreen cluster={cluster} />;
}

it('leaves a retired VM unticked, and offers basic hardware for one that the host refuses', async () => {
  const asked: BackupRequest[] = [];
  const vm = (name: string, day: number) => ({
    ...{ name, uuid: `4a7d1e90-52c3-4f6b-9e28-0c1b3d5f${name.slice(3)}`, points: 1 },
    last: { name: '2026-01-01T00-00-00Z', at: day * 86_400_000, consistency: 'clean' as const, stored: 1 },
  });
  await act(() =>
    renderConsole(<Shown />, backedUp(), {
      'backups.stored': ({ folder }) => ({
        ...storedIn(folder),
        vms: [vm('dc-2012', 1), vm('dc-2022', 401)],
      }),
      'backups.previewRestore': () => {
        throw new MinimeError({ kind: 'unsupported', message: 'libvirt refuses it.' });
      },
      'backups.ask': ({ request }) => ({ id: String(asked.push(request)) }),
    }),
  );
  fireEvent.click(await screen.findByText('Restore all…'));
  expect(screen.getByText(/Its backups ended 400 days before/)).toBeTruthy();
  fireEvent.click(await screen.findByLabelText('Basic hardware'));
  fireEvent.click(screen.getByRole('button', { name: 'Restore 1 VM' }));
  await waitFor(() =>
    expect(asked).toMatchObject([{ vm: { name: 'dc-2022' }, to: { basicHardware: true } }]),
  );
});
