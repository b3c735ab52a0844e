import type { FailoverSettings, OverCpu } from '../../../../contract/cluster/policy.ts';

const overCpuOptions: Record<OverCpu, { label: string; description: string }> = {
  start: {
    label: 'Start it anyway',
    description: 'It may run slowly. Thresholds are exceeded as little as possible.',
  },
  'leave-down': {
    label: 'Leave it down',
    description: 'Even if CPU use is high only for a moment while the restart is planned.',
  },
};

const thresholds = {
  meaning:
    'When VMs are restarted, a host keeps at least this much memory free, and stays below this CPU use where possible. Running VMs are never moved to make room.',
  host: 'Host',
  memory: 'Memory to keep free',
  cpu: 'Highest CPU use',
  allHosts: 'All hosts',
  memoryOfAll: 'Memory to keep free on all hosts, in GiB',
  memoryOf: (host: string) => `Memory to keep free on ${host}, in GiB`,
  cpuOfAll: 'Highest CPU use of all hosts, in percent',
  cpuOf: (host: string) => `Highest CPU use of ${host}, in percent`,
  loadUnknown: 'load unknown',
  memoryNow: (host: string) => `Memory of ${host}`,
  freeNow: (free: string, all: string) => `${free} free of ${all}`,
  cpuNow: (host: string) => `CPU of ${host}`,
  inUse: (share: string) => `${share} in use`,
  own: 'own value:',
  inherited: (value: string) => `same as all hosts: ${value}`,
  /** Names the value that a host can have of its own. Follows a colon. */
  memoryValue: (host: string) => `memory of ${host}`,
  setOwn: 'set own value',
  setOwnOf: (what: string) => `Set own value: ${what}`,
  asAll: 'use the common value',
  asAllOf: (what: string) => `Use the common value: ${what}`,
  overCpu: 'If a VM would push every host over its CPU threshold',
  overCpuOptions,
  overcommit: 'Overcommitment of memory',
  overcommitInPercent: 'Overcommitment of memory, in percent of a host’s memory',
  overcommitMeaning:
    'Memory that running guests have not used yet stays reserved for them. A KVM host may give this share of its memory to other VMs as well. If the guests then use it, the host swaps or kills a VM.',
};

const shutdownOptions: Record<FailoverSettings['hostShutdown'], { label: string; description: string }> = {
  'restart-elsewhere': {
    label: 'Restart them elsewhere',
    description: 'They are shut down, then started on other hosts as after a failure.',
  },
  migrate: {
    label: 'Migrate them live',
    description:
      'VMs that cannot be migrated are shut down and restarted elsewhere. The shutdown waits for this.',
  },
  leave: { label: 'Leave them', description: 'They are shut down, and started again when the host is back.' },
};

const failover = {
  startsPerHost: 'VMs started on one host at the same time',
  startTimeout: 'Give up on a start and try another host after',
  startTimeoutS: 'Seconds after which to give up on a start',
  seconds: 's',
  restarts: 'Maximum restarts per hour of a VM that crashes',
  restartsPerHour: 'Restarts per hour of a VM that crashes',
  times: 'times',
  hostShutdown: 'VMs of a host that is shut down cleanly',
  shutdownOptions,
  failback: 'Once a failed host is back, its VMs move home',
  failbackWays: { manual: 'Manually', automatic: 'Automatically (live migration)' },
};

/** Thresholds and settings of failovers. */
export const texts = { thresholds, failover };
