import { expect, test, vi } from 'vitest';
import { setPhase } from './phase.ts';
import type { Phase, RoundVm } from './roundVm.ts';

function change(from: Phase, to: Phase) {
  const log = { info: vi.fn<() => void>(), warn: vi.fn<() => void>(), error: vi.fn<() => void>() };
  const vm = { uuid: 'u', name: 'db', phase: from } as RoundVm;
  setPhase(log, vm, to, 'the reason');
  return { vm, log };
}

test('logs each change with its reason', () => {
  const { vm, log } = change('planned', 'starting');
  expect(vm.phase).toBe('starting');
  expect(log.info.mock.calls).toEqual([[{ uuid: 'u' }, 'db: planned -> starting: the reason']]);
  expect(log.error).not.toHaveBeenCalled();
});

test('logs nothing if the phase stays', () => {
  expect(change('down', 'down').log.info).not.toHaveBeenCalled();
});

test.each(['to-check', 'to-plan', 'down', 'running', 'elsewhere', 'refused', 'not-wanted'] as const)(
  'reports a start of a VM that is %s as a defect',
  (from) => {
    expect(change(from, 'starting').log.error).toHaveBeenCalledWith(
      { uuid: 'u', error: new Error(`A VM cannot go from ${from} to starting.`) },
      `db: ${from} -> starting: the reason`,
    );
  },
);
