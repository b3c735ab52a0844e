// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import type { BackupRequest } from '../../../contract/backups/backupRequest.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { backedUp, restorePoints, storedIn } from '../../testing/fixtures/backups.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { BackupsScreen } from './BackupsScreen.tsx';
import { RestoreDialog } from './points/RestoreDialog.tsx';

afterEach(cleanup);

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

it('offers a single VM the network that its host lacks', async () => {
  const asked: BackupRequest[] = [];
  const vm = { uuid: '4a7d1e90-52c3-4f6b-9e28-0c1b3d5f2022', name: 'dc' };
  const [point] = restorePoints(1).points;
  if (point === undefined) throw new Error('The fixture has no restore point.');
  const where = {
    clusterId: 'c',
    repository: 'Backups',
    place: '/srv/backup',
    keeper: 'kvm1',
    hosts: ['kvm1'],
  };
  await act(() =>
    renderConsole(
      <RestoreDialog
        {...where}
        vm={vm}
        point={point}
        isEmbedded={false}
        isGone={false}
        close={() => undefined}
      />,
      backedUp(),
      {
        'backups.previewRestore': () => ({
          notes: [],
          lacking: [{ kind: 'network', name: 'office', summary: 'nat', isProposed: true }],
        }),
        'backups.ask': ({ request }) => ({ id: String(asked.push(request)) }),
      },
    ),
  );
  await screen.findByText(/The host gets the network office/);
  fireEvent.click(screen.getByRole('button', { name: 'Create the VM' }));
  await waitFor(() =>
    expect(asked).toMatchObject([{ to: { recreate: [{ kind: 'network', name: 'office' }] } }]),
  );
});

it('offers the jobs of the lost site although its VMs are back already', async () => {
  const snapshot = backedUp();
  const backups = snapshot.hosts[0]?.sections.backups?.settings;
  for (const { sections } of snapshot.hosts)
    Object.assign(sections.backups, { settings: { ...backups, jobs: [] }, vms: [] });
  const saved: unknown[] = [];
  await act(() =>
    renderConsole(<Shown />, snapshot, {
      'backups.stored': ({ folder }) => {
        const found = storedIn(folder);
        const vms = found.vms.slice(0, 1).map((vm) => ({ ...vm, origin: { site: 'old', host: 'h' } }));
        const writtenTo = { id: found.id, folder };
        return {
          ...found,
          vms,
          sites: [{ id: 'old', name: 'old', at: 0, hosts: ['h'], vms: [], writtenTo, backups }],
        };
      },
      'backups.set': ({ settings }) => ({ revision: saved.push(...settings.jobs.map(({ name }) => name)) }),
    }),
  );
  fireEvent.click(await screen.findByText('Restore settings…'));
  fireEvent.click(screen.getByRole('button', { name: 'Restore settings' }));
  await waitFor(() => expect(saved).toEqual(backups?.jobs.map(({ name }) => name)));
});
