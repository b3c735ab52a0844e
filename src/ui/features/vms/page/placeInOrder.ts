import type { Policy } from '../../../../contract/cluster/policy.ts';
import { texts } from '../texts/page.ts';

const words = texts.priority;

export interface PlaceInOrder {
  tier: string;
  /** From 1. Null if the VM is in no tier: it then comes last, sorted by name. */
  place: number | null;
  /** The rules that apply to the VM, one sentence each. */
  rules: string[];
}

/** When a failover restarts a VM, and which rules apply. */
export function placeInOrder(policy: Policy, uuid: string, nameOf: (uuid: string) => string): PlaceInOrder {
  const tier = policy.tiers.find(({ vms }) => vms.includes(uuid));
  const { restart, whenHung, allowedHosts, preferredHosts } = policy.rules.vms[uuid] ?? {};
  const groups = policy.rules.groups.filter(({ vms }) => vms.includes(uuid));
  return {
    tier: (tier ?? policy.tiers.at(-1))?.name ?? '',
    place: tier === undefined ? null : tier.vms.indexOf(uuid) + 1,
    rules: [
      ...(restart === 'leave-down' ? [words.leftDown] : []),
      ...(whenHung === 'restart' ? [words.whenHung] : []),
      ...(allowedHosts === undefined ? [] : [words.onlyOn(allowedHosts)]),
      ...(preferredHosts === undefined ? [] : [words.prefers(preferredHosts)]),
      ...groups.map(({ kind, name, vms }) =>
        words.group(kind, vms.filter((other) => other !== uuid).map(nameOf), name),
      ),
    ],
  };
}
