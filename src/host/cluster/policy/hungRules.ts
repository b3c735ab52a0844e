import type { Policy } from '../../../contract/cluster/policy.ts';

/** A console up to release 0.4.1 drops `whenHung` when it reads a policy. Its edit must not remove that rule. Pure. */
export function keepingHungRules(edited: Policy, before: Policy): Policy {
  const vms = { ...edited.rules.vms };
  for (const [uuid, { whenHung }] of Object.entries(before.rules.vms))
    if (whenHung !== undefined) vms[uuid] = { whenHung, ...vms[uuid] };
  return { ...edited, rules: { ...edited.rules, vms } };
}
