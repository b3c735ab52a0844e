import type { HostSurvey, SurveyedVm } from '../contract/host-api/survey.ts';
import type { TrialDevice } from '../contract/vm/trial.ts';
import type { PlanHost, PlanVm } from './input.ts';
import { tiedToReplica } from './replicas.ts';
import { compareText } from './restartOrder.ts';

/** A host with its VMs, from its current survey or the last known one. */
export interface SurveyedHost
  extends Omit<HostSurvey, 'at' | 'defined' | 'shutDown' | 'rejoining' | 'running'> {
  running: readonly (SurveyedVm & Pick<PlanVm, 'unprotected'> & { replicated?: true | undefined })[];
}

/** A host without known figures. */
export interface SilentHost {
  host: string;
  /** Why it takes no VMs, as the reason shown in the plan. */
  unavailable: string;
}

export interface TrialsOfVm {
  excludedHosts: { host: string; reason: string }[];
  provedHosts: string[];
  /** Absent if it needs none, or if no host has tried it. */
  devices?: Record<string, number>;
}

/** Returns the results of the hosts' trials by VM: where it can start, where it cannot, and what it takes. */
export function trialsOf(
  surveys: readonly Pick<SurveyedHost, 'host' | 'trials'>[],
): (uuid: string, isReplicated?: boolean) => TrialsOfVm {
  const known = surveys.map(({ host, trials = [] }) => ({
    host,
    trials: new Map(trials.map((trial) => [trial.uuid, trial])),
  }));
  return (uuid, isReplicated = false) => {
    const found = known.flatMap(({ host, trials }) => {
      const trial = trials.get(uuid);
      // One from before the replica has failed for lack of the disks.
      if (isReplicated && trial?.replicated !== true) return [];
      return trial === undefined ? [] : [{ host, failure: trial.failure, devices: trial.devices }];
    });
    const devices = found.flatMap((trial) => trial.devices ?? []);
    return {
      excludedHosts: found.flatMap(({ host, failure }) =>
        failure === undefined ? [] : [{ host, reason: `its trial start there failed: ${failure}` }],
      ),
      provedHosts: found.flatMap(({ host, failure }) => (failure === undefined ? [host] : [])),
      ...(devices.length === 0
        ? {}
        : { devices: Object.fromEntries(devices.map(({ type, needed }) => [type, needed])) }),
    };
  };
}

/**
 * Converts surveys to planner input. If several hosts report the same VM, for instance during a live
 * migration, a host on which it is not just starting counts; otherwise the first host by name.
 */
export function fromSurveys(
  surveys: readonly SurveyedHost[],
  silent: readonly SilentHost[] = [],
): { hosts: PlanHost[]; vms: PlanVm[] } {
  const vms = new Map<string, PlanVm>();
  const tried = trialsOf(surveys);
  for (const { host, running } of [...surveys].sort((a, b) => compareText(a.host, b.host))) {
    for (const { starting, cpuPercent, replicated, ...vm } of running) {
      const known = vms.get(vm.uuid);
      if (known !== undefined && (known.starting !== true || starting)) continue;
      const measured = cpuPercent === undefined ? {} : { cpuPercent };
      const trials = withTrials(tried(vm.uuid, replicated));
      const made = { ...vm, ...measured, ...trials, host, ...(starting ? { starting } : {}) };
      vms.set(vm.uuid, replicated === true ? tiedToReplica(made, surveys) : made);
    }
  }
  return {
    hosts: [
      ...surveys.map(planHostOf),
      // A silent host takes no VMs, whatever its figures are. These count as no load when balancing.
      ...silent.map(({ host, unavailable }) => ({
        name: host,
        memoryTotal: 1,
        memoryFree: 1,
        cores: 1,
        cpuPercent: 0,
        unavailable,
      })),
    ],
    vms: [...vms.values()],
  };
}

function planHostOf(survey: SurveyedHost): PlanHost {
  const { host, memoryTotal, memoryFree, cores, cpuPercent, unavailable, trials = [] } = survey;
  const memoryUntouched = survey.memoryUntouched ?? leastUntouched(survey);
  return {
    name: host,
    memoryTotal,
    memoryFree,
    ...(memoryUntouched === 0 ? {} : { memoryUntouched }),
    cores,
    cpuPercent,
    ...(unavailable === undefined ? {} : { unavailable }),
    ...withDevices(trials.flatMap(({ devices = [] }) => devices)),
  };
}

/** For a host that has not measured its guests: they cannot have touched more memory than it has in use. */
function leastUntouched({ memoryTotal, memoryFree, running }: SurveyedHost): number {
  const given = running.reduce((sum, { memory, starting }) => sum + (starting ? 0 : memory), 0);
  return Math.max(0, given - (memoryTotal - memoryFree));
}

const withDevices = (devices: readonly TrialDevice[]): Pick<PlanHost, 'devices'> =>
  devices.length === 0 ? {} : { devices: Object.fromEntries(devices.map(({ type, free }) => [type, free])) };

const withTrials = ({
  excludedHosts,
  provedHosts,
  devices,
}: TrialsOfVm): Pick<PlanVm, 'excludedHosts' | 'provedHosts' | 'devices'> => ({
  ...(excludedHosts.length === 0 ? {} : { excludedHosts }),
  ...(provedHosts.length === 0 ? {} : { provedHosts }),
  ...(devices === undefined ? {} : { devices }),
});
