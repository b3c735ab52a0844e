// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { selectHosts } from '../../../../health/site/hosts.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { changeHandlers } from '../../../testing/fixtures/changes.ts';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { policySection } from '../../../testing/fixtures/policy.ts';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { vmware } from '../../../testing/fixtures/vmware.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { HostButtons } from './HostButtons.tsx';
import { HostMenu } from './HostMenu.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

function Shown({ as: Actions }: { as: typeof HostMenu | typeof HostButtons }) {
  const host = useConsole(selectHosts).kvm2;
  const [cluster = null] = useConsole(selectClusters);
  return host === undefined ? null : <Actions host={host} cluster={cluster} />;
}

const press = async (name: string, role = 'button') =>
  await act(async () => fireEvent.click(screen.getByRole(role, { name })));
const items = () => screen.getAllByRole('menuitem').map(({ textContent }) => textContent);

it('shows the most important actions at the top of the page, and the others in a menu', async () => {
  await act(async () => await renderConsole(<Shown as={HostButtons} />, healthy()));
  const buttons = screen.getAllByRole('button').map(({ textContent }) => textContent);
  expect(buttons).toEqual(['Enter maintenance', 'Host']);
  await press('Host');
  expect(items()).toEqual([
    ...['Sync now', 'Reboot', 'Shut down', 'Disconnect'],
    ...['Remove from cluster', 'Remove from console'],
  ]);
});

it('names the VMs that nobody looks after once their host is removed', async () => {
  await act(async () => await renderConsole(<Shown as={HostButtons} />, healthy(), changeHandlers()));
  await press('Host');
  await press('Remove from cluster', 'menuitem');
  expect((await screen.findByText(/^Minime will neither restart/)).textContent).toContain(
    'if they go down: web-1, web-2, Büro "Süd", gpu-render.',
  );
});

it('first offers to connect if there is no connection, and nothing that needs one', async () => {
  const snapshot = healthy();
  const lost = snapshot.hosts.find(({ entry }) => entry.id === 'kvm2');
  if (lost !== undefined) lost.connection = { state: 'failed', since: 0 };
  await act(async () => await renderConsole(<Shown as={HostButtons} />, snapshot));
  const buttons = screen.getAllByRole('button').map(({ textContent }) => textContent);
  expect(buttons).toEqual(['Connect now', 'Host']);
  await press('Host');
  expect(items()).toEqual(['Remove from cluster', 'Remove from console']);
});

it('says what happens to the VMs before a reboot, and shuts them down only if told to', async () => {
  const site = structuredClone(vmware());
  site.hosts[1].entry.address = site.hosts[0].sections.vmware.settings.hosts[0].address;
  const answers = { 'host.power': () => ({ operationId: 'x' }) };
  const { bridge } = await act(() => renderConsole(<Shown as={HostMenu} />, site, answers));
  await press('Actions for kvm2');
  await press('Reboot', 'menuitem');
  const { textContent } = screen.getByRole('dialog');
  expect(textContent).toContain('4 running VMs. Each one that can move is migrated');
  expect(textContent).toMatch(/in Workstation yourself: .*crm/);
  expect(textContent).toContain('1 VM cannot be migrated: gpu-render');
  expect(screen.getByRole<HTMLButtonElement>('button', { name: 'Reboot kvm2' }).disabled).toBe(true);
  await press('Reboot even if VMs are still running on it', 'checkbox');
  await press('Reboot kvm2');
  expect(bridge.calls.at(-1)).toEqual({
    name: 'host.power',
    input: { clusterId: CLUSTER_ID, node: 'kvm2', action: 'reboot', withVms: true },
  });
});

it('does not turn an open dialog into its opposite if another admin is faster', async () => {
  const { bridge } = await act(
    async () =>
      await renderConsole(<Shown as={HostButtons} />, healthy(), { 'maintenance.enter': () => ({}) }),
  );
  await press('Enter maintenance');
  const data = policySection(null, { maintenance: { kvm2: { since: 1 } } });
  await act(async () => {
    for (const hostId of ['kvm1', 'kvm2', 'kvm3'])
      bridge.emit('host.section', { hostId, section: 'policy', at: Date.now() + 1000, data });
  });
  expect(screen.getByRole('dialog').textContent).toContain('Enter maintenance');
  expect(screen.getByRole('dialog').textContent).not.toContain('Leave maintenance');
});

it('names the VMs that a maintenance leaves unprotected, because their replicas are on that host', async () => {
  const snapshot = healthy();
  const [one, other] = snapshot.hosts[0].sections.vms.vms;
  const [own] = snapshot.hosts[1].sections.vms.vms;
  for (const [vm, replicaOn] of [
    [one, 'kvm2'],
    [other, 'kvm3'],
    [own, 'kvm1'],
  ])
    vm.protection = { ...vm.protection, replicated: true, replicaOn };
  await act(async () => await renderConsole(<Shown as={HostButtons} />, snapshot));
  await press('Enter maintenance');
  const [, names] = /unprotected until the maintenance ends. That applies to (.*?)\.No/.exec(
    screen.getByRole('dialog').textContent,
  );
  expect([one, other, own].map(({ name }) => names.includes(name))).toEqual([true, false, true]);
});

it('keeps an open dialog while the link to the host drops', async () => {
  const { bridge } = await act(async () => await renderConsole(<Shown as={HostButtons} />, healthy()));
  await press('Enter maintenance');
  await act(async () => bridge.setLink(false));
  expect(screen.getByRole('dialog').textContent).toContain('Enter maintenance');
});

it.each([true, false])(
  'warns of the last vote before a reboot only if the witness is lost: %s',
  async (isLost) => {
    const snapshot = healthy();
    for (const { sections } of snapshot.hosts)
      if (sections.cluster) sections.cluster.witness = { address: 'w.lan', votes: !isLost };
    await act(async () => await renderConsole(<Shown as={HostButtons} />, snapshot));
    await press('Host');
    await press('Reboot', 'menuitem');
    const { textContent } = await screen.findByRole('dialog');
    expect(
      /The witness w.lan does not vote. Without kvm2 as well, the cluster has no quorum/.test(textContent),
    ).toBe(isLost);
  },
);
