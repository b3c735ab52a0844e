// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { selectBackups } from '../../../../health/site/backups.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { backedUp } from '../../../testing/fixtures/backups.ts';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { JobsPanel } from './JobsPanel.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

function Shown() {
  const [backups] = Object.values(useConsole(selectBackups));
  const vms = { rows: [], byUuid: new Map(), nameOf: (uuid: string) => uuid };
  return backups === undefined ? null : <JobsPanel clusterId={CLUSTER_ID} backups={backups} vms={vms} />;
}

it('does not overwrite what another admin changed while the dialog was open', async () => {
  const snapshot = backedUp();
  const { bridge } = await act(() =>
    renderConsole(<Shown />, snapshot, { 'backups.set': () => ({ revision: 0 }) }),
  );
  fireEvent.click(screen.getByRole('button', { name: 'Edit Databases' }));
  const before = snapshot.hosts[0]?.sections.backups;
  if (before === undefined) throw new Error('no backups');
  await act(async () => {
    for (const { entry } of snapshot.hosts) {
      const data = { ...before, revision: before.revision + 1 };
      bridge.emit('host.section', { hostId: entry.id, section: 'backups', at: Date.now(), data });
    }
  });
  const save = within(screen.getByRole('dialog')).getByRole('button', { name: 'Save' });
  await act(async () => fireEvent.click(save));
  expect(bridge.calls.at(-1)).toMatchObject({ name: 'backups.set', input: { revision: before.revision } });
});

it('sets how many VMs each host backs up at a time', async () => {
  const { bridge } = await act(() =>
    renderConsole(<Shown />, backedUp(), { 'backups.set': () => ({ revision: 0 }) }),
  );
  fireEvent.click(screen.getByRole('button', { name: '2 to 4 VMs at a time on each host' }));
  const dialog = within(screen.getByRole('dialog'));
  fireEvent.click(dialog.getByRole('checkbox'));
  fireEvent.change(dialog.getByRole('spinbutton'), { target: { value: '1' } });
  await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Save' })));
  expect(bridge.calls.at(-1)).toMatchObject({ name: 'backups.set', input: { settings: { perHost: 1 } } });
});

it('says so if a retention keeps only one restore point', async () => {
  await act(() => renderConsole(<Shown />, backedUp()));
  fireEvent.click(screen.getByRole('button', { name: 'Edit Databases' }));
  const dialog = within(screen.getByRole('dialog'));
  expect(dialog.queryByText(/keeps only the latest/)).toBeNull();
  for (const field of dialog.getAllByLabelText(/^Keep, /))
    fireEvent.change(field, { target: { value: '0' } });
  expect(dialog.getByRole('status').textContent).toContain('keeps only the latest');
});
