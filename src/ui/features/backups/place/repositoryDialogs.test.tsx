// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import type { ReactNode } from 'react';
import { afterEach, expect, it, vi } from 'vitest';
import { type ClusterBackups, selectBackups } from '../../../../health/site/backups.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { backedUp } from '../../../testing/fixtures/backups.ts';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import type { ScriptedBridge } from '../../../testing/scriptedBridge.ts';
import { BackupsScreen } from '../BackupsScreen.tsx';
import { RepositoriesPanel } from '../RepositoriesPanel.tsx';
import { RepositoryDialog } from '../RepositoryDialog.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

function WithBackups({ show }: { show: (backups: ClusterBackups) => ReactNode }) {
  const [backups] = Object.values(useConsole(selectBackups));
  return backups === undefined ? null : show(backups);
}

/** Another admin saves these settings. */
const settle = (bridge: ScriptedBridge, { settings, revision }: { settings: object; revision: number }) =>
  act(async () => {
    for (const { entry, sections } of backedUp().hosts) {
      const data = { ...sections.backups, settings, revision };
      bridge.emit('host.section', { hostId: entry.id, section: 'backups', at: Date.now(), data });
    }
  });

async function openSetUp() {
  const snapshot = backedUp();
  for (const { sections } of snapshot.hosts)
    if (sections.backups !== undefined) sections.backups.settings = { repositories: [], jobs: [] };
  const room = { size: 2 ** 42, free: 2 ** 41, clones: true, onSystemDisk: false };
  const place = { ...room, holds: 'repository' as const, id: 'c0ffee01', rate: 2 ** 30 };
  const { bridge } = await act(() =>
    renderConsole((cluster) => <BackupsScreen cluster={cluster} />, snapshot, {
      'backups.look': () => ({ hosts: ['kvm1', 'kvm2', 'kvm3'].map((host) => ({ host, place })) }),
      'backups.set': () => ({ revision: 0 }),
    }),
  );
  fireEvent.click(screen.getByRole('button', { name: 'Set up backups' }));
  const dialog = within(screen.getByRole('dialog'));
  const submit = () =>
    act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Set up backups' })));
  return { bridge, dialog, submit };
}

it('asks only for the place of the first backups, and says what it will do', async () => {
  const { bridge, dialog, submit } = await openSetUp();
  const type = (label: string | RegExp, value: string) =>
    fireEvent.change(dialog.getByLabelText(label), { target: { value } });
  const fold = dialog.getByRole('button', { name: /^Change the VMs/ });
  const isOpen = () => fold.getAttribute('aria-expanded') === 'true';
  const saved = () => bridge.calls.find(({ name }) => name === 'backups.set')?.input;
  expect(dialog.getAllByRole('textbox')).toEqual([dialog.getByLabelText(/^Folder/)]);
  dialog.getByText(
    'Minime backs up all VMs every day at 02:00. It keeps the last 3 restore points, plus 7 daily, 4 weekly and 6 monthly.',
  );
  type(/^Folder/, '/mnt/mine');
  fireEvent.click(fold);
  type('Keep, Days', '1095');
  fireEvent.click(fold);
  await submit();
  expect([isOpen(), saved()]).toEqual([true, undefined]);
  type('Keep, Days', '14');
  type(/^At/, '25:00');
  fireEvent.click(fold);
  expect(isOpen()).toBe(false);
  await submit();
  expect([isOpen(), saved()]).toEqual([true, undefined]);
  type(/^At/, '3:30');
  dialog.getByText(/every day at 03:30.*14 daily/);
  await submit();
  expect(saved()).toMatchObject({
    settings: { jobs: [{ schedule: { times: ['03:30'] }, retention: { days: 14 } }] },
  });
});

it('keeps what was entered to set up backups if another admin does the same meanwhile', async () => {
  const { bridge, dialog, submit } = await openSetUp();
  const folder = () => dialog.getByRole<HTMLInputElement>('textbox', { name: /^Folder/ });
  fireEvent.change(folder(), { target: { value: '/mnt/mine' } });
  const [job] = backedUp().hosts[0]?.sections.backups?.settings.jobs ?? [];
  const repositories = [{ name: 'Backups', folder: '/srv/backup' }];
  await settle(bridge, { settings: { repositories, jobs: [job] }, revision: 4 });
  expect(folder().value).toBe('/mnt/mine');
  await submit();
  expect(dialog.getByText('There is already a repository with this name.')).toBeTruthy();
  fireEvent.change(dialog.getByRole('textbox', { name: /^Name/ }), { target: { value: 'Mine' } });
  await submit();
  expect(bridge.calls.find(({ name }) => name === 'backups.set')?.input).toMatchObject({
    revision: 4,
    settings: {
      repositories: [{ name: 'Backups' }, { name: 'Mine' }],
      jobs: [{ name: 'All VMs' }, { name: 'Mine', repository: 'Mine' }],
    },
  });
});

it('trusts the restore points of a lost site only once the admin has ticked that, for that very folder', async () => {
  const vms = { rows: [], byUuid: new Map(), nameOf: (uuid: string) => uuid };
  const cluster = { id: CLUSTER_ID, viewFrom: { embedded: false }, view: { members: [] } };
  const dialog = (backups: ClusterBackups) => (
    <RepositoryDialog backups={backups} vms={vms} cluster={cluster} isRecovery close={() => undefined} />
  );
  const place = { ...slowPlace, rate: 2 ** 30, foreignVms: 2 };
  const { bridge } = await act(() =>
    renderConsole(<WithBackups show={dialog} />, backedUp(), {
      'backups.look': () => ({ hosts: [{ host: 'kvm1', place }] }),
      'backups.trust': () => ({ trusted: 5, after: null }),
      'backups.set': () => ({ revision: 0 }),
    }),
  );
  const type = (name: RegExp, value: string) =>
    fireEvent.change(screen.getByRole('textbox', { name }), { target: { value } });
  const submit = () =>
    act(async () => fireEvent.click(screen.getByRole('button', { name: /^Restore from/ })));
  const changes = () => bridge.calls.filter(({ name }) => /^backups\.(trust|set)$/.test(name));
  type(/Name/, 'Old');
  type(/Folder/, '/mnt/one');
  await submit();
  fireEvent.click(screen.getByLabelText('Trust them'));
  type(/Folder/, '/mnt/other');
  await submit();
  await submit();
  screen.getByText(/restores no VM from restore points that you do not trust/);
  expect(changes()).toEqual([]);
  fireEvent.click(screen.getByLabelText('Trust them'));
  await submit();
  expect(changes()).toMatchObject([
    { name: 'backups.trust', input: { folder: '/mnt/other' } },
    { name: 'backups.set' },
  ]);
});

const slowPlace = {
  ...{ holds: 'repository' as const, id: 'c0ffee01', onSystemDisk: false },
  ...{ size: 2 ** 42, free: 2 ** 41, clones: true, rate: 2 ** 20 },
};

/** Adds a repository on storage that takes 1 MiB per second from each of two hosts. */
async function addSlowRepository(isEmbedded: boolean) {
  const vms = { rows: [], byUuid: new Map(), nameOf: (uuid: string) => uuid };
  const dialog = (backups: ClusterBackups) => (
    <RepositoryDialog
      backups={backups}
      vms={vms}
      cluster={{ id: CLUSTER_ID, viewFrom: { embedded: isEmbedded }, view: { members: [] } }}
      close={() => undefined}
    />
  );
  const { bridge } = await act(() =>
    renderConsole(<WithBackups show={dialog} />, backedUp(), {
      'backups.look': () => ({ hosts: ['kvm1', 'kvm2'].map((host) => ({ host, place: slowPlace })) }),
      'backups.set': () => ({ revision: 0 }),
    }),
  );
  fireEvent.change(screen.getByRole('textbox', { name: /Folder/ }), { target: { value: '/shared/slow' } });
  fireEvent.change(screen.getByRole('textbox', { name: /Name/ }), { target: { value: 'Slow' } });
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Add repository' })));
  return { isAdded: () => bridge.calls.some(({ name }) => name === 'backups.set') };
}

it('warns of storage that is slow, and lets the admin use it anyway', async () => {
  const { isAdded } = await addSlowRepository(false);
  expect(screen.getByText(/could write only 2 MiB per second/)).toBeTruthy();
  expect(isAdded()).toBe(false);
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Use it anyway' })));
  expect(isAdded()).toBe(true);
});

it('does not warn of the storage of embedded hosts', async () => {
  const { isAdded } = await addSlowRepository(true);
  expect(isAdded()).toBe(true);
});

/** Opens the limits of the first repository. */
async function openLimits(): Promise<ScriptedBridge> {
  const panel = (backups: ClusterBackups) => (
    <RepositoriesPanel clusterId={CLUSTER_ID} backups={backups} add={() => undefined} />
  );
  const { bridge } = await act(() =>
    renderConsole(<WithBackups show={panel} />, backedUp(), { 'backups.set': () => ({ revision: 0 }) }),
  );
  const [open] = screen.getAllByRole('button', { name: /^Limits of/ });
  if (open === undefined) throw new Error('there is no such button');
  fireEvent.click(open);
  return bridge;
}

it('limits how many backups all hosts write to a repository at a time', async () => {
  const bridge = await openLimits();
  const dialog = within(screen.getByRole('dialog'));
  const field = dialog.getByRole<HTMLInputElement>('spinbutton', { name: /^Backups at a time/ });
  expect(field.value).toBe('4');
  fireEvent.change(field, { target: { value: '2' } });
  await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Save' })));
  const { input } = bridge.calls.find(({ name }) => name === 'backups.set') ?? {};
  expect(input).toMatchObject({ settings: { repositories: [{ atOnce: 2, limit: 0 }, { name: 'Offsite' }] } });
});

it('does not overwrite the limits that another admin has set since the dialog was opened', async () => {
  const bridge = await openLimits();
  const settings = backedUp().hosts[0]?.sections.backups?.settings ?? {};
  await settle(bridge, { settings, revision: 4 });
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Save' })));
  // The host refuses a change of settings that are no longer the latest.
  expect(bridge.calls.find(({ name }) => name === 'backups.set')?.input).toMatchObject({ revision: 3 });
});
