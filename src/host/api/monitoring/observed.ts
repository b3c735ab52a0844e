import { covers, problemId } from '../../../contract/cluster/acknowledgement.ts';
import { type Finding, severityRank } from '../../../contract/finding.ts';
import type { HostStatus, SectionName, Vm } from '../../../contract/host-api/hostState.ts';
import {
  storageErrorPercent,
  storageWarningPercent,
  usedPercent,
} from '../../../contract/host-api/storage.ts';
import { isOutdated } from '../../../contract/vm/copies.ts';
import { isActive, isStuck, pauseText } from '../../../contract/vm/vm.ts';
import { firstOf } from '../../../util/words.ts';
import { problemsOf } from '../status.ts';

/** What `vmcl metrics` and `vmcl check` both conclude from the status of a host. Pure. */

/** The others take long to read, and report no problems. */
export const monitoredSections = [
  'system',
  'vms',
  'cluster',
  'quorumDisks',
  'policy',
  'failover',
  'backups',
  'vmware',
] as const satisfies readonly SectionName[];

/** False on a host that is alone: it has no quorum, and no other host that could protect its VMs. */
export const hasOtherHosts = ({ sections }: HostStatus): boolean =>
  (sections.cluster?.members.length ?? 0) > 1;

/** An outdated copy has a finding of its own. If it counted, it would hide that the VM is down. */
export const countedVms = ({ sections }: HostStatus): Vm[] =>
  (sections.vms?.vms ?? []).filter((vm) => !isOutdated(vm));

export interface ObservedVm {
  uuid: string;
  name: string;
  /** True if it runs, or would but for a fault. False if an admin has stopped or paused it. */
  isWanted: boolean;
  isRunning: boolean;
}

/**
 * The VMs of this host, of the VMware hosts that it looks after, and those that it cannot start for a failed one.
 * Leaves out VMs whose state is unknown: they may well be running.
 */
export function observedVms(status: HostStatus): ObservedVm[] {
  const all = new Map<string, ObservedVm>();
  for (const { uuid, name, state, pause } of countedVms(status)) {
    if (state === 'unknown') continue;
    const isRunning = state === 'running';
    const isWanted = isRunning || state === 'crashed' || (pause !== undefined && isStuck(pause));
    all.set(uuid, { uuid, name, isWanted, isRunning });
  }
  for (const vm of vmwareVms(status))
    if (vm.isRunning || all.get(vm.uuid)?.isWanted !== true) all.set(vm.uuid, vm);
  for (const { uuid, name } of problemsOf(status).flatMap(({ down }) => down ?? [])) {
    all.set(uuid, { uuid, name, isWanted: true, isRunning: all.get(uuid)?.isRunning ?? false });
  }
  return [...all.values()];
}

/** A VM that is halted by a question, or has lost its storage, is on and does not run. */
const vmwareVms = ({ sections }: HostStatus): ObservedVm[] =>
  (sections.vmware?.keeper?.hosts ?? []).flatMap(({ state, silent }) => {
    if (state === undefined || silent !== undefined) return [];
    const lost = state.datastores.filter(({ accessible }) => !accessible);
    return state.vms
      .filter((vm) => vm.valid && !isOutdated(vm))
      .map(({ uuid, name, power, needs, findings }) => {
        const isHalted =
          findings.some(({ id }) => id === 'vmware-vm-asks') ||
          lost.some(({ id }) => needs?.datastores.includes(id));
        return { uuid, name, isWanted: power === 'on', isRunning: power === 'on' && !isHalted };
      });
  });

/** The VMs that a failure of this host would stop. Empty on a host that is alone. */
export const vmsToProtect = (status: HostStatus): Vm[] =>
  hasOtherHosts(status) ? countedVms(status).filter(({ state }) => isActive(state)) : [];

/** Errors and warnings that no admin has acknowledged, the worst first. Without the sections that are missing. */
export function openProblems(status: HostStatus): Finding[] {
  const acknowledged = status.sections.policy?.acknowledged ?? [];
  const isAcknowledged = (finding: Finding): boolean =>
    acknowledged.some((one) =>
      // The console counts the VMs of all hosts in its title, which one host cannot compare.
      finding.id === 'vms-unprotected' ? one.problem === problemId(finding) : covers(one, finding),
    );
  const all = [...problemsOf({ ...status, errors: [] }), ...vmProblems(status), ...storageProblems(status)];
  return [...new Map(all.map((finding) => [`${problemId(finding)} ${finding.title}`, finding])).values()]
    .filter(({ severity }) => severity === 'error' || severity === 'warning')
    .filter((finding) => !isAcknowledged(finding))
    .sort((a, b) => severityRank[a.severity] - severityRank[b.severity]);
}

const mostNamed = 3;

/** The section of VMs has no problems of its own: consoles derive them, too. */
function vmProblems(status: HostStatus): Finding[] {
  const stopped = countedVms(status).flatMap(({ name, state, pause }): Finding[] => {
    const about = { severity: 'error', subject: name } as const;
    if (state === 'crashed') return [{ ...about, id: 'vm-crashed', title: `${name} has crashed.` }];
    if (pause === undefined || !isStuck(pause)) return [];
    return [{ ...about, id: 'vms-paused', title: `${name} is paused: ${pauseText[pause.reason]}.` }];
  });
  const unprotected = vmsToProtect(status).flatMap(({ name, protection }) =>
    protection.protected ? [] : [name],
  );
  if (unprotected.length === 0) return stopped;
  const title = `${firstOf(unprotected, mostNamed)} could not start on another host.`;
  return [...stopped, { id: 'vms-unprotected', severity: 'warning', title }];
}

const storageProblems = ({ sections }: HostStatus): Finding[] =>
  (sections.vms?.storage ?? []).flatMap(({ folder: subject, space }): Finding[] => {
    const name = `The VM storage ${subject}`;
    if (space === null)
      return [{ id: 'vm-storage-silent', severity: 'warning', subject, title: `${name} does not answer.` }];
    const used = usedPercent(space);
    if (used < storageWarningPercent) return [];
    const severity = used < storageErrorPercent ? 'warning' : 'error';
    return [{ id: 'vm-storage-full', severity, subject, title: `${name} is ${Math.floor(used)} % full.` }];
  });
