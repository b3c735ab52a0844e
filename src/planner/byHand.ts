import { mostOvercommitPercent, type Policy } from '../contract/cluster/policy.ts';

/** The policy for VMs that an admin starts. What their rules say about restarts after a failure does not apply. */
export function startedByHand(policy: Policy, uuids: readonly string[]): Policy {
  const rules = uuids.map((uuid) => {
    const { restart: _, ...rule } = policy.rules.vms[uuid] ?? {};
    return [uuid, rule] as const;
  });
  return {
    ...policy,
    rules: { ...policy.rules, vms: { ...policy.rules.vms, ...Object.fromEntries(rules) } },
  };
}

/**
 * The same if the admin has also chosen the host. That overrides thresholds and rules, but not missing memory, or
 * anything else that a VM needs and the host lacks.
 */
export const placedByHand = (policy: Policy, uuids: readonly string[], host: string): Policy => ({
  ...policy,
  thresholds: {
    cluster: { minFreeMemory: 0, maxCpuPercent: 100 },
    hosts: {},
    overCpu: 'start',
    overcommitPercent: mostOvercommitPercent,
  },
  rules: { vms: Object.fromEntries(uuids.map((uuid) => [uuid, { allowedHosts: [host] }])), groups: [] },
});
