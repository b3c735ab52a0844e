// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import type { HostEntry } from '../../../contract/console-api/inventory.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { backedUp } from '../../testing/fixtures/backups.ts';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import { RECORD_ID } from '../../testing/fixtures/failoverRecords.ts';
import {
  acknowledged,
  cutOff,
  failedOver,
  failoverSection,
  recovered,
  silentHost,
  takingOver,
  unfenced,
  vmsDown,
  waitingForLocks,
} from '../../testing/fixtures/failovers.ts';
import { T0 } from '../../testing/fixtures/hosts.ts';
import { readinessOf } from '../../testing/fixtures/plans.ts';
import { healthy, hostDown, storageFull, troubled, withRisks } from '../../testing/fixtures/scenarios.ts';
import { moveToNow } from '../../testing/harness/moveToNow.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import type { Handlers } from '../../testing/scriptedBridge.ts';
import { failureOutcome } from './failureOutcome.ts';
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
