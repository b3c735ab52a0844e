import { isOutdated } from '../../../../contract/vm/copies.ts';
import { isWithinLimit } from '../../../../contract/vm/replicas.ts';
import { type VmAction } from '../../../../health/inventory/inventoryVm.ts';
import { type VmOnVmware } from '../../../../health/inventory/vmwareVms.ts';
import { type Incident, type IncidentVm } from '../../../../health/problems/incidents.ts';
import { type ClusterVmware, type EsxiVm, runsNow, siteHostOf } from '../../../../health/site/vmware.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { routeHref } from '../../../routes/routes.ts';
import { copyStatus } from '../../copies/copyStatus.ts';
import { type VmPlaces, vmPlaces } from '../../vmware/failover/vmPlaces.ts';
import { whyNotMovable } from '../../vmware/moves/movable.ts';
import { places as words } from '../../vmware/texts/failover.ts';
import { texts } from '../texts/states.ts';
import { type VmStatus, vmStatus } from '../vmWords.ts';
import { type ShownVm } from './shownVm.ts';

/** The names of the Linux hosts that are online, and "NAME ADDRESS" of all. */
type Linux = [online: string[], machines: string[]];

export function vmwareRows(
  rows: readonly VmOnVmware[] | undefined,
  site: ClusterVmware | undefined,
  incidents: readonly Incident[],
  ...linux: Linux
): ShownVm[] {
  if (rows === undefined || site === undefined) return [];
  const failed = new Map(incidents.flatMap(({ vms }) => vms.map((vm) => [vm.uuid, vm])));
  const all = site.hosts.map(siteHostOf);
  // Most VMs of a host need the same, and this runs at each poll.
  const known = new Map<string, VmPlaces>();
  return rows.map((row) => {
    const { uuid, clusterKey, state, live, copy, vmware: vm } = row;
    const { host } = vm;
    const needs = JSON.stringify([host.name, vm.needs, vm.networks, vm.replica]);
    const places = known.get(needs) ?? vmPlaces(vm, all);
    known.set(needs, places);
    const protection = protectionOf(vm, site, places, linux);
    const down = runsNow(vm) ? undefined : downStatus(failed.get(uuid));
    const linkToHost = () => routeHref({ screen: 'vmware-host', key: clusterKey, name: host.name });
    return {
      ...row,
      runningOn: state === 'running' && down === undefined ? [{ name: host.name, href: linkToHost() }] : [],
      status: copy === undefined ? (down ?? statusOf(row)) : copyStatus(copy, runsNow(vm)),
      protection,
      failsOver: live && protection.tone !== 'warning',
      leavesPlatform: places.hosts.length === 0,
      awaitsAdmin: host.known.board === undefined && (vm.replica !== undefined || places.hosts.length === 0),
      views: {
        running: runsNow(vm) && !isOutdated(vm),
        down: down !== undefined && down.tone !== 'off',
        unprotected: protection.tone === 'warning' && down === undefined,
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

function protectionOf(
  { uuid, name, host, replica }: EsxiVm,
  site: ClusterVmware,
  { hosts, reasons }: VmPlaces,
  [online, machines]: Linux,
): VmStatus {
  const unprotected = (because: string): VmStatus => ({ tone: 'warning', word: texts.unprotected, because });
  const { canStart } = texts.trials;
  const onKvm = (to: string, tone: VmStatus['tone']): VmStatus => {
    if (machines.includes(`${to} ${host.known.address}`)) return unprotected(words.sameMachine(to));
    return online.includes(to)
      ? { tone, word: canStart(words.kvm(to)) }
      : { tone: 'warning', word: canStart(words.onceBack([words.kvm(to)])) };
  };
  if (host.known.protected !== true) return unprotected(words.off(host.name));
  if (host.known.stopped !== undefined) return unprotected(words.inStop(host.name));
  const noRoom = site.problems.find(({ id, subject }) => id === 'vmware-no-room' && subject === name);
  if (noRoom !== undefined && hosts.length === 0) return unprotected(noRoom.title);
  if (replica?.onKvm && isWithinLimit(replica)) return onKvm(replica.host, 'ok');
  const kvm = replica === undefined ? site.settings.toKvm?.[uuid] : undefined;
  if (hosts.length > 0) {
    const isReady = site.hosts.some(
      (each) => hosts.includes(each.name) && each.live && !each.known.stopped && !each.state?.maintenance,
    );
    const word = canStart((isReady ? words.on : words.onceBack)(hosts));
    return { tone: isReady ? 'ok' : 'warning', word, because: kvm && words.elseKvm(kvm.to) };
  }
  if (kvm === undefined) return unprotected(reasons.join(' '));
  const at = site.points[uuid];
  return at === undefined
    ? unprotected(words.noPoint)
    : { because: words.point(momentWord(at, Date.now())), ...onKvm(kvm.to, 'info') };
}

function whyNot(vm: EsxiVm, site: ClusterVmware, action: VmAction): string | undefined {
  if (action === 'move-to-kvm') return whyNotMovable(vm, site.moves);
  const shutsDown = action === 'shut-down' || (action === 'track-changes' && restartsForTracking(vm));
  return shutsDown && !vm.hasTools ? texts.needsTools : undefined;
}

export const restartsForTracking = ({ host, power }: EsxiVm): boolean =>
  host.state?.freeLicence === true && power === 'on';
