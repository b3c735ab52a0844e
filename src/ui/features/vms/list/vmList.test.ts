import { describe, expect, it } from 'vitest';
import { applySnapshot } from '../../../store/reduce.ts';
import { initialState } from '../../../store/state.ts';
import { matches } from '../../../store/useClusterVms.ts';
import { failedOver, recovered, unfenced } from '../../../testing/fixtures/failovers.ts';
import { healthy, troubled } from '../../../testing/fixtures/scenarios.ts';
import { selectInventory, statusDuring } from '../rows/inventory.ts';
import { vmColumns } from '../texts/list.ts';
import { inView, sortRows } from './vmList.ts';

const state = applySnapshot(initialState(), healthy());
const rows = selectInventory(state);
const namesOf = (list: typeof rows) => list.map((row) => row.name);

describe('the list of virtual machines', () => {
  it('finds all words of the filter in names and hosts, in any case', () => {
    expect(namesOf(rows.filter((row) => matches(row, 'KVM1 mai')))).toEqual(['mail']);
    expect(namesOf(rows.filter((row) => matches(row, 'süd')))).toEqual(['Büro "Süd"']);
    expect(rows.filter((row) => matches(row, '  '))).toHaveLength(rows.length);
  });

  it('shows what needs attention', () => {
    expect(namesOf(rows.filter((row) => inView(row, 'unprotected')))).toEqual(['gpu-render', 'test-iso']);
    expect(rows.filter((row) => inView(row, 'not-current'))).toEqual([]);
    expect(namesOf(rows.filter((row) => !inView(row, 'running')))).toEqual(['build-agent', 'test-iso']);
  });

  it('shows VMs that no host could start as down, not as unprotected', () => {
    const after = selectInventory(applySnapshot(initialState(), failedOver()));
    expect(namesOf(after.filter((row) => inView(row, 'down'))).sort()).toEqual([
      'crm',
      'data-warehouse',
      'print',
    ]);
    // The VMs of the two other hosts are all unprotected: the next failure would cost the quorum.
    const others = after.filter((row) => !inView(row, 'unprotected'));
    expect(namesOf(others).sort()).toEqual(['crm', 'data-warehouse', 'old-wiki', 'print']);
  });

  it('does not count a VM as running while its host is silent', () => {
    const silent = selectInventory(applySnapshot(initialState(), unfenced())).filter(({ live }) => !live);
    expect(namesOf(silent)).toEqual(['monitoring', 'files', 'test-iso']);
    expect(namesOf(silent.filter((row) => inView(row, 'running') || inView(row, 'paused')))).toEqual([]);
  });

  it('shows a VM that moved as away from home, even if it is off', () => {
    const snapshot = recovered();
    for (const { sections } of snapshot.hosts)
      for (const vm of sections.vms?.vms ?? []) if (vm.name === 'files') vm.state = 'shut-off';
    const away = selectInventory(applySnapshot(initialState(), snapshot)).filter((row) =>
      inView(row, 'away'),
    );
    expect(away.map(({ name, state }) => [name, state])).toEqual([
      ['monitoring', 'running'],
      ['files', 'shut-off'],
    ]);
  });

  it('sorts vm9 before vm10', () => {
    const list = ['vm10', 'vm9', 'VM1'].flatMap((name) =>
      rows[0] === undefined ? [] : [{ ...rows[0], name }],
    );
    expect(namesOf(sortRows(list, { column: 'name', direction: 'asc' }, {}))).toEqual(['VM1', 'vm9', 'vm10']);
  });

  it('sorts by memory and by measured CPU use', () => {
    expect(namesOf(sortRows(rows, { column: 'memory', direction: 'desc' }, {}))[0]).toBe('erp-db');
    const [busiest] = sortRows(rows, { column: 'cpu', direction: 'desc' }, state.sections.load);
    const share = ({ reporterId, uuid, vcpus }) =>
      (state.sections.load[reporterId]?.vms[uuid]?.cpuPercent ?? -1) / vcpus;
    expect(share(busiest)).toBe(Math.max(...rows.map(share)));
  });

  it.each(vmColumns)('sorts by %s without losing a row', (column) =>
    expect(namesOf(sortRows(rows, { column, direction: 'asc' }, state.sections.load)).sort()).toEqual(
      namesOf(rows).sort(),
    ),
  );

  it('shows what an admin is doing to a VM until its host reports the result', () => {
    const words = (name: string, action: 'start' | 'shut-down') =>
      rows.filter((row) => row.name === name).map((row) => statusDuring(row, action).word);
    const off = rows.find(({ state: is }) => is === 'shut-off')?.name ?? '';
    expect([words(off, 'start'), words(off, 'shut-down')]).toEqual([['starting'], ['shut off']]);
    expect([words('web-1', 'start'), words('web-1', 'shut-down')]).toEqual([['running'], ['shutting down']]);
  });

  it('reports a VM that runs on two hosts as an error', () => {
    const twice = selectInventory(applySnapshot(initialState(), troubled())).find(
      (row) => row.name === 'mail',
    );
    expect(twice?.status).toEqual({
      tone: 'error',
      word: 'running on 2 hosts',
    });
  });
});
