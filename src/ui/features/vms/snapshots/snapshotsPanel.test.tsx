// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { selectVmRows } from '../../../../health/site/vms.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { failedOver } from '../../../testing/fixtures/failovers.ts';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { SnapshotsPanel } from './SnapshotsPanel.tsx';

afterEach(cleanup);

function OfStranded() {
  const row = useConsole(selectVmRows).find(({ left }) => left !== null);
  if (row === undefined) throw new Error('no VM is down with its host');
  return <SnapshotsPanel clusterId={CLUSTER_ID} row={row} />;
}

it('asks no host for the snapshots of a VM that is down together with its own', async () => {
  const snapshot = failedOver();
  // This console has never reached that host, so it knows the VM only from another one.
  for (const { entry, sections } of snapshot.hosts) if (entry.id === 'kvm3') delete sections.vms;
  const { bridge } = await act(() => renderConsole(<OfStranded />, snapshot));
  expect(bridge.calls.map(({ name }) => name)).toEqual(['snapshot']);
});

function OfMail() {
  const row = useConsole(selectVmRows).find(({ name }) => name === 'mail');
  return row === undefined ? null : <SnapshotsPanel clusterId={CLUSTER_ID} row={row} />;
}

it('says what a snapshot means for backups before it is taken', async () => {
  const answers = { 'vm.snapshots': () => ({ snapshots: [] }) };
  await act(async () => renderConsole(<OfMail />, healthy(), answers));
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Take snapshot' })));
  expect(screen.getByRole('dialog').textContent).toMatch(/Backups continue.*not a backup/);
});

it('keeps what was entered for a snapshot while the link to the hosts drops', async () => {
  const answers = { 'vm.snapshots': () => ({ snapshots: [] }) };
  const { bridge } = await act(async () => renderConsole(<OfMail />, healthy(), answers));
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Take snapshot' })));
  const name = () => screen.getByRole<HTMLInputElement>('textbox', { name: /^Name/ });
  fireEvent.change(name(), { target: { value: 'before-update' } });
  await act(async () => bridge.setLink(false));
  expect(name().value).toBe('before-update');
});

it('shows what the tracking of changes has left in the VM', async () => {
  const answers = { 'vm.snapshots': () => ({ snapshots: [], trackedIn: ['memory' as const] }) };
  await act(async () => renderConsole(<OfMail />, healthy(), answers));
  expect(screen.getByText(/marks it as tainted/)).toBeTruthy();
  expect(screen.queryByText(/before you revert/)).toBeNull();
});
