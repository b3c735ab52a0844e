// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import type { BackupRequest } from '../../../contract/backups/backupRequest.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { GiB } from '../../../util/units.ts';
import { afterLoss, backedUp, restorePoints, storedIn } from '../../testing/fixtures/backups.ts';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { BackupsScreen } from './BackupsScreen.tsx';
import { RestoreDialog } from './points/RestoreDialog.tsx';

afterEach(cleanup);

const content = (cluster) => <BackupsScreen cluster={cluster} />;

it('leaves a retired VM unticked, and offers basic hardware for one that the host refuses', async () => {
  const asked: BackupRequest[] = [];
  const vm = (name: string, day: number) => ({
    ...{ name, uuid: `4a7d1e90-52c3-4f6b-9e28-0c1b3d5f${name.slice(3)}`, points: 1 },
    last: { name: '2026-01-01T00-00-00Z', at: day * 86_400_000, consistency: 'clean' as const, stored: 1 },
  });
  await act(() =>
    renderConsole(content, backedUp(), {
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

/** Three lost VMs of 7 GiB, and hosts with this many free. Resolves with a function that submits the dialog. */
async function ontoCluster(
  free: number[],
  change = (_snapshot: ReturnType<typeof backedUp>): void => undefined,
) {
  const snapshot = backedUp();
  for (const [at, { sections }] of snapshot.hosts.entries()) {
    Object.assign(sections.load, { memoryFree: free[at] * GiB });
    Object.assign(sections.system, { sharedFolders: ['/mnt/san'] });
    Object.assign(sections.vms, { vms: [] });
  }
  change(snapshot);
  const last = { ...restorePoints(1).points[0], needs: { memory: 7 * GiB, vcpus: 1 } };
  const vms = ['a', 'b', 'c'].map((name) => ({
    name,
    uuid: `4a7d1e90-52c3-4f6b-9e28-0c1b3d5f202${name}`,
    points: 1,
    last,
  }));
  const asked: string[] = [];
  await act(() =>
    renderConsole(content, snapshot, {
      'backups.stored': ({ folder }) => ({ ...storedIn(folder), vms }),
      'backups.points': () => ({ points: [last], damaged: [] }),
      'backups.previewRestore': () => ({ notes: [] }),
      'backups.ask': ({ node }) => ({ id: String(asked.push(node)) }),
    }),
  );
  fireEvent.click(await screen.findByText('Restore all…'));
  await screen.findByText(/^Checked/);
  return async (): Promise<string[]> => {
    fireEvent.click(screen.getByText('Restore 3 VMs').closest('button'));
    await waitFor(() => expect(asked).toHaveLength(3));
    return asked;
  };
}

it.each([
  [
    [15, 15, 15],
    ['kvm1', 'kvm2', 'kvm3'],
  ],
  [
    [15, 64, 15],
    ['kvm2', 'kvm2', 'kvm2'],
  ],
])('restores onto hosts with %j GiB free where there is room', async (free, hosts) => {
  const submit = await ontoCluster(free);
  expect(await submit()).toEqual(hosts);
});

it('passes over hosts in maintenance or without the repository, and names the VMs without room', async () => {
  const submit = await ontoCluster([64, 64, 15], ({ hosts }) => {
    for (const { sections } of hosts) Object.assign(sections.policy, { maintenance: { kvm1: { since: 0 } } });
    const { backups } = hosts[1].sections;
    const error = { kind: 'not-found', message: 'It is not mounted.' };
    Object.assign(backups, {
      repositories: backups?.repositories.map(({ name, folder }) => ({ name, folder, error })),
    });
  });
  await screen.findByText(/too little free memory to start c\./);
  expect(await submit()).toEqual(['kvm3', 'kvm3', 'kvm3']);
});

it('proposes shared storage in a cluster, and takes the host and folder that the admin chooses', async () => {
  const submit = await ontoCluster([15, 15, 15]);
  expect(screen.queryByText(/cannot fail over/)).toBeNull();
  fireEvent.change(screen.getByDisplayValue('/mnt/san'), { target: { value: '/mnt/sandbox' } });
  expect(screen.getByText(/cannot fail over/)).toBeTruthy();
  fireEvent.change(screen.getByLabelText('Host'), { target: { value: 'kvm2' } });
  expect(await submit()).toEqual(['kvm2', 'kvm2', 'kvm2']);
});

it('restores last what was off, and says beside its button that settings come along', async () => {
  await act(() =>
    renderConsole(content, afterLoss(), { 'backups.stored': ({ folder }) => storedIn(folder) }),
  );
  fireEvent.click(await screen.findByText('Restore all…'));
  const names = screen.getAllByText(/, as of /).map(({ textContent }) => textContent?.split(',')[0]);
  expect(names).toEqual(['crm', 'ledger', 'shop', 'archive', 'old-crm']);
  expect(screen.getByText(/also restores the settings/)).toBeTruthy();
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

it.each(['old', CLUSTER_ID])('offers the jobs of the site %s although its VMs are back', async (id) => {
  const snapshot = backedUp();
  const backups = snapshot.hosts[0]?.sections.backups?.settings;
  for (const { sections } of snapshot.hosts)
    Object.assign(sections.backups, { settings: { ...backups, jobs: [] }, vms: [] });
  const saved: unknown[] = [];
  await act(() =>
    renderConsole(content, snapshot, {
      'backups.stored': ({ folder }) => {
        const found = storedIn(folder);
        const vms = found.vms.slice(0, 1).map((vm) => ({ ...vm, origin: { site: id, host: 'h' } }));
        const writtenTo = { id: found.id, folder };
        return {
          ...found,
          vms,
          sites: [{ id, name: 'old', at: 0, hosts: ['h'], vms: [], writtenTo, backups }],
        };
      },
      'backups.set': ({ settings }) => ({ revision: saved.push(...settings.jobs.map(({ name }) => name)) }),
    }),
  );
  fireEvent.click(await screen.findByText('Restore settings…'));
  fireEvent.click(screen.getByRole('button', { name: 'Restore settings' }));
  await waitFor(() => expect(saved).toEqual(backups?.jobs.map(({ name }) => name)));
});

it('leaves out a VM whose replica could start', async () => {
  const snapshot = afterLoss();
  const { uuid, name } = storedIn(
    snapshot.hosts[0].sections.backups.settings.repositories[0].folder,
  ).vms.find((each) => each.name === 'ledger');
  const held = [{ uuid, name, from: 'gone', lossS: 9 }];
  snapshot.hosts[0].sections.replicas = { host: 'kvm1', settings: { vms: {} }, sent: [], held, old: [] };
  await act(() => renderConsole(content, snapshot, { 'backups.stored': ({ folder }) => storedIn(folder) }));
  fireEvent.click(await screen.findByText('Restore all…'));
  const names = screen.getAllByText(/, as of /).map(({ textContent }) => textContent?.split(',')[0]);
  expect(names).toEqual(['crm', 'shop', 'archive', 'old-crm']);
  await screen.findByText(/^Left out, .*: ledger/);
});
