// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import type { HostEntry } from '../../../contract/console-api/inventory.ts';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import { recovered } from '../../testing/fixtures/failovers.ts';
import { readinessOf } from '../../testing/fixtures/plans.ts';
import { healthy, troubled } from '../../testing/fixtures/scenarios.ts';
import { moveToNow } from '../../testing/harness/moveToNow.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import type { Handlers } from '../../testing/scriptedBridge.ts';
import { failureOutcome } from './failureOutcome.ts';
import { OverviewScreen } from './OverviewScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const open = async (snapshot: Snapshot, handlers: Handlers = {}) =>
  await act(async () => renderConsole((cluster) => <OverviewScreen cluster={cluster} />, snapshot, handlers));

it('shows the heartbeats on the storage and on cables beside the links', async () => {
  const snapshot = healthy();
  for (const { sections } of snapshot.hosts) delete sections.cluster?.heartbeats;
  const { cluster } = snapshot.hosts[0]?.sections ?? {};
  if (cluster === undefined) throw new Error('no cluster');
  cluster.heartbeats = [
    { host: 'kvm1', via: 'storage', place: '/srv/vms', state: 'beating' },
    { host: 'kvm2', via: 'storage', place: '/srv/vms', state: 'stopped' },
    { host: 'kvm2', via: 'serial', place: '/dev/ttyS1', state: 'beating' },
  ];
  await open(snapshot);
  expect(screen.getByText('Storage /srv/vms: 1 of 2 hosts heard; not heard: kvm2')).toBeTruthy();
  expect(screen.getByText('Serial cable kvm1 – kvm2: 1 of 1 hosts heard')).toBeTruthy();
});

describe('a cluster whose hosts are not confirmed', () => {
  it('shows what they report, and confirms exactly that', async () => {
    const snapshot = healthy();
    for (const { entry } of snapshot.hosts) delete entry.pinned;
    const { bridge } = await open(snapshot, { 'hosts.confirmMembers': () => ({}) });
    expect(screen.getByText('Confirm that kvm1, kvm2 and kvm3 belong to prod-a')).toBeTruthy();
    fireEvent.click(screen.getByRole('button', { name: 'Review hosts…' }));
    const dialog = within(screen.getByRole('dialog'));
    expect(dialog.getByRole('region', { name: 'kvm2' }).textContent).toContain('Not checked');
    await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Confirm 3 hosts' })));
    const identity = { clusterId: CLUSTER_ID, nodeName: 'kvm1', machineId: 'kvm1'.padEnd(32, '0') };
    expect(bridge.calls.at(-1)).toMatchObject({
      name: 'hosts.confirmMembers',
      input: { members: [{ hostId: 'kvm1', identity }, { hostId: 'kvm2' }, { hostId: 'kvm3' }] },
    });
  });

  it('confirms only the hosts that the admin has seen, although one more is not confirmed by then', async () => {
    const snapshot = healthy();
    for (const { entry } of snapshot.hosts) if (entry.id !== 'kvm3') delete entry.pinned;
    const { bridge } = await open(snapshot);
    fireEvent.click(screen.getByRole('button', { name: 'Review hosts…' }));
    const { pinned: _, ...entry } = snapshot.hosts[2]?.entry ?? {};
    await act(async () => bridge.emit('host.entry', entry as HostEntry));
    expect(screen.getByRole('button', { name: 'Confirm 2 hosts' })).toBeTruthy();
  });

  it('names an impostor, and offers no way to confirm it', async () => {
    const snapshot = healthy();
    const [first] = snapshot.hosts;
    if (first === undefined) throw new Error('no host');
    const { pinned: _, ...entry } = first.entry;
    snapshot.hosts.push({ ...first, entry: { ...entry, id: 'x', address: 'test-box' } });
    await open(snapshot);
    expect(screen.getByText(/both claim the host name kvm1 in prod-a/)).toBeTruthy();
    expect(screen.queryByRole('button', { name: 'Review hosts…' })).toBeNull();
  });
});

describe('the sync of a host', () => {
  it('shows how old the last complete sync is, that one is running, and why the last one failed', async () => {
    await open(moveToNow(troubled()));
    const disks = within(screen.getByRole('grid', { name: 'Quorum disks of prod-a' }));
    const row = within(disks.getByRole('row', { name: /^kvm2/ }));
    expect(row.getByText(/^47 min ago$/)).toBeTruthy();
    expect(row.getByText(/^running now,$/)).toBeTruthy();
    expect(row.getByText(/failed/)).toBeTruthy();
    expect(row.getByText('The quorum disk of kvm2 is read-only: web-1 was not saved.')).toBeTruthy();
    const healthyRow = within(disks.getByRole('row', { name: /^kvm1/ }));
    expect(healthyRow.queryByText(/running now|failed/)).toBeNull();
    const wrong = within(screen.getByRole('region', { name: 'What is wrong right now' }));
    expect(wrong.getAllByText(/was not saved\. The same for 1 more/)).toHaveLength(1);
  });

  it('is not shown as running while the connection to the host is lost', async () => {
    const snapshot = troubled();
    const [, second] = snapshot.hosts;
    if (second !== undefined) second.connection = { ...second.connection, state: 'reconnecting' };
    await open(snapshot);
    expect(screen.queryByText(/running now/)).toBeNull();
  });
});

describe('if a host failed now', () => {
  it('says which VMs would stay down, with the reason for every host', async () => {
    const snapshot = recovered();
    // The plans of this fixture start VMs on kvm2.
    for (const { sections } of snapshot.hosts) sections.policy.maintenance = {};
    await open(snapshot);
    const panel = screen.getByRole('region', { name: 'If a host failed now' });
    expect(within(panel).getByText(/2 VMs would restart/)).toBeTruthy();
    expect(within(panel).getByText(/1 of 2 VMs would stay down: erp-db/)).toBeTruthy();
    expect(within(panel).queryByText(/1.2 GiB would stay free/)).toBeNull();
    fireEvent.click(
      within(panel).getByRole('button', { name: 'Show why VMs would stay down if kvm1 failed' }),
    );
    expect(within(panel).getByText('kvm1: only 1.2 GiB would stay free (minimum 2 GiB)')).toBeTruthy();
    expect(screen.getByText('Not every VM could be restarted if kvm1 failed now')).toBeTruthy();
  });

  it('reports a host as unknown if its running VMs are not known', async () => {
    const hosts = readinessOf().hosts.slice(0, 2);
    await open({ ...healthy(), readiness: [{ ...readinessOf(), hosts }] });
    const panel = screen.getByRole('region', { name: 'If a host failed now' });
    expect(within(panel).getByText(/its running VMs are not known/)).toBeTruthy();
  });

  it('says if a search ended undecided, and if a rule leaves the VM down', () => {
    const plan = readinessOf().hosts[0]?.plan;
    if (plan === undefined) throw new Error('no plan');
    const down = plan.vms.filter((vm) => vm.outcome === 'stays-down');
    const undecided = down.map((vm) => ({ ...vm, cause: 'undecided' as const }));
    expect(failureOutcome({ ...plan, vms: undecided })).toMatchObject({
      tone: 'warning',
      text: '1 of 1 VM would stay down: erp-db; the planner found no answer for 1 of them within 12 steps',
    });
    const ruled = down.map((vm) => ({ ...vm, cause: 'rule' as const }));
    expect(failureOutcome({ ...plan, vms: ruled })).toMatchObject({
      tone: 'ok',
      text: 'nothing would be restarted (1 left down by rule)',
    });
    const over = {
      outcome: 'start' as const,
      host: 'kvm2',
      position: 1,
      overCpu: { percentAfter: 104, threshold: 90 },
    };
    const slow = down.map(({ uuid, name, home, tier }) => ({ uuid, name, home, tier, refused: [], ...over }));
    expect(failureOutcome({ ...plan, vms: slow })).toMatchObject({
      tone: 'warning',
      text: '1 VM would restart; 1 of them over the CPU threshold: kvm2 would use about 100 %, the threshold is 90 %',
    });
    expect(failureOutcome({ ...plan, vms: [] })).toMatchObject({ tone: 'off', text: 'no running VMs' });
  });
});
