import { expect, it } from 'vitest';
import { notProvedByTrials } from './vmObstacles.ts';

const onDevice = [{ id: 'vm-disk-unknown', severity: 'warning', title: '' }];
const passed = { obstacles: [], leftOut: [] };

it.each([
  ['a plain VM that is new', [], [], true],
  ['a VM on a device that no host has tried', onDevice, [], false],
  ['a VM on a device that a host has found', onDevice, [passed], true],
  ['a VM that has only failed so far', [], [{ ...passed, obstacles: [{ title: 'no bridge' }] }], false],
  ['a VM of which each trial left something out', [], [{ ...passed, leftOut: ['leases'] }], false],
])('judges %s', (_, findings, trials, isProved) => {
  expect(
    notProvedByTrials(
      findings,
      trials.map((trial) => ({ host: 'n2', trial })),
    ) === null,
  ).toBe(isProved);
});
