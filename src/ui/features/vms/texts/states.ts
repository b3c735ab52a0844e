import type { VmState } from '../../../../contract/vm/vm.ts';
import type { PowerAction } from '../../../../contract/vm/vmPower.ts';
import type { Restart } from '../../../../health/restart/restart.ts';
import type { SyncState } from '../../../../health/site/vmObstacles.ts';

const states: Record<VmState, string> = {
  running: 'running',
  paused: 'paused',
  'shutting-down': 'shutting down',
  'shut-off': 'shut off',
  crashed: 'crashed',
  suspended: 'suspended',
  unknown: 'unknown',
};

const definitions: Record<SyncState, string> = {
  current: 'current',
  stale: 'out of date',
  never: 'never saved',
  tampered: 'tampered with',
  unreadable: 'unreadable',
  unknown: 'unknown',
};

/** What the state of a VM's definition means for a failover. */
const definitionMeanings: Record<SyncState, string> = {
  current: 'The quorum disk holds what the hypervisor has now.',
  stale: 'The VM was changed since it was saved. A failover would start it as it was before.',
  never: 'The quorum disk does not hold this VM: a failover could not start it.',
  tampered:
    'The signature of the saved definition does not match this cluster. A failover does not start the VM.',
  unreadable: 'The saved definition cannot be read. A failover could not start it.',
  unknown: 'No connected host has the quorum disk mounted that should hold this VM.',
};

/** Trial starts on other hosts. `hosts`: the name of one, or how many. */
const trials = {
  canStart: (hosts: string) => `can start on ${hosts}`,
  notOn: (hosts: string) => `not on ${hosts}`,
  notOnBecause: (hosts: string, reason: string) => `not on ${hosts}: ${reason}`,
  notTried: 'not tried yet',
  hosts: (hosts: number) => `${hosts} hosts`,
  today: (time: string) => `today ${time}`,
};

/** Why a VM would not restart although nothing is wrong with it. Each follows "because". */
const causes = {
  paused: 'high availability is paused',
  'no-quorum': 'the cluster has no quorum',
  'last-vote': 'the remaining hosts would lose quorum',
  'last-host': 'no other host is up',
  outside: 'its host has left the cluster',
  'no-fencing': 'fencing is off',
  maintenance: 'every host that could start it is in maintenance',
  'no-host': 'no other host could take it now',
  rule: 'its rule says to leave it down',
} satisfies Partial<Record<Restart, string>>;

/** These follow a count of VMs that would restart. */
const caveats = {
  'awaits-admin': (vms: number) => `${vms} only after you confirm that the host is off`,
  untried: (vms: number) => `${vms} without a trial start so far`,
  unknown: (vms: number) => `the outcome is not known for ${vms}`,
} satisfies Partial<Record<Restart, (vms: number) => string>>;

/** What is happening to a VM at an admin's request. The other actions take no time. */
const doing: Partial<Record<PowerAction, string>> = {
  start: 'starting',
  'shut-down': 'shutting down',
  reboot: 'rebooting',
};

/** States of VMs, in the list and on their pages. */
export const texts = {
  states,
  definitions,
  definitionMeanings,
  trials,
  causes,
  caveats,
  doing,
  hung: 'hung',
  runningOnHosts: (hosts: number) => `running on ${hosts} hosts`,
  was: (state: VmState) => `was ${states[state]}`,
  startingOn: (host: string) => `starting on ${host}`,
  waiting: 'waiting to restart',
  runningOn: (host: string) => `running on ${host}`,
  anotherHost: 'another host',
  down: 'down',
  invalid: 'invalid',
  needsTools: 'Needs VMware Tools in the guest',
  byRule: 'left down by its rule',
  unprotected: 'unprotected',
  protected: 'protected',
  notRestarted: 'not restarted, by its rule',
  onlyOn: (hosts: string) => `it can start only on ${hosts}`,
  onceConfirmed: (word: string) => `${word}, once you confirm`,
  alone: 'Restarts if the VM crashes',
  inPause: 'protection paused',
  protectedLater: 'no other host is up',
  wasProtected: 'was protected',
  protectionUnknown: 'unknown',
  protectedOlder: 'protected (older definition)',
};
