import type {
  FailoverSettings,
  GroupRule,
  OverCpu,
  ReadinessCondition,
  VmRule,
} from '../../../../contract/cluster/policy.ts';
import { count } from '../../../../util/words.ts';

/** The parts of a policy, named like their tabs. */
const parts = { order: 'Restart order', rules: 'Rules', thresholds: 'Thresholds', failover: 'Failover' };

/** When the tier after one with this condition begins. */
function readiness(condition: ReadinessCondition): string {
  switch (condition.kind) {
    case 'started':
      return 'once all its VMs are running';
    case 'guest-agent':
      return `once its guest agents respond, or after ${condition.timeoutS} s`;
    case 'delay':
      return `${condition.seconds} s after its last start`;
  }
}

/** "mail", "mail and dc01", "mail and 4 more". */
function names(all: readonly string[], most = 2): string {
  const [first = 'nothing', second] = all;
  if (all.length <= 1) return first;
  if (all.length <= most) return all.length === 2 ? `${first} and ${second}` : all.join(', ');
  return `${first} and ${all.length - 1} more`;
}

const groupKinds: Record<GroupRule['kind'], string> = {
  'keep-together': 'keep together',
  'keep-apart': 'keep apart',
  'keep-apart-if-possible': 'keep apart if possible',
};

const restart: Record<NonNullable<VmRule['restart']>, string> = {
  restart: 'restart',
  'leave-down': 'leave down',
};

const hostShutdown: Record<FailoverSettings['hostShutdown'], string> = {
  migrate: 'migrate them live; those that cannot be migrated are shut down and restarted elsewhere',
  'restart-elsewhere': 'shut them down, then start them on other hosts',
  leave: 'shut them down, and start them again when the host is back',
};

const overCpu: Record<OverCpu, string> = { start: 'start it anyway', 'leave-down': 'leave it down' };

const failback: Record<FailoverSettings['failback'], string> = {
  manual: 'manually',
  automatic: 'automatically (live migration)',
};

/** Texts that several parts of the screen share. */
export const texts = {
  parts,
  readiness,
  names,
  vms: (vms: readonly string[], nameOf: (uuid: string) => string) =>
    vms.length === 1 ? nameOf(vms[0] ?? '') : count(vms.length, 'VM'),
  groupKinds,
  restart,
  /** Hosts in order of preference: "kvm2, then kvm1". */
  preferred: (hosts: readonly string[]) => hosts.join(', then '),
  hostShutdown,
  overCpu,
  failback,
};
