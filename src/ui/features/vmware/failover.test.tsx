// @vitest-environment happy-dom

import { act, cleanup, screen } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { VmwareHostView } from '../../../contract/host-api/vmwareSection.ts';
import { applySnapshot } from '../../store/reduce.ts';
import { initialState } from '../../store/state.ts';
import * as fixtures from '../../testing/fixtures/vmware.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { choose, click, confirm, dialog, giveHeights, rowOf, type } from '../../testing/steps.ts';
import { ClusterHostsScreen } from '../hosts/ClusterHostsScreen.tsx';
import { selectInventory } from '../vms/rows/inventory.ts';
import { VmsScreen } from '../vms/VmsScreen.tsx';

// Finding elements by role is slow on a busy machine.
vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

/** Resolves with a function that returns the calls so far. */
async function show(snapshot: Snapshot, Page = ClusterHostsScreen) {
  giveHeights();
  const done = () => ({});
  const { bridge } = await act(() =>
    renderConsole((cluster) => <Page cluster={cluster} />, snapshot, {
      ...{ 'vmware.protect': done, 'vmware.toKvm': done, 'vmware.confirmOff': done, 'vmware.planStop': done },
      'vmware.testBoard': () => ({ power: 'on' }),
    }),
  );
  return () => bridge.calls.filter(({ name }) => name.startsWith('vmware.'));
}

it('protects all hosts at once, after saying why a VM cannot start elsewhere', async () => {
  const snapshot = fixtures.vmware();
  snapshot.hosts[0]?.sections.vmware?.keeper?.hosts[0]?.state?.networks.pop();
  const calls = await show(snapshot);
  await click(screen.getByText('Protect…'));
  dialog().getByText('4 of 5 VMs can start on another VMware host');
  expect(dialog().getByText('phones').closest('tr')?.textContent).toContain(
    'Not on esxi-1: it has no port group "DMZ".',
  );
  await confirm('Protect 2 hosts');
  expect(calls()).toMatchObject([{ name: 'vmware.protect', input: { hosts: ['esxi-1', 'esxi-2'] } }]);
});

it('warns of a vCenter, and of a datastore whose locks are not proved, before it protects', async () => {
  const snapshot = structuredClone(fixtures.vmware());
  const section = snapshot.hosts[0]?.sections.vmware;
  Object.assign(section?.keeper?.hosts[0]?.state ?? {}, { vcenter: '192.0.2.5' });
  const locks = [{ datastore: 'other', name: 'other', type: 'vmfs', proved: true }];
  Object.assign(section?.settings.hosts[0]?.probe ?? {}, { locks });
  await show(snapshot);
  await click(screen.getByText('Protect…'));
  expect(screen.getByRole('dialog').textContent).toMatch(
    /vCenter at 192\.0\.2\.5.*esxi-1 has not proved that the locks of/,
  );
  await click(dialog().getByLabelText('esxi-1'));
  expect(dialog().queryByText(/vCenter/)).toBeNull();
});

it('switches failover off, and plans a stop', async () => {
  const calls = await show(fixtures.vmwareProtected());
  await click(screen.getByText('Change protection…'));
  await confirm('Select none');
  await confirm('Switch failover off');
  await choose('esxi-1', 'Plan a stop…');
  await confirm('Plan the stop');
  expect(calls()).toMatchObject([
    { name: 'vmware.protect', input: { hosts: [] } },
    { name: 'vmware.planStop', input: { name: 'esxi-1', stopped: true } },
  ]);
});

it('tests and saves a board only once it is valid, and keeps the protected hosts', async () => {
  const calls = await show(fixtures.vmwareProtected());
  await choose('esxi-1', 'Management board…');
  type(/^Address/, '192.0.2.121');
  type(/^Password/, ' "$(x)" ');
  type(/^Further options/, 'action=on');
  await confirm('Test');
  dialog().getByText(/The action cannot be set/);
  type(/^Further options/, 'lanplus=1');
  await confirm('Test');
  dialog().getByText('The board answers: the power is on.');
  await confirm('Save');
  const board = {
    agent: 'fence_ipmilan',
    address: '192.0.2.121',
    password: ' "$(x)" ',
    options: { lanplus: '1' },
  };
  expect(calls()).toMatchObject([
    { name: 'vmware.testBoard', input: { name: 'esxi-1', board } },
    { name: 'vmware.protect', input: { hosts: ['esxi-1', 'esxi-2'], boards: { 'esxi-1': board } } },
  ]);
});

it('shows the loss before a VM may fail over to KVM, and withdraws that choice', async () => {
  const calls = await show(fixtures.vmwareProtected(), VmsScreen);
  await choose('crm', 'Failover to KVM…');
  dialog().getByText(/it would lose what it wrote in the last/);
  type(/^Folder/, '/srv/vms');
  await confirm('Save');
  await choose('accounting', 'Failover to KVM…');
  await click(dialog().getByLabelText('Start on KVM if no VMware host can take it'));
  await confirm('Save');
  expect(calls()).toMatchObject([
    { input: { uuids: ['uuid-crm'], target: { to: 'kvm1', folder: '/srv/vms', repository: 'Backups' } } },
    { input: { uuids: ['uuid-accounting'], target: null } },
  ]);
});

it('takes the word that a silent host is off only with its name', async () => {
  const calls = await show(fixtures.esxiFailed());
  await choose('esxi-1', 'Confirm that it is off…');
  await confirm('esxi-1 is off: start its VMs elsewhere');
  expect(calls()).toEqual([]);
  dialog().getByText(/last restore point: accounting \(48 min\)/);
  type(/name of the host/, 'esxi-1');
  await confirm('esxi-1 is off: start its VMs elsewhere');
  expect(calls()).toMatchObject([{ name: 'vmware.confirmOff', input: { target: 'esxi-1' } }]);
});

const crmOf = ({ state }: VmwareHostView) => state?.vms.find(({ name }) => name === 'crm') ?? {};
const silent = (host: VmwareHostView, after: VmwareHostView) =>
  Object.assign(host, { silent: { ...after.silent, since: (after.silent?.since ?? 0) + 60_000 } });
const onKvm = {
  uuid: 'uuid-crm',
  name: 'crm',
  from: 'esxi-2',
  vmx: '',
  to: 'kvm1',
  folder: '/srv',
  repository: 'Backups',
};

it.each<
  [string, boolean, (first: VmwareHostView, second: VmwareHostView, moves: KvmMove[]) => unknown, string[]]
>([
  ['runs on another host', false, () => undefined, ['esxi-2']],
  [
    'has only missed a poll',
    false,
    (first) => Object.assign(first, { silent: undefined, lastSeen: 1 }),
    ['esxi-2'],
  ],
  ['was shut down there', false, (_, second) => Object.assign(crmOf(second), { power: 'off' }), ['esxi-2']],
  [
    'is still locked by its old host',
    false,
    (_, second) => Object.assign(crmOf(second), { valid: false, uuid: '' }),
    ['esxi-1'],
  ],
  ['has lost its second host too', false, (first, second) => silent(second, first), ['esxi-2']],
  [
    'went on to KVM',
    false,
    (first, second, moves) => silent(second, first) && moves.push({ ...onKvm, phase: 'moved', since: 0 }),
    [],
  ],
  [
    'is still registered on a host that is back',
    true,
    (first) => Object.assign(crmOf(first), { power: 'off' }),
    ['esxi-2'],
  ],
  ['really runs twice', true, () => undefined, ['esxi-1', 'esxi-2']],
])('lists a VM that %s under the right hosts', async (_case, isBack, change, hosts) => {
  const snapshot = fixtures.esxiFailed(isBack);
  const { keeper, moves = [] } = snapshot.hosts[0]?.sections.vmware ?? {};
  const [first, second] = keeper?.hosts ?? [];
  if (first === undefined || second === undefined) throw new Error('no ESXi hosts');
  change(first, second, moves);
  const rows = selectInventory(applySnapshot(initialState(), snapshot));
  expect(rows.flatMap(({ name, home }) => (name === 'crm' ? home : []))).toEqual(hosts);
});

it('does not promise a failover to a host that is down', async () => {
  await show(fixtures.esxiFailed(), VmsScreen);
  expect(screen.getByText('phones').closest('tr')?.textContent).toContain('esxi-1, once back');
});

it.each([
  [true, undefined],
  [false, undefined],
  [true, { host: 'kvm2', onKvm: true, lossS: 10, mostLossS: 600 }],
  [false, { host: 'kvm2', onKvm: true, lossS: 10, mostLossS: 600 }],
])('counts on a Linux host only while it is online: %s, with the replica %j', async (online, replica) => {
  const snapshot = structuredClone(fixtures.vmwareProtected());
  for (const { sections } of snapshot.hosts) sections.cluster.members[1].online = online;
  const [home, other] = snapshot.hosts[0].sections.vmware.keeper.hosts;
  other.state.networks = [];
  home.state.vms.find(({ name }) => name === 'accounting').replica = replica;
  await show(snapshot, VmsScreen);
  expect(rowOf('accounting')).toContain('kvm2 (KVM)');
  expect(rowOf('accounting').includes('once back')).toBe(!online);
});
