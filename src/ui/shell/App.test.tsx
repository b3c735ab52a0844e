// @vitest-environment happy-dom
import { act, cleanup, fireEvent, render, screen, within } from '@testing-library/react';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Snapshot } from '../../contract/console-api/consoleApi.ts';
import { MinimeError } from '../../contract/errors.ts';
import { createConsoleClient } from '../store/consoleClient.ts';
import { CLUSTER_ID } from '../testing/fixtures/cluster.ts';
import { recovered } from '../testing/fixtures/failovers.ts';
import { bare, empty, healthy, hostDown, prompting, troubled } from '../testing/fixtures/scenarios.ts';
import { type Handlers, ScriptedBridge } from '../testing/scriptedBridge.ts';
import { App } from './App.tsx';

async function open(snapshot: Snapshot, hash: string, handlers: Handlers = {}): Promise<ScriptedBridge> {
  window.location.hash = hash;
  const bridge = new ScriptedBridge(snapshot, handlers);
  const client = createConsoleClient(bridge);
  await act(async () => {
    render(<App client={client} />);
  });
  return bridge;
}

// Queries by role are slow on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

beforeEach(() => window.sessionStorage.clear());
afterEach(cleanup);

const overview = `#/clusters/${CLUSTER_ID}/overview`;

describe('the console', () => {
  it('explains how to begin if there is no host', async () => {
    await open(empty(), '#/');
    expect(screen.getByRole('button', { name: 'Add your first host' })).toBeTruthy();
  });

  it('shows startup problems on every screen until they are dismissed', async () => {
    const snapshot = healthy();
    snapshot.app.notices = [
      {
        id: 'file-damaged',
        severity: 'warning',
        subject: '/home/anna/.config/minime/hosts.json',
        title: 'The file hosts.json was damaged and is not used.',
        cause: 'Unexpected end of JSON input',
        remedy: 'The damaged file is kept as hosts.json.damaged.',
      },
    ];
    await open(snapshot, overview);
    expect(screen.getByText(/The damaged file is kept as/)).toBeTruthy();
    await act(async () => fireEvent.click(screen.getByRole('button', { name: /^Close Warning alert/ })));
    expect(screen.queryByText(/The damaged file is kept as/)).toBeNull();
  });

  it('hides what measures the labels of charts, also after a dialog was closed', async () => {
    await open(healthy(), overview);
    const ruler = document.getElementById('recharts_measurement_span');
    // PatternFly changes the attribute of all children of the body.
    expect(ruler?.closest('[aria-hidden="true"]')).toBeTruthy();
    expect(ruler?.closest('[aria-hidden="true"]')?.parentElement).not.toBe(document.body);
  });

  it('shows a dead host as down with the age of its data, never as fine', async () => {
    await open(hostDown(), overview);
    const row = within(screen.getByRole('grid', { name: 'Hosts of prod-a' })).getByRole('row', {
      name: /kvm3/,
    });
    expect(within(row).getByText('Down')).toBeTruthy();
    expect(within(row).getByText(/^seen .* ago$/)).toBeTruthy();
    expect(within(row).queryByText('Online')).toBeNull();
  });

  it('puts a partition and a VM that runs twice before all other problems', async () => {
    await open(troubled(), overview);
    const panel = screen.getByRole('region', { name: 'What is wrong right now' });
    expect(within(panel).getByText('Hosts do not agree on who is in the cluster')).toBeTruthy();
    expect(within(panel).getByText('mail is running on kvm1 and kvm3 at the same time')).toBeTruthy();
  });

  it('reports that nothing is up to date once the core is unreachable', async () => {
    const bridge = await open(healthy(), overview);
    expect(screen.queryByText(/connection to Minime/i)).toBeNull();
    await act(async () => bridge.setLink(false));
    expect(screen.getAllByText(/connection to Minime/i).length).toBeGreaterThan(0);
    expect(screen.queryByText('Online')).toBeNull();
  });

  it.each([overview, '#/problems'])(
    'does not claim that all is well before a host has answered: %s',
    async (at) => {
      const snapshot = healthy();
      for (const host of snapshot.hosts) {
        host.connection = { state: 'connecting', since: 0 };
        host.entry.lastKnown = { nodeName: host.entry.id, cluster: { id: CLUSTER_ID, name: 'prod-a' } };
        host.sections = {};
      }
      await open(snapshot, at);
      expect(screen.queryByText(/^No problems|no quorum disks|0 VMs/)).toBeNull();
      expect(screen.getAllByText(/^Not up to date/).length).toBeGreaterThan(0);
    },
  );

  it('stays usable if a screen cannot be shown', async () => {
    const log = vi.spyOn(console, 'error').mockImplementation(() => undefined);
    const snapshot = recovered();
    // No calendar has this moment.
    for (const { sections } of snapshot.hosts)
      for (const event of sections.history?.events ?? []) event.at = 9e15;
    await open(snapshot, `#/clusters/${CLUSTER_ID}/history`);
    expect(screen.getByText(/^An unexpected error occurred/)).toBeTruthy();
    await act(async () => {
      window.location.hash = overview;
      window.dispatchEvent(new Event('hashchange'));
    });
    expect(screen.getByRole('grid', { name: 'Hosts of prod-a' })).toBeTruthy();
    log.mockRestore();
  });

  it('shows a change pushed by the core', async () => {
    const bridge = await open(healthy(), '#/hosts/kvm1');
    const vms =
      healthy().hosts[0]?.sections.vms?.vms.map((vm) => ({ ...vm, state: 'paused' as const })) ?? [];
    await act(async () =>
      bridge.emit('host.section', { hostId: 'kvm1', section: 'vms', at: 0, data: { vms } }),
    );
    expect(screen.getAllByText('paused')).toHaveLength(vms.length);
  });
});

describe('questions from a connection', () => {
  it('shows the fingerprint and sends the answer once', async () => {
    const bridge = await open(prompting(), '#/hosts', {
      'prompts.answer': ({ promptId }, core) => {
        core.emit('prompt.closed', { promptId });
        return {};
      },
    });
    expect(screen.getByText(/^SHA256:/)).toBeTruthy();
    await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Accept and connect' })));
    expect(bridge.calls.at(-1)).toEqual({
      name: 'prompts.answer',
      input: { promptId: 'p1', answer: { kind: 'host-key', accept: true } },
    });
    const password = screen.getByLabelText("admin@kvm9.example.net's password:");
    expect(password.getAttribute('type')).toBe('password');
    expect(screen.getByText('The password was not accepted.')).toBeTruthy();
    fireEvent.change(password, { target: { value: 'secret' } });
    await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Continue' })));
    expect(bridge.calls.at(-1)?.input).toEqual({
      promptId: 'p2',
      answer: { kind: 'secret', answers: ['secret'], remember: false },
    });
    expect(screen.queryByRole('dialog')).toBeNull();
  });
});

it('does not accept the keys of two hosts with a double click', async () => {
  const snapshot = prompting();
  const [first] = snapshot.prompts;
  if (first === undefined) throw new Error('no prompt');
  snapshot.prompts = [first, { ...first, id: 'p3', host: 'kvm8' }];
  const bridge = await open(snapshot, '#/hosts', {
    'prompts.answer': ({ promptId }, core) => {
      core.emit('prompt.closed', { promptId });
      return {};
    },
  });
  const accept = () => screen.getByRole('button', { name: 'Accept and connect' });
  for (let click = 0; click < 2; click++) await act(async () => fireEvent.click(accept()));
  expect(bridge.calls.filter(({ name }) => name === 'prompts.answer')).toHaveLength(1);
});

describe('adding a host', () => {
  it('keeps the input if a first cluster appears meanwhile', async () => {
    const bridge = await open(empty(), '#/');
    fireEvent.click(screen.getByRole('button', { name: 'Add your first host' }));
    const address = () => within(screen.getByRole('dialog')).getByLabelText<HTMLInputElement>(/^Address/);
    fireEvent.change(address(), { target: { value: 'kvm7' } });
    const [first] = healthy().hosts;
    if (first === undefined) throw new Error('no host');
    await act(async () => bridge.emit('host.added', first));
    await act(async () => void window.dispatchEvent(new Event('hashchange')));
    expect(address().value).toBe('kvm7');
  });

  it('keeps the input and shows why the core refused it', async () => {
    await open(bare(), '#/hosts', {
      'hosts.add': () => {
        throw new MinimeError({ kind: 'conflict', message: 'kvm7 is in the inventory already.' });
      },
    });
    fireEvent.click(screen.getByRole('button', { name: 'Add host' }));
    const dialog = screen.getByRole('dialog');
    const address = within(dialog).getByLabelText(/^Address/);
    fireEvent.change(address, { target: { value: 'kvm7' } });
    await act(async () => fireEvent.click(within(dialog).getByRole('button', { name: 'Add host' })));
    expect(within(dialog).getByText('kvm7 is in the inventory already.')).toBeTruthy();
    expect((address as HTMLInputElement).value).toBe('kvm7');
  });
});

describe('a deployment', () => {
  const link = () => screen.queryByRole('link', { name: 'Deploy' });

  it('that failed stays within reach although all its hosts have joined the cluster', async () => {
    await open(healthy(), overview);
    expect(link()).toBeNull();
    cleanup();
    window.sessionStorage.setItem('minime-deploy', JSON.stringify({ step: 'run', draft: {}, runId: 'o1' }));
    await open(healthy(), overview);
    expect(link()?.getAttribute('href')).toBe('#/deploy');
  });
});

describe('dangerous actions', () => {
  it('do not run before the name is typed in full', async () => {
    const bridge = await open(healthy(), overview, {
      'deploy.removeCluster': () => ({ operationId: 'o1' }),
    });
    fireEvent.click(screen.getByRole('button', { name: 'Cluster' }));
    await act(async () => fireEvent.click(await screen.findByRole('menuitem', { name: 'Remove cluster' })));
    const dialog = screen.getByRole('dialog');
    const remove = within(dialog).getByRole<HTMLButtonElement>('button', { name: 'Remove cluster' });
    const name = within(dialog).getByLabelText(/^To confirm/);
    fireEvent.change(name, { target: { value: 'prod' } });
    expect(remove.disabled).toBe(true);
    fireEvent.change(name, { target: { value: 'prod-a' } });
    await act(async () => fireEvent.click(remove));
    expect(bridge.calls.at(-1)).toEqual({
      name: 'deploy.removeCluster',
      input: { clusterId: CLUSTER_ID, confirm: 'prod-a' },
    });
  });
});
