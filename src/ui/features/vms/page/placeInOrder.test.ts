import { expect, it } from 'vitest';
import { initialPolicy, type Policy } from '../../../../contract/cluster/policy.ts';
import { placeInOrder } from './placeInOrder.ts';

const policy: Policy = {
  ...initialPolicy,
  tiers: [
    { name: 'Databases', vms: ['a', 'b'], readiness: { kind: 'started' } },
    { name: 'Others', vms: [], readiness: { kind: 'started' } },
  ],
  rules: {
    vms: { b: { preferredHosts: ['n2', 'n3'], allowedHosts: ['n2', 'n3'] }, c: { restart: 'leave-down' } },
    groups: [{ name: 'replicas', kind: 'keep-apart', vms: ['a', 'b'] }],
  },
};

it('names the tier, the place and all rules of a VM', () => {
  expect(placeInOrder(policy, 'b', (uuid) => `vm-${uuid}`)).toEqual({
    tier: 'Databases',
    place: 2,
    rules: ['Runs only on n2, n3', 'Prefers n2, then n3', 'Never shares a host with vm-a (replicas)'],
  });
});

it('puts a VM that is in no tier last', () => {
  expect(placeInOrder(policy, 'c', (uuid) => uuid)).toEqual({
    tier: 'Others',
    place: null,
    rules: ['Minime does not restart it'],
  });
});
