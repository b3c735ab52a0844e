import type { PlannedStaysDown } from '../../../../contract/cluster/plan.ts';
import { shorterLease } from '../../../../contract/cluster/storageLocks.ts';
import { lossInWords } from '../../../../contract/vm/replicas.ts';
import { count, firstOf } from '../../../../util/words.ts';

/** Why a VM stays down, in two words for a narrow column. */
const briefCauses: Record<PlannedStaysDown['cause'], string> = {
  rule: 'its rule',
  unprotected: 'unprotected',
  'no-host': 'no room',
  undecided: 'not decided',
};

const summary = {
  starts: (vms: number) => `${count(vms, 'VM')} would start`,
  startsBy: (vms: number, last: string) => `${count(vms, 'VM')} would start, the last after about ${last}`,
  overCpu: (vms: number) => `${vms} of them on hosts over the CPU threshold`,
  againstRule: (vms: number) => `a group rule is broken for ${vms} of them`,
  staysDown: (vms: number) => `${vms} would stay down`,
  blocked: (cause: string) =>
    `No VM would restart, because ${cause}. The plan below applies once that is fixed.`,
  differs: (vms: number) => `${count(vms, 'VM')} would end up differently than under the current policy.`,
  before: (time: string) => `Detection, fencing and mounting take about ${time} before the first start.`,
  beforeEsxi: (time: string) => `Detection and VMware’s locks take about ${time} before the first start.`,
  onKvm: (vms: readonly string[]) =>
    `Would start on KVM without the last writes, once the host is confirmed to be off: ${firstOf(vms, 8)}.`,
  lease: (time: string) =>
    `No VM starts before the storage releases the host’s locks, after ${time}. ${shorterLease}`,
};

/** The remaining hosts. */
const hosts = {
  label: 'Remaining hosts, scrollable',
  host: 'Host',
  memory: 'Memory',
  cpu: 'CPU',
  maintenance: '(maintenance)',
  memoryOf: (host: string) => `Memory of ${host}`,
  cpuOf: (host: string) => `CPU of ${host}`,
  free: (free: string) => `${free} free`,
  memorySpoken: (before: string, after: string, threshold: string) =>
    `${before} free now, ${after} after, the threshold is ${threshold}`,
  cpuSpoken: (before: string, after: string, threshold: string) =>
    `${before} now, ${after} after, the threshold is ${threshold}`,
};

const plan = {
  label: 'Starts in order, scrollable',
  now: (fate: string) => `now ${fate}`,
  overCpu: 'over CPU',
  loses: (seconds: number) => `loses ${lossInWords(seconds)}`,
  notApart: 'not apart',
  notTogether: 'not together',
  starts: (host: string) => `→ ${host}`,
  staysDown: 'stays down',
  startsOver: (over: string) => `It starts ${over}.`,
  noOtherHost: 'No other host is left.',
};

/** What would happen if hosts failed. */
export const texts = {
  title: 'What if these hosts failed now?',
  calculating: 'Calculating',
  hostsThatFail: 'Hosts that fail',
  running: (vms: number) => count(vms, 'VM'),
  chooseHost: 'Choose at least one host.',
  searchLimit: 'The planner reached its search limit: a better plan may exist.',
  noVms: 'No VMs run on them.',
  briefCauses,
  summary,
  hosts,
  plan,
};
