// @vitest-environment happy-dom

import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Snapshot } from '../../../../contract/console-api/consoleApi.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { operation } from '../../../testing/fixtures/deployment.ts';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import type { Handlers, ScriptedBridge } from '../../../testing/scriptedBridge.ts';
import { selectInventory } from '../rows/inventory.ts';
import { ActionButtons } from './ActionButtons.tsx';
import { ChosenVms } from './ChosenVms.tsx';
import { VmActions } from './VmActions.tsx';
import { VmProblems } from './VmProblems.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

/** The list draws only rows that are in view, and in a test none are. */
function WebVms({ names }: { names: readonly string[] }) {
  const all = useConsole(selectInventory);
  const rows = all.filter(({ name }) => names.includes(name));
  return (
    <VmActions cluster={{ id: CLUSTER_ID }}>
      <VmProblems rows={rows} />
      <ChosenVms rows={rows} />
    </VmActions>
  );
}
function Buttons() {
  const row = useConsole(selectInventory).find(({ name }) => name === 'web-1');
  return (
    <VmActions cluster={{ id: CLUSTER_ID }}>
      {row === undefined ? null : <ActionButtons row={row} />}
    </VmActions>
  );
}
const open = async (snapshot: Snapshot, names = ['web-1'], more: Handlers = {}) =>
  await act(async () =>
    renderConsole(<WebVms names={names} />, snapshot, {
      'vm.power': () => ({ operationId: 'x' }),
      'operations.dismiss': () => ({}),
      ...more,
    }),
  );
const press = async (name: string | RegExp, role = 'button') =>
  await act(async () => fireEvent.click(screen.getByRole(role, { name })));

describe('working with VMs', () => {
  it('shuts down at once, but asks before it forces off', async () => {
    const { bridge } = await open(healthy());
    const asked = () => bridge.calls.filter(({ name }) => name === 'vm.power').map(({ input }) => input);
    await press('Actions for 1 selected VM');
    await press('Shut down', 'menuitem');
    const vms = [{ node: 'kvm2', uuid: 'uuid-web-1' }];
    expect(asked()).toEqual([{ clusterId: CLUSTER_ID, action: 'shut-down', vms }]);
    await press('Actions for 1 selected VM');
    await press('Force off…', 'menuitem');
    expect(asked()).toHaveLength(1);
    const dialog = screen.getByRole('dialog');
    expect(dialog.textContent).toContain('is lost');
    await act(async () => fireEvent.click(within(dialog).getByRole('button', { name: 'Force off web-1' })));
    expect(asked()[1]).toEqual({ clusterId: CLUSTER_ID, action: 'force-off', vms });
  });

  it('asks before it shuts down several VMs', async () => {
    const { bridge } = await open(healthy(), ['web-1', 'web-2']);
    const isOrdered = () => bridge.calls.some(({ name }) => name === 'vm.power');
    await press('Actions for 2 selected VMs');
    await press('Shut down…', 'menuitem');
    expect(isOrdered()).toBe(false);
    await press('Shut down 2 VMs');
    expect(isOrdered()).toBe(true);
  });

  it('starts several VMs where the planner places them, and shows that first', async () => {
    const snapshot = healthy();
    for (const vm of snapshot.hosts.flatMap(({ sections }) => sections.vms?.vms ?? []))
      if (vm.name.startsWith('web-')) vm.state = 'shut-off';
    const reason = '6 GiB too little memory';
    const { bridge } = await open(snapshot, ['web-1', 'web-2'], {
      'vm.startChoices': () => ({
        choices: [
          {
            host: null,
            starts: [{ uuid: 'uuid-web-1', host: 'kvm3' }],
            refused: [{ uuid: 'uuid-web-2', reason }],
          },
          { host: 'kvm1', starts: [], refused: [] },
        ],
      }),
      'vm.startOn': () => ({ operationId: 'x' }),
    });
    await press('Actions for 2 selected VMs');
    await press('Start on…', 'menuitem');
    const dialog = screen.getByRole('dialog');
    expect(dialog.textContent).toContain('kvm3: web-1');
    expect(dialog.textContent).toContain(`web-2 stays off: ${reason}.`);
    await act(async () => fireEvent.click(within(dialog).getByRole('button', { name: 'Start' })));
    const [vm] = bridge.calls.flatMap(({ name, input }) =>
      name === 'vm.startOn' ? (input as { vms: unknown[] }).vms : [],
    );
    expect(vm).toMatchObject({ uuid: 'uuid-web-1', name: 'web-1', to: 'kvm3' });
  });

  it('offers to force off a VM that ignores its shutdown', async () => {
    const error = { kind: 'timeout' as const, message: 'web-1 was asked to shut down and has not done so.' };
    const step = { id: 'uuid-web-1', host: 'kvm2', title: 'web-1', state: 'failed' as const, error };
    const failed = operation({
      id: 'x',
      kind: 'vm-power',
      title: 'Shut down web-1',
      state: 'failed',
      endedAt: 1,
      steps: [step],
    });
    await open({ ...healthy(), operations: [failed] });
    await press('Force off web-1…');
    expect(screen.getByRole('dialog').textContent).toContain('web-1 on kvm2');
  });
});

describe('a VM that another admin starts', () => {
  const starts = async (bridge: ScriptedBridge) => {
    const data = healthy().hosts.find(({ entry }) => entry.id === 'kvm2')?.sections.vms;
    await act(async () =>
      bridge.emit('host.section', { hostId: 'kvm2', section: 'vms', at: Date.now(), data }),
    );
  };
  const off = () => {
    const snapshot = healthy();
    for (const vm of snapshot.hosts.flatMap(({ sections }) => sections.vms?.vms ?? []))
      if (vm.name === 'web-1') vm.state = 'shut-off';
    return snapshot;
  };

  it('does not change the entries of an open menu', async () => {
    const { bridge } = await open(off());
    await press('Actions for 1 selected VM');
    await starts(bridge);
    expect(screen.getByRole('menuitem', { name: 'Start' })).toBeTruthy();
    expect(screen.queryByRole('menuitem', { name: 'Shut down' })).toBeNull();
  });

  it('is not shut down by a click that was meant to start it', async () => {
    vi.useFakeTimers();
    try {
      const { bridge } = await act(async () => renderConsole(<Buttons />, off()));
      expect(screen.getByRole<HTMLButtonElement>('button', { name: 'Start' }).disabled).toBe(false);
      await starts(bridge);
      const shutDown = screen.getByRole<HTMLButtonElement>('button', { name: 'Shut down' });
      expect(shutDown.disabled).toBe(true);
      await act(() => vi.advanceTimersByTimeAsync(1000));
      expect(shutDown.disabled).toBe(false);
    } finally {
      vi.useRealTimers();
    }
  });
});
