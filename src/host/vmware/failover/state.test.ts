import { expect, it } from 'vitest';
import { emptyState, fromStored, storedStateSchema, toStored } from './state.ts';

const vm = {
  uuid: 'u',
  id: 'u',
  name: 'web',
  vmx: '/web.vmx',
  memory: 1,
  vcpus: 1,
  networks: [],
  from: 'e1',
  incident: 'i',
  since: 1,
  failedOn: [],
};

it.each([
  [{}, 'to-plan'],
  [{ damaged: true, nextTry: 5 }, 'to-plan'],
  [{ locked: true }, 'waits-for-lock'],
  [{ target: 'e2', locked: true }, 'starting'],
  [{ held: 'It has crashed.' }, 'held'],
  [{ toKvm: true, ignoresMark: true }, 'to-kvm'],
])('a VM that release 0.3.0 stored with %o is %s, and is stored the same way', (flags, phase) => {
  const stored = { ...emptyState(), down: [{ ...vm, ...flags }] };
  const failover = fromStored(storedStateSchema.parse(stored));
  expect(failover.down).toMatchObject([{ phase }]);
  expect(toStored(failover)).toEqual(stored);
});
