import type { Policy } from '../../../contract/cluster/policy.ts';

/**
 * A console up to release 0.4.1 drops `whenHung` and `overcommitPercent` when it reads a policy. Its edit must
 * not remove them. Pure.
 */
export function keepingHungRules(edited: Policy, before: Policy): Policy {
  const vms = { ...edited.rules.vms };
  for (const [uuid, { whenHung }] of Object.entries(before.rules.vms))
    if (whenHung !== undefined) vms[uuid] = { whenHung, ...vms[uuid] };
  const { overcommitPercent } = before.thresholds;
  const thresholds = { ...(overcommitPercent !== undefined && { overcommitPercent }), ...edited.thresholds };
  return { ...edited, thresholds, rules: { ...edited.rules, vms } };
}
