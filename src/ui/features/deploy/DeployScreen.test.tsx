// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, waitFor, within } from '@testing-library/react';
import { useState } from 'react';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { deviceInUse, ipmi, operation, plan, preflightFindings } from '../../testing/fixtures/deployment.ts';
import { EMBEDDED_NAMES, embeddedBare } from '../../testing/fixtures/embedded.ts';
import { sharedFolders, threeFacts } from '../../testing/fixtures/facts.ts';
import { bare, NAMES } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import type { Handlers, ScriptedBridge } from '../../testing/scriptedBridge.ts';
import { DeployProvider } from './DeployContext.tsx';
import { DeployScreen } from './DeployScreen.tsx';

// Finding elements by role is slow on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

afterEach(cleanup);

const button = (name: string | RegExp) => screen.getByRole<HTMLButtonElement>('button', { name });
const click = (name: string | RegExp) => act(async () => fireEvent.click(button(name)));

const core = (more: Handlers = {}): Handlers => ({
  'deploy.facts': () => ({ hosts: threeFacts(), sharedFolders: sharedFolders(), errors: [] }),
  'deploy.plan': (spec) => plan(spec),
  'deploy.run': (_input, bridge) => {
    bridge.emit('operation.changed', operation({ id: 'run', state: 'running' }));
    return { operationId: 'run' };
  },
  ...more,
});

/** The buttons are enabled one render after the proposal appears, and ignore a click until then. */
async function untilProposed() {
  await screen.findByText('Shared folder');
  await waitFor(() => expect(screen.queryByText('Checking what the hosts have')).toBeNull());
}

async function open(more: Handlers = {}) {
  const rendered = await renderConsole(<DeployScreen />, bare(), core(more));
  await untilProposed();
  return rendered;
}

const line = (title: string) => {
  const item = screen.getByRole('heading', { level: 3, name: title }).closest('li');
  if (item === null) throw new Error(`${title} is no line`);
  return within(item);
};

/** Reads the saved state of the page again, as a reload does. */
function Reloadable() {
  const [reloads, setReloads] = useState(0);
  return (
    <>
      <button onClick={() => setReloads(reloads + 1)}>Reload</button>
      <DeployProvider key={reloads}>
        <DeployScreen />
      </DeployProvider>
    </>
  );
}

const lose = (bridge: ScriptedBridge, hostId: string) =>
  act(async () =>
    bridge.emit('host.connection', {
      hostId,
      connection: { state: 'reconnecting', since: 0 },
      lastHeardAt: null,
    }),
  );

describe('the deployment page', () => {
  it('does not deploy without a selected host that is only out of reach for the moment', async () => {
    const { bridge } = await open();
    fireEvent.click(screen.getByLabelText('Erase these 4 devices'));
    await lose(bridge, 'kvm3');
    expect(line('Hosts').getByText('kvm1, kvm2, kvm3')).toBeTruthy();
    expect(button('Deploy now').disabled).toBe(true);
  });

  it('keeps a plan while it is read, also if a host comes or goes', async () => {
    const { bridge } = await open();
    await click('Every file and command');
    await screen.findByText('Steps');
    await act(async () => bridge.emit('host.removed', { hostId: 'kvm3' }));
    expect(screen.getByText('Steps')).toBeTruthy();
  });

  it('still shows what a failed check has found after the window is reloaded', async () => {
    await renderConsole(
      <Reloadable />,
      bare(),
      core({
        'deploy.run': (_input, bridge) => {
          const steps = [
            { id: 'preflight/cluster/devices', host: null, title: '', state: 'failed' as const },
          ];
          bridge.emit(
            'operation.changed',
            operation({ id: 'run', state: 'failed', steps, findings: [deviceInUse] }),
          );
          return { operationId: 'run' };
        },
      }),
    );
    await untilProposed();
    fireEvent.click(screen.getByLabelText('Erase these 4 devices'));
    await click('Deploy now');
    await click('Reload');
    expect(screen.getByText(new RegExp(`${deviceInUse.title}`))).toBeTruthy();
  });

  it('proposes everything with its reason, and deploys it after one consent', async () => {
    const { bridge } = await open();
    expect(line('Hosts').getByText('kvm1, kvm2, kvm3')).toBeTruthy();
    expect(line('Shared folder').getByText('5 VMs of kvm1 and kvm2 have their disks there.')).toBeTruthy();
    expect(button('Deploy now').disabled).toBe(true);
    fireEvent.click(screen.getByLabelText('Erase these 4 devices'));
    await click('Deploy now');
    const run = bridge.calls.find(({ name }) => name === 'deploy.run')?.input;
    expect(run).toMatchObject({ spec: { clusterName: 'cluster1', sharedFolders: ['/srv/vms'] } });
    expect(run).toEqual({ spec: expect.anything() });
    expect(screen.getByRole('heading', { level: 2 }).textContent).toBe('Deploy');
  });

  it('offers the shortest safe timeouts with one click', async () => {
    const { bridge } = await open({
      'deploy.preflight': (_input, bridge) => {
        const findings = [{ tokenMs: 1000 }, { watchdogS: 3 }].map((offers, index) => ({
          ...{ id: `shorter-${index}`, severity: 'info' as const, title: 'Less would do.', offers },
        }));
        bridge.emit('operation.changed', operation({ id: 'check', state: 'done', findings }));
        return { operationId: 'check' };
      },
    });
    await click('Check only');
    await click('Use the shortest safe timeouts');
    fireEvent.click(screen.getByLabelText('Erase these 4 devices'));
    await click('Deploy now');
    expect(bridge.calls.find(({ name }) => name === 'deploy.run')?.input).toMatchObject({
      spec: { tokenMs: 1000, fencing: { watchdogS: 3 } },
    });
  });

  it('looks for serial cables on the ticked ports, and never on a console', async () => {
    const serialPorts = [{ path: '/dev/ttyS0', usedBy: 'a console of the kernel' }, { path: '/dev/ttyS1' }];
    const hosts = threeFacts().map((host) => ({ ...host, serialPorts }));
    const { bridge } = await open({
      'deploy.facts': () => ({ hosts, sharedFolders: sharedFolders(), errors: [] }),
      'deploy.findCables': ({ ports }) => ({ cables: [ports] }),
    });
    await act(async () => fireEvent.click(line('Heartbeat links').getByRole('button', { name: /^Change/ })));
    fireEvent.click(screen.getByLabelText('kvm3: /dev/ttyS1'));
    await click('Find cables');
    expect(bridge.calls.find(({ name }) => name === 'deploy.findCables')?.input).toEqual({
      ports: ['kvm1', 'kvm2'].map((hostId) => ({ hostId, port: '/dev/ttyS1' })),
    });
    expect(screen.getByText('Serial cable from kvm1 (/dev/ttyS1) to kvm2 (/dev/ttyS1)')).toBeTruthy();
  });

  it('accepts embedded hosts that came without high availability', async () => {
    const { bridge } = await renderConsole(<DeployScreen />, embeddedBare(), core());
    expect(bridge.calls.find(({ name }) => name === 'deploy.facts')?.input).toEqual({
      hostIds: EMBEDDED_NAMES,
    });
  });

  it('shows each finding of the check beside the line it concerns, and that nothing was changed', async () => {
    await open({
      'deploy.run': (_input, bridge) => {
        const steps = [{ id: 'preflight/cluster/devices', host: null, title: '', state: 'failed' as const }];
        const findings = [...preflightFindings(NAMES), deviceInUse];
        bridge.emit('operation.changed', operation({ id: 'run', state: 'failed', steps, findings }));
        return { operationId: 'run' };
      },
    });
    fireEvent.click(screen.getByLabelText('Erase these 4 devices'));
    await click('Deploy now');
    expect(screen.getByText(/Nothing was changed/)).toBeTruthy();
    expect(line('Quorum disks').getByText(`kvm3: ${deviceInUse.title}`)).toBeTruthy();
    expect(line('Hosts').getByText('kvm2, kvm3: a clock that is 3 s ahead')).toBeTruthy();
    expect(button('Deploy now').disabled).toBe(false);
  });

  it('requires the admin to accept a dangerous choice first', async () => {
    await open();
    fireEvent.click(screen.getByLabelText('Erase these 4 devices'));
    await click(/^Change heartbeat links/);
    for (const link of ['Remove link 2', 'Remove link 1']) await click(link);
    fireEvent.click(screen.getByLabelText('UDP broadcast'));
    await click('Done');
    expect(button('Deploy now').disabled).toBe(true);
    fireEvent.click(screen.getByLabelText(/^I accept that anyone/));
    expect(button('Deploy now').disabled).toBe(false);
  });

  it('names the line that holds it back, and how test machines go on without a watchdog', async () => {
    const hosts = threeFacts().map((facts) => ({
      ...facts,
      watchdogs: [],
      watchdogDriver: undefined,
      blockDevices: [],
    }));
    await open({ 'deploy.facts': () => ({ hosts, sharedFolders: [], errors: [] }) });
    screen.getByText('First fix what is marked in red: Watchdog.');
    expect(line('Watchdog').queryByText('none')).toBeNull();
    await act(async () => fireEvent.click(line('Watchdog').getByRole('button', { name: /^Change/ })));
    screen.getByText(/On test machines only, you can enter "none"/);
    fireEvent.change(screen.getByPlaceholderText('/dev/watchdog'), { target: { value: 'none' } });
    await click('Done');
    expect(button('Check only').disabled).toBe(false);
  });

  it('does not leave a part that has a problem, and can discard the changes to it', async () => {
    await open();
    await click(/^Change cluster name/);
    fireEvent.change(screen.getByLabelText(/^Cluster name/), { target: { value: 'über' } });
    await click('Done');
    expect(screen.getByText(/Use up to 32 letters/)).toBeTruthy();
    await click('Cancel');
    expect(line('Cluster name').getByText('cluster1')).toBeTruthy();
  });

  it('deploys exactly the plan that was reviewed', async () => {
    const { bridge } = await open();
    fireEvent.click(screen.getByLabelText('Erase these 4 devices'));
    await click('Every file and command');
    await screen.findByText('Steps');
    await click('Deploy now');
    expect(bridge.calls.find(({ name }) => name === 'deploy.run')?.input).toMatchObject({ planId: 'plan-1' });
  });

  it('installs a fence agent that is missing on some hosts, then shows its parameters', async () => {
    let there = false;
    const hosts = () =>
      threeFacts().map((host, index) => ({ ...host, fenceAgents: there || index === 0 ? [ipmi.name] : [] }));
    const { bridge } = await open({
      'deploy.facts': () => ({ hosts: hosts(), sharedFolders: sharedFolders(), errors: [] }),
      'deploy.fenceAgent': () => ipmi,
      'deploy.installFenceAgent': () => {
        there = true;
        return {};
      },
    });
    await click(/^Change fencing/);
    fireEvent.click(screen.getByRole('radio', { name: /^Fence agent/ }));
    fireEvent.change(screen.getByLabelText(/^Fence agent/, { selector: 'select' }), {
      target: { value: ipmi.name },
    });
    expect(screen.getByText(/fence_ipmilan is not installed on kvm2.*, kvm3/)).toBeTruthy();
    expect(screen.queryByText(ipmi.description)).toBeNull();
    await click('Install fence_ipmilan');
    expect(await screen.findByText(ipmi.description)).toBeTruthy();
    expect(bridge.calls.find(({ name }) => name === 'deploy.installFenceAgent')?.input).toEqual({
      hostIds: ['kvm2', 'kvm3'],
      agent: ipmi.name,
    });
  });
});
