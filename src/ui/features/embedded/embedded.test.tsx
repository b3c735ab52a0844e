// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { Navigation } from '../../shell/frame/Navigation.tsx';
import { ScreenHead } from '../../shell/frame/ScreenHead.tsx';
import { ScreenSwitch } from '../../shell/ScreenSwitch.tsx';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import {
  embedded,
  embeddedBare,
  embeddedFailed,
  embeddedSite,
  embeddedStarting,
} from '../../testing/fixtures/embedded.ts';
import { empty, healthy } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import type { Handlers } from '../../testing/scriptedBridge.ts';

// Finding elements by role is slow on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

beforeEach(() => {
  window.location.hash = '';
});
afterEach(cleanup);

const overview = `#/clusters/${CLUSTER_ID}/overview`;

async function open(snapshot: Snapshot, hash: string, handlers: Handlers = {}) {
  window.location.hash = hash;
  return await renderConsole(
    <>
      <Navigation />
      <ScreenHead />
      <ScreenSwitch />
    </>,
    snapshot,
    handlers,
  );
}

const click = (name: string | RegExp) =>
  act(async () => fireEvent.click(screen.getByRole('button', { name })));
const acted = (calls: { name: string; input: unknown }[]) =>
  calls.flatMap(({ name, input }) =>
    name === 'embedded.act' ? [(input as { action: unknown }).action] : [],
  );

describe('the first minute', () => {
  it('offers to add a host, or to start the embedded cluster with two clicks', async () => {
    const { bridge } = await open(empty(), '#/', { 'embedded.start': () => ({}) });
    expect(screen.getByRole('button', { name: 'Add your first host' })).toBeTruthy();
    await click('Try the embedded cluster');
    await click('Start it');
    expect(bridge.calls.find(({ name }) => name === 'embedded.start')?.input).toEqual({
      hosts: 3,
      speed: 1,
      bare: false,
      esxi: false,
    });
    expect(window.location.hash).toBe('#/embedded');
  });

  it('announces the hosts and VMs that it asks for', async () => {
    const { bridge } = await open(empty(), '#/', { 'embedded.start': () => ({}) });
    await click('Try the embedded cluster');
    const announced = () => within(screen.getByRole('dialog')).getByText(/^You get/).textContent;
    expect(announced()).toMatch(/^You get 3 hosts and 12 VMs\. The KVM hosts share storage/);
    fireEvent.change(screen.getByLabelText('Size'), { target: { value: '2' } });
    fireEvent.change(screen.getByLabelText('High availability'), { target: { value: '2' } });
    fireEvent.click(screen.getByLabelText('Add 2 ESXi hosts with 5 VMs'));
    expect(announced()).toMatch(/^You get 4 hosts and 17 VMs\..*watchdogs\. A witness/);
    await click('Start it');
    const asked = { hosts: 2, speed: 1, bare: false, esxi: true, sharesNothing: true };
    expect(bridge.calls.find(({ name }) => name === 'embedded.start')?.input).toEqual(asked);
  });

  it('shows why it cannot be started, and stays open', async () => {
    await open(empty(), '#/', {
      'embedded.start': () => {
        throw new MinimeError({ kind: 'conflict', message: 'It is there already.', remedy: 'Open it.' });
      },
    });
    await click('Try the embedded cluster');
    await click('Start it');
    expect(await screen.findByText('It is there already.')).toBeTruthy();
    expect(screen.getByText('Open it.')).toBeTruthy();
  });

  it('shows its progress while it starts, and opens its overview when a host answers', async () => {
    const { bridge } = await open(embeddedStarting(), '#/');
    expect(await screen.findByText('embedded-1: booting')).toBeTruthy();
    await act(async () => {
      for (const view of embedded().hosts) bridge.emit('host.added', view);
      bridge.emit('embedded.changed', { site: embeddedSite() });
    });
    expect(window.location.hash).toBe(overview);
  });

  it('can start without high availability, and then leads to the wizard, which uses its hosts', async () => {
    const { bridge } = await open(embeddedBare(), '#/embedded', { 'embedded.act': () => ({}) });
    expect(screen.getByText(/3 hosts with 3 VMs run inside Minime/)).toBeTruthy();
    await click('Kill embedded-2');
    expect(acted(bridge.calls)).toEqual([{ kind: 'kill-host', host: 'embedded-2' }]);
    // There is no cluster that would notice.
    expect(screen.queryByText(/Watch the others notice/)).toBeNull();
    expect(screen.getByRole('link', { name: 'Deploy a cluster' }).getAttribute('href')).toBe('#/deploy');
  });

  it('shows why it failed, and can be started again', async () => {
    const { bridge } = await open(embeddedFailed(), '#/embedded', { 'embedded.start': () => ({}) });
    expect(screen.getByText(/no space left on device/)).toBeTruthy();
    await click('Start it again');
    expect(bridge.calls.some(({ name }) => name === 'embedded.start')).toBe(true);
  });
});

describe('breaking it', () => {
  it('is marked as embedded above every screen of the cluster, in the navigation and at each host', async () => {
    await open(embedded(), `#/clusters/${CLUSTER_ID}/hosts`);
    const navigation = screen.getByRole('navigation', { name: 'Main' });
    expect(within(navigation).getByText('embedded')).toBeTruthy();
    expect(screen.getByText(/These hosts run inside Minime/)).toBeTruthy();
    const table = screen.getByRole('grid', { name: /Hosts of/ });
    expect(within(table).getAllByText('embedded')).toHaveLength(3);
  });

  it('does not mark real hosts as embedded', async () => {
    await open(healthy(), overview);
    expect(screen.queryByText(/These hosts run inside Minime/)).toBeNull();
    expect(screen.queryByRole('button', { name: /^Kill / })).toBeNull();
  });

  it('kills a host from the overview, and says what to watch', async () => {
    const { bridge } = await open(embedded(), overview, { 'embedded.act': () => ({}) });
    await click('Break it');
    await click('Kill embedded-1');
    expect(acted(bridge.calls)).toEqual([{ kind: 'kill-host', host: 'embedded-1' }]);
    expect(screen.getByText(/Watch the others notice/)).toBeTruthy();
  });

  it('boots a host that is off, and repairs what is broken', async () => {
    const { bridge } = await open(embedded(), overview, { 'embedded.act': () => ({}) });
    expect(screen.getByText('2 things broken on purpose')).toBeTruthy();
    await click('Break it');
    await click('Boot embedded-3');
    await click('Repair: Heartbeat link 1 of embedded-2 is cut.');
    expect(acted(bridge.calls)).toEqual([
      { kind: 'boot-host', host: 'embedded-3' },
      { kind: 'mend-link', host: 'embedded-2', link: 1 },
    ]);
  });

  it('can break the selected host and VM in all other ways', async () => {
    const { bridge } = await open(embedded(), overview, { 'embedded.act': () => ({}) });
    await click('Break it');
    await click('More for embedded-2');
    await act(async () => fireEvent.click(screen.getByRole('menuitem', { name: 'Fill its quorum disk' })));
    fireEvent.change(screen.getByLabelText('VM to break'), { target: { value: 'uuid-db' } });
    await click('Tamper with its definition');
    expect(acted(bridge.calls)).toEqual([
      { kind: 'quorum-disk', host: 'embedded-2', becomes: 'full' },
      { kind: 'tamper-definition', vm: 'uuid-db' },
    ]);
  });

  it('offers no fault of the shared storage to hosts that have none', async () => {
    const snapshot = embedded();
    for (const { sections } of snapshot.hosts) if (sections.cluster) sections.cluster.sharesNothing = true;
    await open(snapshot, overview);
    expect(screen.queryByRole('region', { name: 'Break it' })).toBeNull();
    await click('Break it');
    await click('More for embedded-2');
    const items = screen.getAllByRole('menuitem').map(({ textContent }) => textContent);
    expect(items).toContain('Cut heartbeat link 0');
    expect(items.filter((item) => /quorum disk|storage/.test(item))).toEqual([]);
  });

  it('can test its fencing like any cluster, but cannot add a host or remove the cluster', async () => {
    const items = async (snapshot: Snapshot) => {
      await open(snapshot, overview);
      await click('Cluster');
      const names = screen.getAllByRole('menuitem').map(({ textContent }) => textContent);
      cleanup();
      return names;
    };
    expect(await items(embedded())).toEqual([
      'Pause high availability',
      'Test fencing',
      'Test the watchdog',
      'Shut the site down',
    ]);
    expect(await items(healthy())).toEqual([
      'Pause high availability',
      'Add a host',
      'Replace a host',
      'Remove a host',
      'Change the fencing',
      'Test fencing',
      'Test the watchdog',
      'Shut the site down',
      'Shrink to one host',
      'Remove cluster',
    ]);
  });

  it('cannot be deployed to, and the wizard says why', async () => {
    await open(embedded(), '#/deploy');
    await click(/^Change hosts/);
    expect(await screen.findAllByText('No, embedded hosts already have high availability')).toHaveLength(3);
    expect(screen.getByRole('checkbox', { name: 'Select embedded-1' })).toHaveProperty('disabled', true);
  });

  it('shows a refusal with its cause and remedy', async () => {
    await open(embedded(), overview, {
      'embedded.act': () => {
        throw new MinimeError({ kind: 'not-found', message: 'No quorum disk holds it.', remedy: 'Wait.' });
      },
    });
    await click('Break it');
    await click('Kill embedded-1');
    expect(await screen.findByText('No quorum disk holds it.')).toBeTruthy();
    expect(screen.queryByText(/Watch the others notice/)).toBeNull();
  });

  it('is removed after a confirmation that names its folder', async () => {
    const { bridge } = await open(embedded(), overview, {
      'embedded.remove': (_input, core) => {
        for (const { entry } of embedded().hosts) core.emit('host.removed', { hostId: entry.id });
        core.emit('embedded.changed', { site: null });
        return {};
      },
    });
    await click('Remove the embedded cluster');
    const dialog = screen.getByRole('dialog');
    expect(within(dialog).getByText(/share\/minime\/embedded/)).toBeTruthy();
    expect(bridge.calls.some(({ name }) => name === 'embedded.remove')).toBe(false);
    await act(async () =>
      fireEvent.click(within(dialog).getByRole('button', { name: 'Remove the embedded cluster' })),
    );
    expect(bridge.calls.some(({ name }) => name === 'embedded.remove')).toBe(true);
    expect(await screen.findByRole('button', { name: 'Add your first host' })).toBeTruthy();
    expect(screen.queryByText(/These hosts run inside Minime/)).toBeNull();
  });
});
