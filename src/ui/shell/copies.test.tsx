// @vitest-environment happy-dom

import { act, cleanup, fireEvent, render, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import type { Snapshot } from '../../contract/console-api/consoleApi.ts';
import { MinimeError } from '../../contract/errors.ts';
import { selectVmRows } from '../../health/site/vms.ts';
import { selectVmware } from '../../health/site/vmware.ts';
import { offeredActions } from '../features/vms/actions/targets.ts';
import { selectInventory } from '../features/vms/rows/inventory.ts';
import { createConsoleClient } from '../store/consoleClient.ts';
import { applySnapshot } from '../store/reduce.ts';
import { initialState } from '../store/state.ts';
import { storedIn } from '../testing/fixtures/backups.ts';
import { CLUSTER_ID } from '../testing/fixtures/cluster.ts';
import { backedUpHostDown, copyPreview, outdatedCopies } from '../testing/fixtures/copies.ts';
import { failedOver } from '../testing/fixtures/failovers.ts';
import { connection, vm } from '../testing/fixtures/hosts.ts';
import { vmware } from '../testing/fixtures/vmware.ts';
import { type Handlers, ScriptedBridge } from '../testing/scriptedBridge.ts';
import { giveHeights, openMenu, rowOf } from '../testing/steps.ts';
import { App } from './App.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

async function open(place: string, handlers: Handlers = {}, snapshot = outdatedCopies()) {
  window.location.hash = `#/clusters/${CLUSTER_ID}/${place}`;
  const bridge = new ScriptedBridge(snapshot, {
    'copies.preview': () => copyPreview,
    'copies.decide': () => ({}),
    'copies.stop': () => ({}),
    ...handlers,
  });
  await act(async () => render(<App client={createConsoleClient(bridge)} />));
  return (name: string) => bridge.calls.filter((call) => call.name === name).map(({ input }) => input);
}
const press = (text: string, inside: HTMLElement | null = document.body) =>
  act(async () => fireEvent.click(within(inside as HTMLElement).getByText(text)));

function shown(snapshot: Snapshot, name: string) {
  const rows = selectInventory(applySnapshot(initialState(), snapshot)).filter((row) => row.name === name);
  const nodes = offeredActions(rows, new Map()).flatMap(({ targets }) => targets.map(({ node }) => node));
  return { words: rows.map((row) => row.status.word), actsOn: [...new Set(nodes)] };
}

it('counts and acts on the copy that is the VM, never on an outdated one', () => {
  const snapshot = outdatedCopies();
  expect(shown(snapshot, 'web-2')).toEqual({ words: ['running'], actsOn: ['kvm2'] });
  expect(shown(snapshot, 'wiki')).toEqual({ words: ['outdated copy'], actsOn: [] });
  const state = applySnapshot(initialState(), snapshot);
  expect(selectVmRows(state).map(({ name }) => name)).not.toContain('wiki');
  expect(selectVmware(state)[CLUSTER_ID]?.vms.map(({ name }) => name)).not.toContain('mail');
});

it('does not let an outdated copy stand in for a VM that is off, out of reach or down with its host', () => {
  const off = outdatedCopies();
  for (const each of off.hosts[1]?.sections.vms?.vms ?? []) each.state = 'shut-off';
  expect(shown(off, 'web-2')).toEqual({ words: ['shut off'], actsOn: ['kvm2'] });
  const silent = outdatedCopies();
  Object.assign(silent.hosts[1] ?? {}, { connection: connection({ state: 'reconnecting' }) });
  expect(shown(silent, 'web-2')).toEqual({ words: ['was running'], actsOn: [] });
  const dead = failedOver();
  dead.hosts[1]?.sections.vms?.vms.push(vm('old-wiki', { copy: { id: 'kvm:', standing: 'outdated' } }));
  expect(shown(dead, 'old-wiki')).toEqual({ words: ['shut off'], actsOn: ['kvm1'] });
});

it('starts neither of two disputed copies', () => {
  const snapshot = outdatedCopies();
  for (const { sections, entry } of snapshot.hosts.slice(1))
    sections.vms?.vms.push(
      vm('shop', { state: 'shut-off', copy: { id: `kvm:${entry.id}`, standing: 'disputed' } }),
    );
  expect(shown(snapshot, 'shop')).toEqual({ words: ['disputed copy'], actsOn: [] });
});

it('makes a copy the VM only after a preview, with its generation', async () => {
  const preview = vi
    .fn<() => typeof copyPreview>(() => copyPreview)
    .mockImplementationOnce(() => {
      throw new MinimeError({ kind: 'conflict', message: 'The VM web-1 runs on kvm2.' });
    });
  const asked = await open('overview', { 'copies.preview': preview });
  expect(document.body.textContent).toContain('1 with only an outdated copy');
  await press('Make it the VM…', screen.getByText('kvm1 has an outdated copy of web-1').closest('li'));
  expect(screen.getByRole('dialog').textContent).toContain('runs on kvm2');
  await press('Make it the VM');
  expect(asked('copies.decide')).toEqual([]);
  await press('Check again');
  expect(screen.getByRole('dialog').textContent).toContain('web-1 loses all');
  await press('Make it the VM');
  expect(asked('copies.decide')).toMatchObject([
    { node: 'kvm1', what: 'choose', generation: 'g1', copy: { id: 'kvm:', uuid: 'uuid-web-1' } },
  ]);
});

it.each(['overview', 'hosts'])('counts no outdated copy as a VM of its host: %s', async (place) => {
  const counts = async (snapshot: Snapshot) => {
    await open(place, {}, snapshot);
    const cells = [...document.querySelectorAll('td[data-label*="VMs"]')].map((cell) => cell.textContent);
    cleanup();
    return cells;
  };
  const without = await counts(vmware());
  expect(without).not.toEqual([]);
  expect(await counts(outdatedCopies())).toEqual(without);
});

it('shuts an outdated copy down while the VM runs', async () => {
  const asked = await open('vms/uuid-web-2');
  await press('Shut down this copy…');
  await press('Shut down this copy');
  expect(asked('copies.stop')).toMatchObject([{ node: 'kvm1', action: 'shut-down', copy: { host: 'kvm1' } }]);
  expect(asked('vm.power')).toEqual([]);
});

it('offers no start for an outdated copy on VMware, and removes it through the keeper', async () => {
  giveHeights();
  const asked = await open('vms');
  expect(rowOf('mail')).toMatch(/outdated copy.*esxi-2.*replaced/);
  expect(await openMenu('mail')).not.toContain('Start');
  await press('Remove this copy…');
  await press('Remove this copy');
  expect(asked('copies.decide')).toMatchObject([{ node: 'kvm1', what: 'discard', copy: { host: 'esxi-2' } }]);
});

it('leads to the restore points of a dead host whose backups this console has never seen', async () => {
  await open(
    'backups',
    {
      'backups.stored': ({ folder }) => {
        const stored = storedIn(folder);
        return {
          ...stored,
          vms: stored.vms.slice(0, 1).map((each) => ({ ...each, uuid: 'uuid-old-wiki', name: 'old-wiki' })),
        };
      },
    },
    backedUpHostDown(),
  );
  expect(screen.getByText('On hosts that are down').closest('section')?.querySelector('a')?.href).toContain(
    'uuid-old-wiki',
  );
});

it.each([
  [false, true],
  [true, false],
])('the VMs of a dead host have shared disks: %s, so a restore is offered: %s', async (shared, isOffered) => {
  const snapshot = backedUpHostDown();
  const rows = snapshot.hosts[0]?.sections.backups?.vms ?? [];
  for (const each of snapshot.hosts[2]?.sections.vms?.vms ?? []) {
    each.disks = [{ target: 'vda', source: '/vms/disk.qcow2', shared }];
    each.protection = { protected: shared, findings: [] };
    rows.push(...rows.slice(0, 1).map((row) => ({ ...row, uuid: each.uuid, name: each.name })));
  }
  await open('overview', {}, snapshot);
  expect(screen.queryAllByText('Restore data-warehouse from its backup').length > 0).toBe(isOffered);
});
