import { expect, it } from 'vitest';
import { selectBackups } from '../../../health/site/backups.ts';
import { backedUp, ratesOverTime } from '../../testing/fixtures/backups.ts';
import { MiB } from '../../testing/fixtures/hosts.ts';
import { applyEvent, applySnapshot } from '../reduce.ts';
import { initialState } from '../state.ts';

it('shows the limit of a task that its job throttles', () => {
  const [backups] = Object.values(selectBackups(applySnapshot(initialState(), backedUp())));
  const limits = backups?.tasks.map(({ vm, limit }) => [vm.name, limit]);
  expect(limits).toEqual([
    ['files', 100 * MiB],
    ['monitoring', 100 * MiB],
    ['web-1', undefined],
  ]);
});

it('remembers the rates of tasks until their host is removed, even if the link to the core was lost', () => {
  const from = backedUp();
  const running = ratesOverTime(from).reduce(
    (state, { at, hostId, data }, sequence) =>
      applyEvent(state, { sequence, name: 'host.section', data: { hostId, section: 'backups', at, data } }),
    applySnapshot(initialState(), from),
  );
  const [hostId = ''] = Object.keys(running.taskRates);
  expect(running.taskRates[hostId]?.['files-back-up']).toHaveLength(40);
  const again = applySnapshot(running, from);
  expect(again.taskRates).toEqual(running.taskRates);
  const removed = applyEvent(again, { sequence: 99, name: 'host.removed', data: { hostId } });
  expect(removed.taskRates).toEqual({});
});
