// @vitest-environment happy-dom
import { act, cleanup, screen, within } from '@testing-library/react';
import { Profiler } from 'react';
import { afterEach, expect, it, vi } from 'vitest';
import { clusterHost } from '../../../testing/fixtures/cluster.ts';
import { failedOver, takingOver } from '../../../testing/fixtures/failovers.ts';
import { vm } from '../../../testing/fixtures/hosts.ts';
import { healthy, snapshot } from '../../../testing/fixtures/scenarios.ts';
import { vmware } from '../../../testing/fixtures/vmware.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { SitePicture } from './SitePicture.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

async function open(state) {
  const onRender = vi.fn<() => void>();
  const content = (cluster) => (
    <Profiler id="picture" onRender={onRender}>
      <SitePicture cluster={cluster} />
    </Profiler>
  );
  return { ...(await act(async () => renderConsole(content, state))), onRender };
}

const box = (host) => screen.getByLabelText(new RegExp(`^${host}, `)).closest('li');
const linksOf = (host) =>
  within(box(host))
    .queryAllByText(/^Link \d/)
    .map(({ textContent }) => textContent);

function site(hosts, vms = 1) {
  const names = Array.from({ length: hosts }, (_, index) => `n${index + 1}`);
  const vmsOf = (name) => Array.from({ length: vms }, (_, index) => vm(`${name}-vm${index}`));
  return snapshot(names.map((name) => clusterHost(name, names, vmsOf(name))));
}

/** Both ends report the link as down wherever `isCut` says so. */
function cut(state, number, isCut) {
  for (const { entry, sections } of state.hosts)
    for (const reading of sections.cluster.links[number].peers)
      if (isCut(entry.id, reading.peer) || isCut(reading.peer, entry.id)) reading.connected = false;
  return state;
}

it('shows each host with its VMs, its links and its quorum disk', async () => {
  await open(site(3, 2));
  expect(within(box('n2')).getByRole('link', { name: 'n2-vm1, running' })).toBeTruthy();
  expect(linksOf('n2')).toEqual(['Link 0 up', 'Link 1 up']);
  expect(within(box('n2')).getByText('Quorum disk at home')).toBeTruthy();
});

it('shows a failed host with the VMs that are down, and blames no survivor for its links', async () => {
  await open(failedOver());
  const failed = within(box('kvm3'));
  expect(failed.getByText('Down')).toBeTruthy();
  expect(failed.getByRole('link', { name: 'print, down' })).toBeTruthy();
  expect(failed.getByText(/^Quorum disk on kvm\d$/)).toBeTruthy();
  expect(linksOf('kvm3')).toEqual(['Link 0 down', 'Link 1 down']);
  expect(linksOf('kvm1')).toEqual(['Link 0 up', 'Link 1 up']);
});

it('points at the host whose cable is cut, or at both ends of one broken connection', async () => {
  const state = cut(healthy(), 1, (one) => one === 'kvm2');
  await open(cut(state, 0, (one, other) => one === 'kvm1' && other === 'kvm3'));
  expect(['kvm1', 'kvm2', 'kvm3'].map(linksOf)).toEqual([
    ['Link 0 partly down', 'Link 1 up'],
    ['Link 0 up', 'Link 1 down'],
    ['Link 0 partly down', 'Link 1 up'],
  ]);
});

it('shows nothing as healthy while the console is out of touch', async () => {
  const { bridge } = await open(healthy());
  await act(async () => bridge.setLink(false));
  expect(linksOf('kvm1')).toEqual(['Link 0 unknown', 'Link 1 unknown']);
  expect(document.querySelectorAll('.mm-tone-ok')).toHaveLength(0);
});

it('shows a single host without links and quorum disk, and counts the VMs that do not fit', async () => {
  const state = site(1, 40);
  state.hosts[0].sections.cluster.alone = true;
  await open(state);
  expect(screen.getByRole('link', { name: 'and 4 more' })).toBeTruthy();
  expect(screen.queryByText(/Link \d|Quorum disk/)).toBeNull();
});

it('shows the witness of two hosts', async () => {
  const state = site(2);
  for (const { sections } of state.hosts) sections.cluster.witness = { address: 'pi', votes: false };
  await open(state);
  expect(screen.getByText('Witness').closest('li')?.textContent).toContain('Gives no vote');
});

it('shows ESXi hosts with their VMs, outside the heartbeat links', async () => {
  await open(vmware());
  const esxi = screen.getAllByText('ESXi')[0].closest('li');
  expect(within(esxi).getAllByRole('link', { name: /, running$/ })).not.toEqual([]);
  expect(esxi.textContent).not.toMatch(/Link \d|Quorum disk/);
});

it('gives details only to the one of 72 hosts that has a fault, and is not drawn again for a new load', async () => {
  const state = cut(site(72, 10), 1, (one) => one === 'n40');
  const { bridge, onRender } = await open(state);
  expect(linksOf('n40')).toEqual(['Link 0 up', 'Link 1 down']);
  expect(
    screen.getAllByText(/, Online\. 10 VMs\. Link 0 up\. Link 1 up\. Quorum disk at home$/),
  ).toHaveLength(71);
  expect(document.querySelectorAll('.mm-site *').length).toBeLessThan(900);
  onRender.mockClear();
  const data = { ...state.hosts[0].sections.load, cpuPercent: 99 };
  await act(async () => bridge.emit('host.section', { hostId: 'n1', section: 'load', at: Date.now(), data }));
  expect(onRender).not.toHaveBeenCalled();
});

it('draws a restarted VM on its new host, although only the record of the failover says so yet', async () => {
  await open(takingOver());
  expect(within(box('kvm1')).getByText('files')).toBeTruthy();
  expect(within(box('kvm3')).queryByText('files')).toBeNull();
});
