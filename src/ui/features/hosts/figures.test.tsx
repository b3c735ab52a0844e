// @vitest-environment happy-dom
import { act, cleanup, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { policySchema } from '../../../contract/cluster/policy.ts';
import { restarted } from '../../testing/fixtures/atWork.ts';
import { editedPolicy } from '../../testing/fixtures/policy.ts';
import { healthy, hostDown, storageFull } from '../../testing/fixtures/scenarios.ts';
import { esxiFailed } from '../../testing/fixtures/vmware.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { VmStoragePanel } from '../overview/VmStoragePanel.tsx';
import { usePolicyHosts } from '../priorities/members.ts';
import { ThresholdsTab } from '../priorities/settings/ThresholdsTab.tsx';
import { VmPage } from '../vms/page/VmPage.tsx';
import { ClusterHostsScreen } from './ClusterHostsScreen.tsx';
import { HostScreen } from './HostScreen.tsx';
import { VmwareHostScreen } from './VmwareHostScreen.tsx';

afterEach(cleanup);

const show = (content, snapshot, handlers = {}) => act(() => renderConsole(content, snapshot, handlers));
const meters = (root = document) =>
  [...root.querySelectorAll('[role=meter]')].map((meter) => meter.getAttribute('aria-label'));

it.each([
  ['kvm3', 'kvm1', hostDown],
  ['esxi-1', 'esxi-2', esxiFailed],
])('the list of hosts has no load and no boot time of %s, which is not online', async (dead, alive, make) => {
  await show((cluster) => <ClusterHostsScreen cluster={cluster} />, make());
  const rowOf = (name) => screen.getByText(name, { selector: 'td a, td a *' }).closest('tr');
  const cells = (name) =>
    ['CPU', 'Memory', 'Booted'].map(
      (label) => rowOf(name).querySelector(`[data-label=${label}]`).textContent,
    );
  expect(cells(dead)).toEqual(['–', '–', '']);
  expect(cells(alive).join()).toMatch(/%.*free.*ago/);
});

it.each([
  ['kvm1', true],
  ['kvm3', false],
])('the page of %s has latencies, use of disks and a boot time: %s', async (hostId, isOnline) => {
  await show(<HostScreen hostId={hostId} />, hostDown());
  const { textContent } = document.body;
  expect([/\d ms/.test(textContent), textContent.includes('Booted'), meters().length > 0]).toEqual(
    Array(3).fill(isOnline),
  );
});

it('does not call a VM unprotected that is down with its host and waits to restart', async () => {
  await show(<HostScreen hostId="kvm3" />, hostDown());
  expect(screen.getByText('files').closest('tr').textContent).not.toContain('unprotected');
});

it('shows the use of storage only while a host that is online reports it', async () => {
  const snapshot = structuredClone(storageFull());
  snapshot.hosts[2].connection.state = 'reconnecting';
  await show((cluster) => <VmStoragePanel cluster={cluster} />, snapshot);
  expect(meters()).toEqual(['Use of /srv/vms']);
  cleanup();
  await show((cluster) => <VmwareHostScreen cluster={cluster} name="esxi-1" />, esxiFailed());
  expect(meters()).toHaveLength(1);
});

it('compares the thresholds only with the load of hosts that are online', async () => {
  const policy = policySchema.parse(editedPolicy());
  const Thresholds = ({ cluster }) => (
    <ThresholdsTab policy={policy} hosts={usePolicyHosts(cluster)} readOnly change={() => undefined} />
  );
  await show((cluster) => <Thresholds cluster={cluster} />, restarted());
  expect(meters().join()).toMatch(/kvm2/);
  expect(meters().join()).not.toMatch(/kvm3/);
});

it.each([
  [0, 'CPU use: 50 %'],
  [600_000, 'CPU use: '],
])(
  'shows the CPU use of a VM as a share of its vCPUs, with a last sample %i ms old',
  async (age, caption) => {
    const snapshot = structuredClone(healthy());
    snapshot.hosts[0].sections.load.vms['uuid-mail'].cpuPercent = 200;
    const samples = [{ at: Date.now() - age, cpuPercent: 200, memoryUsed: 1 }];
    await show((cluster) => <VmPage cluster={cluster} uuid="uuid-mail" />, snapshot, {
      'hosts.loadHistory': () => ({ samples }),
    });
    expect(document.body.textContent).toMatch(/4 vCPU, 8(\.0)? GiB of memory, CPU use 50 %/);
    expect(document.querySelector('.mm-chart').getAttribute('aria-label')).toBe(caption);
  },
);
