// @vitest-environment happy-dom

import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { detailsOf, summaryOf } from '../../contract/cluster/failover.ts';
import type { Snapshot } from '../../contract/console-api/consoleApi.ts';
import { PrioritiesProvider } from '../features/priorities/PrioritiesContext.tsx';
import { type Route, routeHref } from '../routes/routes.ts';
import { CLUSTER_ID as key } from '../testing/fixtures/cluster.ts';
import { policySection } from '../testing/fixtures/policy.ts';
import { esxiFailed, esxiRecord, vmwareProtected } from '../testing/fixtures/vmware.ts';
import { renderConsole } from '../testing/renderConsole.tsx';
import type { Handlers } from '../testing/scriptedBridge.ts';
import { giveHeights } from '../testing/steps.ts';
import { ScreenSwitch } from './ScreenSwitch.tsx';

// Finding elements by role is slow on a busy machine.
vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

async function show(snapshot: Snapshot, route: Route, handlers: Handlers = {}) {
  window.location.hash = routeHref(route);
  const page = (
    <PrioritiesProvider>
      <ScreenSwitch />
    </PrioritiesProvider>
  );
  return await act(() =>
    renderConsole(page, snapshot, { 'history.get': () => ({ record: esxiRecord }), ...handlers }),
  );
}

it('the card of a failed ESXi host offers only what works for it', async () => {
  await show(esxiFailed(), { screen: 'cluster', key, tab: 'overview' });
  const card = within(screen.getByRole('region', { name: /^esxi-1 failed/ }));
  card.getByText('Running on esxi-2: crm.');
  expect(card.getAllByRole('link').map(({ textContent }) => textContent)).toEqual([
    'Full record',
    'accounting',
  ]);
  card.getByText('Confirm that esxi-1 is off…');
  card.getByText('2 related problems');
  expect(card.queryByText(/Start on…|home/)).toBeNull();
});

it('a VM that the keeper has given up is shown as down, without buttons that it would refuse', async () => {
  const snapshot = esxiFailed();
  snapshot.hosts[0]?.sections.vmware?.problems.pop();
  await show(snapshot, { screen: 'cluster', key, tab: 'overview' });
  screen.getByText('1 VM is down');
  expect(screen.queryByText('Start now')).toBeNull();
});

it('the card goes away once the host is back, although its VMs stay where they are', async () => {
  await show(esxiFailed(true), { screen: 'cluster', key, tab: 'overview' });
  screen.getByRole('link', { name: 'esxi-1' });
  expect(screen.queryByText(/esxi-1 failed/)).toBeNull();
});

it('its record does not speak of quorum disks', async () => {
  await show(esxiFailed(), { screen: 'failover', key, id: esxiRecord.id });
  fireEvent.click(await screen.findByText(/^Expand|^Show all/));
  screen.getByText('crm');
  expect(document.body.textContent).not.toMatch(/quorum disk/i);
});

it('a single Linux host has the what-if for its ESXi hosts, and knows their VMs by name', async () => {
  giveHeights();
  const snapshot = vmwareProtected();
  for (const { sections } of snapshot.hosts) {
    sections.policy = policySection(null);
    if (sections.cluster !== undefined) sections.cluster.alone = true;
  }
  await show(snapshot, { screen: 'cluster', key, tab: 'priorities' });
  expect(
    [...document.querySelectorAll('.mm-prio-chip')].map(({ textContent }) => textContent?.split(' ')[0]),
  ).toEqual(['esxi-1', 'esxi-2']);
  expect(document.querySelector('[data-key="uuid-accounting"]')?.textContent).toContain(
    'accountingesxi-116 GiB',
  );
});

it('a job leaves out a disk of an ESXi VM, but not all of them', async () => {
  const route = { screen: 'cluster', key, tab: 'backups' } as const;
  const snapshot = vmwareProtected();
  const uuid = '00000000-0000-4000-8000-0000000000c1';
  Object.assign(snapshot.hosts[0]?.sections.vmware?.keeper?.hosts[0]?.state?.vms[1] ?? {}, { uuid });
  const { bridge } = await show(snapshot, route, { 'backups.set': () => ({ revision: 0 }) });
  fireEvent.click(screen.getByLabelText('Edit Databases'));
  fireEvent.click(screen.getByLabelText('All VMs'));
  const save = async (disk: string) => {
    fireEvent.click(screen.getByLabelText(disk));
    await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Save' })));
    return JSON.stringify(bridge.calls.filter(({ name }) => name === 'backups.set'));
  };
  fireEvent.click(screen.getByLabelText('crm: sdb'));
  expect(await save('crm: sda')).toBe('[]');
  screen.getByText(/leaves no disk of crm/);
  expect(await save('crm: sda')).toContain(`"exclude":[{"vm":"${uuid}","disk":"sdb","slot":"scsi0:1"}]`);
});

it('the removal of the cluster says what becomes of its ESXi hosts', async () => {
  await show(esxiFailed(), { screen: 'cluster', key, tab: 'overview' });
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Cluster' })));
  await act(async () => fireEvent.click(screen.getByText('Remove cluster')));
  expect(screen.getByRole('dialog').textContent).toMatch(
    /any account of its own from esxi-1.+esxi-2\..+Switch off the failover.+Not answering: esxi-1\./,
  );
});

it('the Overview says what the failure of each ESXi host would mean', async () => {
  await show(vmwareProtected(), { screen: 'cluster', key, tab: 'overview' });
  const { textContent } = screen.getByRole('region', { name: 'If a host failed now' });
  expect(textContent).toContain('esxi-1: 1 VM would restart; accounting would start on KVM');
  expect(textContent).toContain('esxi-2: 2 VMs would restart');
});

it('an earlier card does not say that a VM runs on a host which has failed since', async () => {
  const snapshot = esxiFailed();
  const [first, second] = snapshot.hosts[0]?.sections.vmware?.keeper?.hosts ?? [];
  Object.assign(second ?? {}, { silent: first?.silent });
  // crm was left off, so the later record does not list it.
  const times = { ...esxiRecord.times, begun: esxiRecord.times.begun + 50_000 };
  const later = { ...esxiRecord, id: esxiRecord.id.replace(/e1$/, 'e2'), failed: ['esxi-2'], times, vms: [] };
  snapshot.hosts[0]?.sections.history?.failovers.push({ ...summaryOf(later), details: detailsOf(later) });
  await show(snapshot, { screen: 'cluster', key, tab: 'overview' });
  screen.getByRole('region', { name: /^esxi-2 failed/ });
  expect(screen.queryByText('Running on esxi-2: crm.')).toBeNull();
});
