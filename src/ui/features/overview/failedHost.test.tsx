// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import { RECORD_ID } from '../../testing/fixtures/failoverRecords.ts';
import {
  acknowledged,
  cutOff,
  failedOver,
  failoverSection,
  recovered,
  takingOver,
  unfenced,
  waitingForLocks,
} from '../../testing/fixtures/failovers.ts';
import { T0 } from '../../testing/fixtures/hosts.ts';
import { hostDown } from '../../testing/fixtures/scenarios.ts';
import { moveToNow } from '../../testing/harness/moveToNow.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import type { Handlers } from '../../testing/scriptedBridge.ts';
import { OverviewScreen } from './OverviewScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const open = async (snapshot: Snapshot, handlers: Handlers = {}) =>
  await act(async () => renderConsole((cluster) => <OverviewScreen cluster={cluster} />, snapshot, handlers));

it('counts down a lock that VMs wait for', async () => {
  await open(moveToNow(waitingForLocks()));
  expect(
    screen.getAllByText(/^Waiting for the storage to release kvm3's lock, about \d+ s more\.$/),
  ).not.toEqual([]);
});

it('does not offer to confirm that a host is off while it is heard', async () => {
  await open(cutOff());
  expect(screen.getByRole('heading', { name: /kvm3 is cut off from the network, but alive/ })).toBeTruthy();
  expect(screen.queryByRole('button', { name: /^Confirm that kvm3 is off/ })).toBeNull();
});

describe('the dialogs of a failed host', () => {
  it('keep what was entered while the link to the hosts drops, although the card is not shown', async () => {
    const { bridge } = await open(unfenced());
    fireEvent.click(screen.getByRole('button', { name: /^Confirm that kvm3 is off/ }));
    const name = () => within(screen.getByRole('dialog')).getByLabelText<HTMLInputElement>(/^To confirm/);
    fireEvent.change(name(), { target: { value: 'kvm3' } });
    await act(async () => bridge.setLink(false));
    expect(name().value).toBe('kvm3');
    expect(screen.queryByRole('button', { name: /^Confirm that kvm3 is off/, hidden: false })).toBeNull();
  });
});

describe('while VMs wait for fencing', () => {
  it('says so above everything else, and lets the admin confirm that the host is off only after typing its name', async () => {
    const { bridge } = await open(unfenced(), { 'failover.confirmFenced': () => ({}) });
    expect(screen.getByText(/could not be fenced. Its VMs restart only after you confirm/)).toBeTruthy();
    fireEvent.click(screen.getByRole('button', { name: /^Confirm that kvm3 is off/ }));
    const dialog = screen.getByRole('dialog');
    const confirm = within(dialog).getByRole<HTMLButtonElement>('button', { name: /^kvm3 is off/ });
    const name = within(dialog).getByLabelText(/^To confirm/);
    fireEvent.change(name, { target: { value: 'kvm2' } });
    expect(confirm.disabled).toBe(true);
    fireEvent.change(name, { target: { value: 'kvm3' } });
    await act(async () => fireEvent.click(confirm));
    expect(bridge.calls.at(-1)).toEqual({
      name: 'failover.confirmFenced',
      input: { clusterId: CLUSTER_ID, target: 'kvm3', confirm: 'kvm3' },
    });
    expect(screen.queryByRole('dialog')).toBeNull();
  });

  it('offers the same if one of two hosts does not come back after a power cut, and explains what it means', async () => {
    const snapshot = unfenced();
    for (const { sections } of snapshot.hosts) if (sections.cluster) sections.cluster.waitsFor = 'kvm3';
    await open(snapshot);
    expect(screen.getByText('No VM starts until kvm3 is back')).toBeTruthy();
    fireEvent.click(screen.getByRole('button', { name: /^Confirm that kvm3 is off/ }));
    const dialog = within(screen.getByRole('dialog'));
    expect(dialog.getByText(/The other host stops waiting for kvm3/)).toBeTruthy();
    expect(dialog.getByRole('button', { name: 'kvm3 is off: start all VMs' })).toBeTruthy();
  });

  it('keeps the dialog open and shows the reason if the cluster refuses', async () => {
    await open(unfenced(), {
      'failover.confirmFenced': () => {
        throw new MinimeError({
          kind: 'conflict',
          message: 'kvm3 is up, so it was not confirmed as off.',
        });
      },
    });
    fireEvent.click(screen.getByRole('button', { name: /^Confirm that kvm3 is off/ }));
    const dialog = screen.getByRole('dialog');
    fireEvent.change(within(dialog).getByLabelText(/^To confirm/), { target: { value: 'kvm3' } });
    await act(async () => fireEvent.click(within(dialog).getByRole('button', { name: /^kvm3 is off/ })));
    expect(within(dialog).getByText(/kvm3 is up/)).toBeTruthy();
  });

  it('withdraws the open dialog if the host turns out to run', async () => {
    const snapshot = unfenced();
    const { bridge } = await open(snapshot);
    fireEvent.click(screen.getByRole('button', { name: /^Confirm that kvm3 is off/ }));
    const data = snapshot.hosts[0]?.sections.failover;
    if (data === undefined) throw new Error('no section');
    const runs = {
      id: 'failover-host-runs-on',
      severity: 'error',
      title: 'kvm3 runs.',
      host: 'kvm3',
    } as const;
    await act(async () =>
      bridge.emit('host.section', {
        ...{ hostId: 'kvm1', section: 'failover', at: Date.now() },
        data: { ...data, problems: [runs] },
      }),
    );
    expect(screen.queryByRole('dialog')).toBeNull();
  });
});

describe('a failover in progress', () => {
  it('is shown with its counts, and leads to its record', async () => {
    await open(takingOver());
    expect(screen.getByText(/Restarting its VMs: 2 of 6 running$/)).toBeTruthy();
    expect(screen.getByRole('link', { name: 'View progress' }).getAttribute('href')).toContain(RECORD_ID);
  });

  it('folds away its consequences, without advice that contradicts the cluster', async () => {
    await open(takingOver());
    const card = within(screen.getByRole('region', { name: /Restarting its VMs/ }));
    fireEvent.click(card.getByRole('button', { name: '2 related problems' }));
    expect(card.getByText('kvm3 is unreachable')).toBeTruthy();
    expect(card.queryByText('What to do:')).toBeNull();
    expect(screen.getAllByText('kvm3 is unreachable')).toHaveLength(1);
  });
});

describe('a failover that does not begin', () => {
  it('is expected for two minutes, and then no longer shown as in progress', async () => {
    await open(moveToNow(hostDown()));
    expect(screen.getByRole('region', { name: /Restarting its VMs: 0 of \d+ running$/ })).toBeTruthy();
    cleanup();
    await open(hostDown());
    const card = within(screen.getByRole('region', { name: 'kvm3 is down' }));
    expect(card.getByText(/has not begun/)).toBeTruthy();
  });
});

describe('a failover that is over', () => {
  it('shows what is down and why, and starts it on the selected host', async () => {
    const { bridge } = await open(failedOver(), {
      'vm.startTargets': () => ({
        ...{ name: 'print', home: 'kvm3', savedAt: 1 },
        targets: [
          { host: 'kvm1', concern: 'too little memory would remain', proved: false },
          { host: 'kvm2', obstacle: 'it is in maintenance', proved: false },
        ],
      }),
      'vm.startOn': () => ({ operationId: 'o' }),
    });
    const card = within(screen.getByRole('region', { name: /^kvm3 failed/ }));
    expect(card.getByText('3 of 6 VMs running again')).toBeTruthy();
    expect(card.getByText('No host can take it.')).toBeTruthy();
    await act(async () => fireEvent.click(card.getByRole('button', { name: 'Start on: print' })));
    const dialog = within(screen.getByRole('dialog'));
    // Meanwhile the cluster tries its VMs again itself, so none is listed as down.
    const [data] = takingOver().hosts.map(({ sections }) => sections.history);
    if (data === undefined) throw new Error('The fixture has no record.');
    for (const { entry } of failedOver().hosts)
      act(() => bridge.emit('host.section', { hostId: entry.id, section: 'history', at: Date.now(), data }));
    expect(screen.queryByRole('list', { name: 'VMs that are down' })).toBeNull();
    expect(dialog.getByRole<HTMLInputElement>('radio', { name: 'kvm2' }).disabled).toBe(true);
    // There is a concern about this host, so only the admin can select it.
    expect(dialog.getByRole<HTMLButtonElement>('button', { name: 'Start' }).disabled).toBe(true);
    fireEvent.click(dialog.getByRole('radio', { name: 'kvm1' }));
    await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Start' })));
    expect(bridge.calls.at(-1)).toEqual({
      name: 'vm.startOn',
      input: {
        clusterId: CLUSTER_ID,
        vms: [{ node: 'kvm1', uuid: 'uuid-print', name: 'print', to: 'kvm1' }],
      },
    });
    expect(screen.queryByRole('dialog')).toBeNull();
  });

  it('stays until it is acknowledged, which then applies to all consoles', async () => {
    const { bridge } = await open(failedOver(), { 'problems.acknowledge': () => ({}) });
    fireEvent.click(screen.getByRole('button', { name: 'Acknowledge: kvm3 failed: 3 VMs are down' }));
    const dialog = within(screen.getByRole('dialog'));
    fireEvent.click(dialog.getByRole('radio', { name: 'Until it changes' }));
    fireEvent.change(dialog.getByRole('textbox'), { target: { value: 'ticket 7' } });
    await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Acknowledge' })));
    const problem = `host-failed||${RECORD_ID}`;
    const words = { problem, title: 'kvm3 failed: 3 VMs are down', severity: 'error', note: 'ticket 7' };
    expect(bridge.calls.at(-1)?.input).toEqual({ clusterId: CLUSTER_ID, problems: [words] });

    cleanup();
    await open(acknowledged());
    expect(screen.queryByRole('region', { name: /^kvm3 failed/ })).toBeNull();
    fireEvent.click(screen.getByRole('button', { name: '3 acknowledged problems' }));
    expect(screen.getByText(/^Acknowledged by anna@desk-4 until it changes: Power supply/)).toBeTruthy();
  });
});

describe('a host that is back', () => {
  it('gets its VMs home with one click, and the card says which VM did not move and why', async () => {
    const snapshot = recovered();
    const [first] = snapshot.hosts;
    const files = { uuid: 'uuid-files', name: 'files', to: 'kvm3' };
    const moves = { reason: 'failback' as const, startedAt: T0, cancelled: false };
    const stays = { ...files, state: 'stays' as const, reason: 'kvm3 has too little memory' };
    const report = (more: object) =>
      failoverSection({
        moves: { ...moves, vms: [stays, { ...files, uuid: 'x', state: 'moving' }], ...more },
      });
    if (first !== undefined) first.sections.failover = report({});
    const { bridge } = await open(snapshot, { 'failback.start': () => ({}) });
    const card = within(screen.getByRole('region', { name: /^kvm3 failed/ }));
    expect(card.getByRole<HTMLButtonElement>('button', { name: /Moving VMs to kvm3/ }).disabled).toBe(true);
    await act(async () =>
      bridge.emit('host.section', {
        ...{ hostId: 'kvm1', section: 'failover', at: Date.now() },
        data: report({ endedAt: T0 + 1 }),
      }),
    );
    expect(card.getByRole<HTMLButtonElement>('button', { name: /^Move 2 VMs home/ }).disabled).toBe(false);
    expect(card.getByText('files was not moved: kvm3 has too little memory.')).toBeTruthy();
    await act(async () => fireEvent.click(card.getByRole('button', { name: /^Move 2 VMs home/ })));
    // The hosts have not reported the new moves yet.
    expect(card.getByRole<HTMLButtonElement>('button', { name: /Moving VMs to kvm3/ }).disabled).toBe(true);
  });

  it('can get its VMs home although a host was lost while it moved some', async () => {
    const snapshot = recovered();
    const [first] = snapshot.hosts;
    if (first === undefined) throw new Error('The fixture has no host.');
    const vms = [{ uuid: 'uuid-files', name: 'files', to: 'kvm3', state: 'moving' as const }];
    const moves = { reason: 'failback' as const, startedAt: T0, cancelled: false, vms };
    first.sections.failover = failoverSection({ moves });
    first.connection = { ...first.connection, state: 'reconnecting' };
    await open(snapshot);
    const card = within(screen.getByRole('region', { name: /^kvm3 failed/ }));
    expect(card.getByRole<HTMLButtonElement>('button', { name: /^Move 2 VMs home/ }).disabled).toBe(false);
  });
});

describe('a host that the cluster has confirmed to be off', () => {
  it('is shown as down, without the VMs that it ran', async () => {
    await open(failedOver());
    const hosts = within(screen.getByRole('grid', { name: 'Hosts of prod-a' }));
    const cells = within(hosts.getByRole('row', { name: /^kvm3/ })).getAllByRole('cell');
    expect(cells[1]?.textContent).toMatch(/^Down/);
    expect(cells.at(-1)?.textContent).toBe('0');
  });
});
