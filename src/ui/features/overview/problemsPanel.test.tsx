// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { backedUp } from '../../testing/fixtures/backups.ts';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import { failoverSection, silentHost, vmsDown } from '../../testing/fixtures/failovers.ts';
import { healthy, storageFull, troubled, withRisks } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import type { Handlers } from '../../testing/scriptedBridge.ts';
import { OverviewScreen } from './OverviewScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const open = async (snapshot: Snapshot, handlers: Handlers = {}) =>
  await act(async () => renderConsole((cluster) => <OverviewScreen cluster={cluster} />, snapshot, handlers));

it('keeps what was entered for a problem while the link to the hosts drops', async () => {
  const { bridge } = await open(troubled());
  const [acknowledge] = screen.getAllByRole('button', { name: /^Acknowledge: .*read-only/ });
  if (acknowledge === undefined) throw new Error('no disk is read-only');
  fireEvent.click(acknowledge);
  const note = () => within(screen.getByRole('dialog')).getByRole<HTMLInputElement>('textbox');
  fireEvent.change(note(), { target: { value: 'ticket 7' } });
  await act(async () => bridge.setLink(false));
  expect(note().value).toBe('ticket 7');
});

it('accepts a risk only for the VMs that are ticked', async () => {
  const asked: unknown[] = [];
  await open(withRisks(), {
    'problems.acknowledge': ({ problems }) => {
      asked.push(...problems);
      return {};
    },
  });
  fireEvent.click(screen.getByRole('button', { name: /^Acknowledge or accept: desk, sandbox/ }));
  const dialog = within(screen.getByRole('dialog'));
  fireEvent.click(dialog.getByRole('radio', { name: 'For good: accept this risk' }));
  fireEvent.click(dialog.getByRole('checkbox', { name: 'desk' }));
  await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Accept' })));
  expect(asked).toMatchObject([{ problem: 'backup-vms-foreign||accepted', accepted: ['kvm1 ops sandbox'] }]);
});

it('keeps what was entered for a problem that worse ones push out of sight', async () => {
  const snapshot = healthy();
  const mild = { id: 'mild', severity: 'warning' as const, title: 'Something is odd.' };
  const [first] = snapshot.hosts;
  if (first !== undefined) first.sections.failover = failoverSection({ problems: [mild] });
  const { bridge } = await open(snapshot);
  fireEvent.click(screen.getByRole('button', { name: /^Acknowledge: Something is odd/ }));
  const note = () => within(screen.getByRole('dialog')).getByRole<HTMLInputElement>('textbox');
  fireEvent.change(note(), { target: { value: 'ticket 7' } });
  const worse = Array.from({ length: 8 }, (_, index) => ({
    ...{ id: 'worse', severity: 'error' as const, subject: `${index}`, title: `Problem ${index}.` },
  }));
  const data = failoverSection({ problems: [mild, ...worse] });
  await act(async () =>
    bridge.emit('host.section', { hostId: 'kvm1', section: 'failover', at: Date.now(), data }),
  );
  expect(note().value).toBe('ticket 7');
});

describe('VMs that are paused because their storage is full', () => {
  it('can be resumed on all their hosts at once, and shows the errors that hosts report', async () => {
    const { bridge } = await open(storageFull(), {
      'vm.resume': ({ node }) => {
        if (node === 'kvm2')
          throw new MinimeError({ kind: 'conflict', message: '4 of 4 VMs could not be resumed.' });
        return {};
      },
    });
    expect(screen.getByText(/^8 VMs are paused: their storage is full/)).toBeTruthy();
    await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Resume 8 VMs' })));
    const asked = bridge.calls.filter(({ name }) => name === 'vm.resume');
    expect(asked.map(({ input }) => input)).toMatchObject(['kvm1', 'kvm2', 'kvm3'].map((node) => ({ node })));
    expect(screen.getByText(/4 of 4 VMs could not be resumed/)).toBeTruthy();
  });

  it('shows shared storage only once', async () => {
    await open(storageFull());
    const storage = within(screen.getByRole('grid', { name: 'VM storage of prod-a' }));
    expect(storage.getByRole('row', { name: /^\/srv\/vms kvm1, kvm2, kvm3/ })).toBeTruthy();
  });
});

describe('VMs that should run and are down', () => {
  it('can be started now, or left off one by one', async () => {
    const { bridge } = await open(vmsDown(), { 'vm.decide': () => ({}) });
    await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Start 2 VMs now' })));
    expect(screen.getByText(/^Minime is trying again/)).toBeTruthy();
    const [leaveOff] = screen.getAllByRole('button', { name: 'Leave off…' });
    if (leaveOff !== undefined) fireEvent.click(leaveOff);
    const dialog = within(screen.getByRole('dialog'));
    const confirm = dialog.getByRole('button', { name: 'Leave off' });
    expect(confirm.hasAttribute('disabled')).toBe(true);
    fireEvent.click(dialog.getByRole('checkbox', { name: 'files' }));
    await act(async () => fireEvent.click(confirm));
    expect(screen.queryByRole('dialog')).toBeNull();
    const asked = bridge.calls.filter(({ name }) => name === 'vm.decide').map(({ input }) => input);
    const [, files] = vmsDown().hosts[0]?.sections.failover?.problems[0]?.down ?? [];
    expect(asked).toMatchObject([{ what: 'try-again' }, { uuids: [files?.uuid], what: 'leave-off' }]);
  });
});

it('offers to fence a host that does not answer and may be running a VM that is down', async () => {
  const { bridge } = await open(silentHost(), { 'deploy.fenceTest': () => ({ operationId: 'o1' }) });
  fireEvent.click(screen.getByRole('button', { name: 'Fence kvm2…' }));
  const dialog = within(screen.getByRole('dialog'));
  fireEvent.change(dialog.getByLabelText(/^To confirm/), { target: { value: 'kvm2' } });
  await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Fence kvm2' })));
  expect(bridge.calls).toContainEqual({
    name: 'deploy.fenceTest',
    input: { clusterId: CLUSTER_ID, target: 'kvm2', confirm: 'kvm2' },
  });
});

describe('the dialog that leaves VMs off', () => {
  it('still names the VM that it was opened for when another one goes down', async () => {
    const snapshot = vmsDown();
    const data = snapshot.hosts[0]?.sections.failover;
    const [problem] = data?.problems ?? [];
    const [first, second] = problem?.down ?? [];
    if (data === undefined || problem === undefined || first === undefined || second === undefined)
      throw new Error('no VMs');
    const withDown = (down: Finding['down']) => ({ ...data, problems: [{ ...problem, down }] });
    for (const { sections } of snapshot.hosts) if (sections.failover) sections.failover = withDown([first]);
    const { bridge } = await open(snapshot, { 'vm.decide': () => ({}) });
    fireEvent.click(screen.getByRole('button', { name: 'Leave off…' }));
    await act(async () =>
      bridge.emit('host.section', {
        ...{ hostId: 'kvm1', section: 'failover', at: Date.now() },
        data: withDown([second]),
      }),
    );
    const dialog = within(screen.getByRole('dialog'));
    expect(dialog.getByText(new RegExp(`Leave ${first.name}`))).toBeTruthy();
    await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Leave off' })));
    expect(bridge.calls.at(-1)?.input).toMatchObject({ uuids: [first.uuid] });
  });
});

describe('VMs that are down and have backups', () => {
  it('are only offered for restoring if their disk is lost, not if they merely lack room', async () => {
    const snapshot = vmsDown();
    for (const [index, { sections }] of backedUp().hosts.entries())
      Object.assign(snapshot.hosts[index]?.sections ?? {}, { backups: sections.backups });
    const [, files] = snapshot.hosts[0]?.sections.failover?.problems[0]?.down ?? [];
    await open(snapshot);
    expect(screen.queryByRole('link', { name: /^Restore .* from its backup$/ })).toBeNull();
    cleanup();
    if (files !== undefined) files.isLost = true;
    await open(snapshot);
    expect(screen.getByRole('link', { name: /^Restore .* from its backup$/ }).textContent).toContain('files');
    cleanup();
    for (const row of snapshot.hosts.flatMap(({ sections }) => sections.backups.vms)) row.from = 'Emptied';
    await open(snapshot);
    expect(screen.getByRole('link', { name: /^Restore files/ })).toBeTruthy();
  });
});

describe('problems that hosts find in the policy and in failovers', () => {
  it('are shown once, no matter how many hosts report them', async () => {
    const snapshot = healthy();
    const problem = {
      id: 'fencing-never-tested',
      severity: 'warning' as const,
      title: 'Fencing was never tested.',
    };
    const waits = {
      id: 'failover-peer-silent',
      severity: 'warning' as const,
      host: 'kvm2',
      title: 'kvm2 was not asked.',
    };
    for (const { sections } of snapshot.hosts) {
      sections.policy = { policy: null, maintenance: {}, problems: [problem] };
      sections.failover = failoverSection({ problems: [waits] });
    }
    await open(snapshot);
    expect(screen.getAllByText('Fencing was never tested')).toHaveLength(1);
    expect(screen.getAllByText('kvm2 was not asked')).toHaveLength(1);
  });
});
