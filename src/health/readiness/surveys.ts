import type { Finding } from '../../contract/finding.ts';
import type { LoadSection, StoredDefinition, Vm } from '../../contract/host-api/hostState.ts';
import { isTied } from '../../contract/host-api/protection.ts';
import { memoryNeeded, untouchedMemory } from '../../contract/host-api/survey.ts';
import { isOutdated } from '../../contract/vm/copies.ts';
import { surveyedTrials } from '../../contract/vm/trial.ts';
import { isActive } from '../../contract/vm/vm.ts';
import type { SilentHost, SurveyedHost } from '../../planner/fromSurveys.ts';
import type { HostToPlan, Reported, StateToPlan } from './stateToPlan.ts';

export interface Surveys {
  surveys: SurveyedHost[];
  silent: SilentHost[];
  /** Hosts whose running VMs are unknown. */
  problems: Finding[];
}

/**
 * Builds a survey from what the hosts last reported. The VMs of a host that is not a member are included only
 * if the host is one of `failed`: otherwise a failover has handled them or is about to.
 */
export function surveysOf(state: StateToPlan, failed: readonly string[] = []): Surveys {
  const result: Surveys = { surveys: [], silent: [], problems: [] };
  const runsOnline = new Set(
    state.hosts.flatMap(({ view, online }) => (online && view !== null ? runningVms(view) : []).map(uuidOf)),
  );
  const obstacles = storedObstacles(state);
  for (const host of state.hosts) {
    const unavailable = unavailableReason(state, host);
    const { view } = host;
    const load = view?.sections.load;
    if (view === null || load === undefined || view.sections.vms === undefined) {
      result.silent.push({
        host: host.name,
        unavailable: unavailable ?? 'the console has no figures for it',
      });
      if (host.member !== false) result.problems.push(unknownHost(host));
      continue;
    }
    const counts = host.member !== false || failed.includes(host.name);
    const { memoryTotal, memoryFree, cores, cpuPercent } = load;
    const running = (counts ? runningVms(view) : [])
      // If a host is offline, a VM of it that an online host reports as running has moved there.
      .filter((vm) => host.online || !runsOnline.has(vm.uuid))
      .map((vm) => surveyedVm(vm, load.vms[vm.uuid], obstacles(host.name, vm.uuid)));
    result.surveys.push({
      host: host.name,
      memoryTotal,
      memoryFree,
      memoryUntouched: untouchedMemory(running, (uuid) => load.vms[uuid]?.memoryUsed),
      cores,
      cpuPercent,
      unavailable,
      ...(view.sections.trials === undefined ? {} : { trials: surveyedTrials(view.sections.trials.trials) }),
      replicas: view.sections.replicas?.held,
      running,
    });
  }
  return result;
}

const uuidOf = (vm: Vm): string => vm.uuid;

const runningVms = ({ sections }: Reported): Vm[] =>
  (sections.vms?.vms ?? []).filter((vm) => isActive(vm.state) && !isOutdated(vm));

function surveyedVm(
  vm: Vm,
  load: LoadSection['vms'][string] | undefined,
  obstacle: string | undefined,
): SurveyedHost['running'][number] {
  const unprotected = obstacle ?? unprotectedReason(vm);
  return {
    uuid: vm.uuid,
    name: vm.name,
    memory: memoryNeeded(vm.hugePages === true ? 0 : vm.memory, load?.memoryUsed),
    vcpus: vm.vcpus,
    ...(load === undefined ? {} : { cpuPercent: load.cpuPercent }),
    starting: false,
    replicated: vm.protection.replicated,
    unprotected,
  };
}

/**
 * Why a failover could not use the saved definition of a VM, judging by the quorum disk of its host.
 * Undefined if the definition is usable, or if no online host has mounted the disk, so its content is
 * unknown.
 */
function storedObstacles(state: StateToPlan): (host: string, uuid: string) => string | undefined {
  const stored = new Map<string, Map<string, StoredDefinition['state']>>();
  for (const { view, online } of state.hosts) {
    for (const { home, definitions } of online ? (view?.sections.quorumDisks?.disks ?? []) : []) {
      stored.set(home, new Map(definitions.map((one) => [one.uuid, one.state])));
    }
  }
  return (host, uuid) => {
    const disk = stored.get(host);
    if (disk === undefined) return undefined;
    switch (disk.get(uuid)) {
      case undefined:
        return 'its definition has not been saved yet';
      case 'tampered':
        return 'its saved definition was changed by someone else';
      case 'unreadable':
        return 'its saved definition cannot be read';
      case 'current':
      case 'stale':
      case 'orphan':
        return undefined;
    }
  };
}

/** Why a VM could not start on another host, worded to follow a colon. Undefined if it could. */
export function unprotectedReason({ protection }: Vm): string | undefined {
  if (!isTied(protection)) return undefined;
  const first = protection.findings.find((finding) => finding.severity === 'error');
  return first === undefined ? 'it is not protected' : afterColon(first.title);
}

/**
 * Adapts a title to follow a colon: without full stop, and in lower case unless it starts with an
 * abbreviation such as CPU.
 */
const afterColon = (title: string): string =>
  title.replace(/\.$/, '').replace(/^[A-Z](?=[a-z ])/, (letter) => letter.toLowerCase());

/**
 * Why a host accepts no VMs, worded to follow its name and a colon. The root cause comes first. Undefined if
 * it accepts VMs.
 */
function unavailableReason(
  state: StateToPlan,
  { name, view, online, member }: HostToPlan,
): string | undefined {
  if (state.maintenance.has(name)) return 'it is in maintenance';
  if (member === false) return 'it is not a member of the cluster now';
  if (view === null) return 'it is not in the inventory of this console, so its figures are not known';
  if (!online) return 'the console is not connected to it, so its figures are old';
  if (view.sections.system?.hypervisor.reachable === false) return 'its hypervisor does not answer';
  return undefined;
}

function unknownHost({ name, view }: HostToPlan): Finding {
  return {
    id: 'host-figures-unknown',
    severity: 'warning',
    host: name,
    title: `What runs on ${name} is not known to this console.`,
    cause: 'So the effect of its failure is not known, and it is assumed to have no room for other VMs.',
    remedy: view === null ? `Add ${name} to the console.` : `Connect to ${name}.`,
  };
}
