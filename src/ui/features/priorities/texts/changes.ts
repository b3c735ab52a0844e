import type { FailoverSettings, Thresholds } from '../../../../contract/cluster/policy.ts';

/** Why a change cannot be applied to a policy. */
const refusals = {
  noTier: (tier: string) => `There is no tier “${tier}”.`,
  tierExists: (tier: string) => `There is already a tier “${tier}”.`,
  neighboursGone: (tier: string) => `The VMs that it was placed next to are not in tier “${tier}”.`,
  lastTier: 'The last tier cannot be removed.',
  clusterThreshold: 'The cluster’s own threshold cannot be removed.',
  noRule: (rule: string) => `There is no rule “${rule}”.`,
  ruleExists: (rule: string) => `There is already a rule “${rule}”.`,
};

/** The name of a change that cannot be reapplied. */
const changes = {
  move: (vms: string, tier: string) => `move ${vms} to tier ${tier}`,
  unlist: (vms: string) => `take ${vms} out of the tiers`,
  addTier: (tier: string) => `add tier ${tier}`,
  renameTier: (tier: string, name: string) => `rename tier ${tier} to ${name}`,
  removeTier: (tier: string) => `remove tier ${tier}`,
  moveTier: (tier: string) => `move tier ${tier}`,
  readiness: (tier: string) => `change when tier ${tier} is ready`,
  threshold: 'change the threshold',
  thresholdOf: (host: string) => `change the threshold of ${host}`,
  overCpu: 'change what happens if no host is below its CPU threshold',
  overcommit: 'change the overcommitment of memory',
  rulesOf: (vms: string) => `change the rules of ${vms}`,
  addGroup: (rule: string) => `add rule ${rule}`,
  setGroup: (rule: string) => `change rule ${rule}`,
  removeGroup: (rule: string) => `remove rule ${rule}`,
  failover: 'change the failover settings',
};

/** How two restart orders differ. */
const order = {
  removed: (tier: string) => `Tier ${tier} is removed`,
  added: (tier: string, next: string) => `New tier ${tier}, before ${next}`,
  addedLast: (tier: string) => `New tier ${tier}, the last one`,
  renamed: (from: string, to: string) => `Tier ${from} → tier ${to}`,
  moved: (tier: string, from: number, to: number) => `Tier ${tier}: place ${from} → ${to}`,
  readiness: (tier: string, from: string, to: string) => `Tier ${tier}, next tier starts: ${from} → ${to}`,
  noTier: 'in no tier',
  place: (tier: string, place: number) => `${tier}, place ${place}`,
  places: (tier: string, first: number, last: number) => `${tier}, places ${first}–${last}`,
  run: (first: string, last: string, vms: number) => `${first} to ${last} (${vms} VMs)`,
};

const rules = {
  allowed: (hosts: readonly string[]) => `allowed on ${hosts.join(', ') || 'no host'}`,
  allowedAny: 'allowed on any host',
  prefers: (hosts: string) => `prefers ${hosts}`,
  prefersNone: 'prefers no host',
  reportsHang: 'only reported if it hangs',
  restartsHang: 'restarted if it hangs',
  noVm: 'no VM',
  removed: (rule: string) => `Rule ${rule} is removed`,
  added: (rule: string, kind: string, vms: string) => `New rule ${rule}: ${kind} ${vms}`,
  kind: (rule: string, from: string, to: string) => `Rule ${rule}: ${from} → ${to}`,
  also: (rule: string, vms: string) => `Rule ${rule}: also ${vms}`,
  noLonger: (rule: string, vms: string) => `Rule ${rule}: no longer ${vms}`,
};

const thresholdNames: Record<keyof Thresholds, string> = {
  minFreeMemory: 'free memory',
  maxCpuPercent: 'CPU',
};

const thresholds = {
  ofCluster: (part: keyof Thresholds, from: string, to: string) =>
    `Threshold ${thresholdNames[part]}: ${from} → ${to}`,
  ofHost: (part: keyof Thresholds, host: string, from: string, to: string) =>
    `Threshold ${thresholdNames[part]} of ${host}: ${from} → ${to}`,
  overcommit: (from: string, to: string) => `Overcommitment of memory: ${from} → ${to}`,
  asCluster: 'same as the cluster',
  overCpu: (from: string, to: string) =>
    `VMs that would push every host over its CPU threshold: ${from} → ${to}`,
};

const settings: Record<keyof FailoverSettings, string> = {
  startsPerHost: 'Starts on one host at a time',
  startTimeoutS: 'Give up on a start after',
  restartsPerHour: 'Restarts per hour of a VM that crashes',
  hostShutdown: 'When a host is shut down cleanly, its VMs',
  failback: 'VMs move home',
};

/** Changes to the policy, and the differences that they make. */
export const texts = {
  refusals,
  changes,
  difference: (what: string, from: string, to: string) => `${what}: ${from} → ${to}`,
  order,
  rules,
  thresholds,
  settings,
  seconds: (seconds: number) => `${seconds} s`,
};
