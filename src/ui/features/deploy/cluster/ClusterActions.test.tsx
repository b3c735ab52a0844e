// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import type { PlanStep } from '../../../../contract/deployment/deployment.ts';
import { CLUSTER_ID, clusterSection } from '../../../testing/fixtures/cluster.ts';
import { healthy, NAMES, watchdogsOnly } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { ClusterActions } from '../ClusterActions.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const content = (cluster) => <ClusterActions cluster={cluster} />;

const letIn: PlanStep = {
  id: 'n2/files/authorized_keys',
  host: 'kvm2',
  phase: 'files',
  title: 'Write which hosts may ask this one',
  destructive: false,
  action: { kind: 'file', path: '/x', mode: '0600', content: 'from="203.0.113.66"', change: 'changed' },
};

const ended = { startedAt: 1, endedAt: 2, steps: [], findings: [] };

const update = async (steps: PlanStep[]) => {
  const snapshot = healthy();
  snapshot.app.version = '0.2.0';
  const { bridge } = await act(async () =>
    renderConsole(content, snapshot, {
      'deploy.reviewUpdate': () => ({ id: 'r1', steps }),
      'deploy.updateHostProgram': () => ({ operationId: 'o1' }),
    }),
  );
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Update host program' })));
  return bridge;
};

it('updates at once if only the host program changes', async () => {
  expect((await update([])).calls.at(-1)).toMatchObject({
    name: 'deploy.updateHostProgram',
    input: { clusterId: CLUSTER_ID },
  });
});

it('first shows which hosts would get access, and applies only the changes that were shown', async () => {
  const bridge = await update([letIn]);
  expect(bridge.calls.at(-1)?.name).toBe('deploy.reviewUpdate');
  const dialog = within(screen.getByRole('dialog'));
  expect(dialog.getByText('Write which hosts may ask this one')).toBeTruthy();
  await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Update host program' })));
  expect(bridge.calls.at(-1)).toEqual({
    name: 'deploy.updateHostProgram',
    input: { clusterId: CLUSTER_ID, reviewed: 'r1' },
  });
});

it('offers the update if no host program speaks the protocol of this console, so that none reports anything', async () => {
  const snapshot = healthy();
  snapshot.app.version = '0.2.0';
  for (const host of snapshot.hosts) {
    const nodeName = host.sections.system?.nodeName ?? '';
    host.entry = { ...host.entry, lastKnown: { nodeName, cluster: { id: CLUSTER_ID, name: 'prod' } } };
    host.connection = { state: 'version-mismatch', since: 0, vmclVersion: '0.1.0' };
    host.sections = {};
  }
  const { bridge } = await act(async () =>
    renderConsole(content, snapshot, { 'deploy.reviewUpdate': () => ({ id: 'r1', steps: [letIn] }) }),
  );
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Update host program' })));
  expect(bridge.calls.at(-1)).toMatchObject({
    name: 'deploy.reviewUpdate',
    input: { clusterId: CLUSTER_ID },
  });
});

it.each([
  ['has other content under the same version', [{ program: 'different' }], 1],
  ['speaks another protocol under the same version', [{ state: 'version-mismatch' }], 1],
  ['speaks a newer protocol', [{ state: 'version-mismatch', program: 'newer' }], 0],
  ['is older, and another is newer', [{ vmclVersion: '0.0.1' }, { vmclVersion: '9.0.0' }], 0],
] as const)('offers an update, but no downgrade, if a host program %s', async (_what, changes, buttons) => {
  const snapshot = healthy();
  for (const [index, host] of snapshot.hosts.entries())
    host.connection = { ...host.connection, ...[...changes][index] };
  await act(async () => renderConsole(content, snapshot));
  expect(screen.queryAllByRole('button', { name: 'Update host program' })).toHaveLength(buttons);
});

it.each([
  ['failed', 1],
  ['done', 0],
] as const)('offers the update again if the last one %s, only then', async (state, buttons) => {
  const snapshot = healthy();
  const clusterName = snapshot.hosts[0]?.sections.cluster?.name ?? '';
  snapshot.operations = [
    { ...{ id: 'o1', kind: 'update-host-program', title: 'Update', clusterName, state }, ...ended },
  ];
  await act(async () => renderConsole(content, snapshot));
  expect(screen.queryAllByRole('button', { name: 'Update host program' })).toHaveLength(buttons);
});

it('offers the update if a host lacks the rules for SELinux', async () => {
  const snapshot = healthy();
  snapshot.hosts[1]?.sections.system?.problems.push({
    id: 'confinement-rules-missing',
    severity: 'warning',
    title: 'No rules',
  });
  await act(async () => renderConsole(content, snapshot));
  expect(screen.queryAllByRole('button', { name: 'Update host program' })).toHaveLength(1);
});

it('offers its actions unless all hosts are read-only here, no matter whose view is shown', async () => {
  const snapshot = healthy();
  const [first, ...others] = snapshot.hosts;
  if (first !== undefined) first.entry.readOnly = true;
  await act(async () => renderConsole(content, snapshot));
  expect(screen.getByRole('button', { name: 'Verify' })).toBeTruthy();
  cleanup();
  for (const { entry } of others) entry.readOnly = true;
  await act(async () => renderConsole(content, snapshot));
  expect(screen.queryByRole('button', { name: 'Verify' })).toBeNull();
});

it('does not say during a pause that two hosts lack a witness', async () => {
  const snapshot = structuredClone(healthy());
  snapshot.hosts.length = 2;
  for (const { sections } of snapshot.hosts) {
    sections.cluster.members.length = 2;
    sections.cluster.pause = { reason: 'admin', phase: 'paused', since: 0, until: 0, without: [] };
  }
  await act(async () => renderConsole(content, snapshot));
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Cluster' })));
  expect(screen.getAllByText(/witness/).map((item) => item.textContent)).toEqual(['Change the witness']);
});

it('still shows the host that was selected for a fence test if that host goes down', async () => {
  const { bridge } = await act(async () => renderConsole(content, healthy()));
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Cluster' })));
  await act(async () => fireEvent.click(screen.getByRole('menuitem', { name: /^Test fencing/ })));
  const select = within(screen.getByRole('dialog')).getByRole<HTMLSelectElement>('combobox');
  fireEvent.change(select, { target: { value: 'kvm3' } });
  const data = (hostId: string) => clusterSection(hostId, NAMES, ['kvm3']);
  await act(async () => {
    for (const hostId of ['kvm1', 'kvm2'])
      bridge.emit('host.section', { hostId, section: 'cluster', at: Date.now(), data: data(hostId) });
  });
  expect(select.value).toBe('kvm3');
});

it('tests the watchdog of an empty host, and says why it refuses others', async () => {
  const snapshot = watchdogsOnly();
  delete snapshot.hosts[0].sections.cluster.fencing.watchdog.device;
  const { bridge } = await act(async () =>
    renderConsole(content, snapshot, { 'deploy.watchdogTest': () => ({ operationId: 'o1' }) }),
  );
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Cluster' })));
  await act(async () => fireEvent.click(screen.getByRole('menuitem', { name: 'Test the watchdog' })));
  const dialog = within(screen.getByRole('dialog'));
  const select = dialog.getByRole<HTMLSelectElement>('combobox');
  expect(select.value).toBe('kvm3');
  for (const [value, remedy] of [
    ['kvm1', /Turn on the hardware watchdog/],
    ['kvm2', /Put kvm2 into maintenance/],
  ] as const) {
    fireEvent.change(select, { target: { value } });
    expect(dialog.getByText(remedy)).toBeTruthy();
    expect(dialog.queryByRole('textbox')).toBeNull();
  }
  fireEvent.change(select, { target: { value: 'kvm3' } });
  fireEvent.change(dialog.getByRole('textbox'), { target: { value: 'kvm3' } });
  await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Reset kvm3' })));
  expect(bridge.calls).toContainEqual({
    name: 'deploy.watchdogTest',
    input: { clusterId: CLUSTER_ID, target: 'kvm3', confirm: 'kvm3' },
  });
});
