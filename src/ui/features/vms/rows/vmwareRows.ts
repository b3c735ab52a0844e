import { isOutdated } from '../../../../contract/vm/copies.ts';
import { type VmAction } from '../../../../health/inventory/inventoryVm.ts';
import { type VmOnVmware } from '../../../../health/inventory/vmwareVms.ts';
import { type Incident, type IncidentVm } from '../../../../health/problems/incidents.ts';
import { isUnprotected } from '../../../../health/restart/restart.ts';
import { type RestartSite } from '../../../../health/restart/site.ts';
import { type VmPlaces, vmPlaces } from '../../../../health/restart/vmPlaces.ts';
import { vmwareRestart } from '../../../../health/restart/vmwareRestart.ts';
import { type ClusterVmware, type EsxiVm, runsNow, siteHostOf } from '../../../../health/site/vmware.ts';
import { routeHref } from '../../../routes/routes.ts';
import { copyStatus } from '../../copies/copyStatus.ts';
import { whyNotMovable } from '../../vmware/moves/movable.ts';
import { vmwareProtection } from '../protectionWords.ts';
import { texts } from '../texts/states.ts';
import { type VmStatus, vmStatus } from '../vmWords.ts';
import { type ShownVm } from './shownVm.ts';

export function vmwareRows(
  rows: readonly VmOnVmware[] | undefined,
  site: ClusterVmware | undefined,
  incidents: readonly Incident[],
  restartSite: RestartSite,
): ShownVm[] {
  if (rows === undefined || site === undefined) return [];
  const failed = new Map(incidents.flatMap(({ vms }) => vms.map((vm) => [vm.uuid, vm])));
  const all = site.hosts.map(siteHostOf);
  // Most VMs of a host need the same, and this runs at each poll.
  const known = new Map<string, VmPlaces>();
  return rows.map((row) => {
    const { uuid, clusterKey, state, copy, vmware: vm } = row;
    const { host } = vm;
    const needs = JSON.stringify([host.name, vm.needs, vm.networks, vm.replica]);
    const places = known.get(needs) ?? vmPlaces(vm, all);
    known.set(needs, places);
    const { restart, start } = vmwareRestart(vm, places, site, restartSite);
    const down = runsNow(vm) ? undefined : downStatus(failed.get(uuid));
    const linkToHost = () => routeHref({ screen: 'vmware-host', key: clusterKey, name: host.name });
    return {
      ...row,
      runningOn: state === 'running' && down === undefined ? [{ name: host.name, href: linkToHost() }] : [],
      status: copy === undefined ? (down ?? statusOf(row)) : copyStatus(copy, runsNow(vm)),
      restart,
      protection: vmwareProtection(start, restart),
      leavesPlatform: 'kvmHost' in start,
      views: {
        running: runsNow(vm) && !isOutdated(vm),
        down: down !== undefined && down.tone !== 'off',
        unprotected: isUnprotected(restart) && down === undefined,
      },
      ability: (action) => {
        const ability = row.ability(action);
        return ability && { ...ability, whyNot: whyNot(vm, site, action) };
      },
    };
  });
}

function statusOf({ state, live, findings, vmware }: VmOnVmware): VmStatus {
  const because = findings.find(({ severity }) => severity !== 'info')?.title;
  if (!vmware.valid) return { tone: 'warning', word: texts.invalid, because };
  return live ? { ...vmStatus({ state }), because } : { tone: 'unknown', word: texts.was(state) };
}

function downStatus(told: IncidentVm | undefined): VmStatus | undefined {
  if (told?.state === 'starting' || told?.state === 'waiting')
    return { tone: 'waiting', word: texts.waiting };
  if (told?.state === 'ruled') return { tone: 'off', word: texts.byRule };
  return told?.state === 'down'
    ? { tone: 'error', word: texts.down, because: told.why?.cause ?? told.reasons[0] }
    : undefined;
}

function whyNot(vm: EsxiVm, site: ClusterVmware, action: VmAction): string | undefined {
  if (action === 'move-to-kvm') return whyNotMovable(vm, site.moves);
  const shutsDown = action === 'shut-down' || (action === 'track-changes' && restartsForTracking(vm));
  return shutsDown && !vm.hasTools ? texts.needsTools : undefined;
}

export const restartsForTracking = ({ host, power }: EsxiVm): boolean =>
  host.state?.freeLicence === true && power === 'on';
