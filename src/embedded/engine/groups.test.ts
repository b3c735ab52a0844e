import { expect, it } from 'vitest';
import { VirtualClock } from '../testing/virtualClock.ts';
import { Boot } from '../world/boot.ts';
import { Groups } from './groups.ts';

it('forgets that a disk could not be unmounted once its host is off', async () => {
  const clock = new VirtualClock();
  const first = new Boot('n1', 1, 0);
  const second = new Boot('n2', 1, 0);
  let candidates = [first];
  const groups = new Groups({
    clock,
    homes: ['n1'],
    resources: {
      mount: async () => undefined,
      check: async () => undefined,
      startAgent: async () => undefined,
      stopAgent: async () => undefined,
      unmount: () => Promise.reject(new Error('target is busy')),
    },
    candidates: () => candidates,
    inDoubt: () => false,
    hasQuorum: () => true,
    managed: () => true,
    tell: () => undefined,
    onChange: () => undefined,
  });
  groups.settle();
  await clock.runUntil(1000);
  candidates = [second];
  groups.settle();
  await clock.runUntil(2000);
  expect(groups.failures).toMatchObject([{ resource: 'quorum-disk-n1', operation: 'stop', node: 'n1' }]);
  first.life.end();
  groups.settle();
  await clock.runUntil(3000);
  expect(groups.failures).toEqual([]);
  expect(groups.placement('n1')).toMatchObject({ on: second, state: 'started' });
});

it.each(['retryStart', 'cleanUp'])('%s also ends the block that a failed stop has caused', async (call) => {
  const clock = new VirtualClock();
  const boot = new Boot('n1', 1, 0);
  let isStalled = true;
  const access = async () => {
    if (isStalled) throw new Error('the disk does not answer');
  };
  const nothing = async () => undefined;
  const groups = new Groups({
    clock,
    homes: ['n1'],
    resources: { mount: access, unmount: access, check: nothing, startAgent: nothing, stopAgent: nothing },
    candidates: () => [boot],
    inDoubt: () => false,
    hasQuorum: () => true,
    managed: () => true,
    tell: () => undefined,
    onChange: () => undefined,
  });
  groups.settle();
  await clock.runUntil(1000);
  expect(groups.failures.map(({ operation }) => operation)).toEqual(['start', 'stop']);
  isStalled = false;
  if (call === 'retryStart') groups.retryStart('quorum-disk-n1');
  else groups.cleanUp();
  await clock.runUntil(2000);
  expect(groups.failures).toEqual([]);
  expect(groups.placement('n1')).toMatchObject({ on: boot, state: 'started' });
});
