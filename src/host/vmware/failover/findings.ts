import { causeText } from '../../../contract/cluster/failover.ts';
import type { Finding } from '../../../contract/finding.ts';
import { firstOf } from '../../../util/words.ts';
import { vmxOfCopy } from '../../store/register/entry.ts';
import { isAwaited, waitsForSite } from './afterSiteStop.ts';
import { kvmTargetOf } from './fromReplica.ts';
import type { KvmOutlook } from './kvmOutlook.ts';
import { hostsRunning, type Observation } from './observation.ts';
import { type Facts, type FailoverState, recordEntryOf } from './state.ts';

interface Keeper {
  /** The Linux hosts. */
  members: readonly string[];
  /** The ESXi host on which this machine is a VM. */
  runsOn: string | undefined;
  kvm: Pick<KvmOutlook, 'points' | 'noRoom'>;
}

/** What an admin must know about the failover of ESXi hosts. Pure. */
export function failoverFindings(
  failover: FailoverState,
  observation: Observation,
  { members, runsOn, kvm: { points, noRoom } }: Keeper,
): Finding[] {
  const { self, settings, statuses, moves, policy } = observation;
  const found: Finding[] = [];
  const warn = (id: Finding['id'], host: string, title: string, remedy: string, subject?: string): void =>
    void found.push({ id, severity: 'warning', host, subject, title, remedy });
  if (members.length < 2 && failover.hosts.length > 0)
    warn(
      'vmware-keeper-alone',
      self,
      `${self} is a single point of failure: while it is down, no VMware host fails over.`,
      'Add a second Linux host.',
    );
  if (runsOn !== undefined && statuses.get(runsOn)?.known.protected === true)
    warn(
      'vmware-keeper-inside',
      runsOn,
      `${self} is a VM on ${runsOn}, so it cannot restart the VMs of that host.`,
      'Run a Linux host of the cluster on another machine.',
    );
  for (const entry of failover.hosts) {
    const { name: host, wanted } = entry;
    if (statuses.get(host)?.known.stopped !== undefined)
      warn(
        'vmware-stop-planned',
        host,
        `A stop of ${host} is planned, so its VMs do not fail over.`,
        'It ends when the host is back and out of maintenance mode, or when you end it.',
      );
    for (const { uuid, vmx, name } of wanted)
      if (
        points !== undefined &&
        (!observation.replicas.has(vmx) || observation.needless?.has(vmx) === true) &&
        settings.toKvm?.[uuid] !== undefined &&
        points[uuid] === undefined
      )
        warn(
          'vmware-no-point',
          host,
          `${name} cannot fail over to KVM: it has no whole restore point.`,
          `Back it up to ${settings.toKvm[uuid].repository}.`,
          name,
        );
    for (const { uuid, vmx, name } of wanted)
      if (kvmTargetOf(observation, { uuid, vmx }) !== undefined && noRoom.has(uuid))
        found.push({
          id: 'vmware-no-room',
          severity: 'warning',
          host,
          subject: name,
          title: `${name} cannot fail over to KVM: no Linux host can take it.`,
          cause: noRoom.get(uuid),
          remedy:
            'A Linux host must have its replica or be able to read its repository. If it lacks memory, make room or lower the threshold.',
        });
    if (!isAwaited(entry, observation.now)) found.push(...unseenVms(observation, host, wanted));
    else if (wanted.length > 0 && statuses.get(host)?.silentSince !== undefined)
      found.push(waitsForSite(entry));
    const cutOff = wanted.flatMap((vm) => (vm.cutOff === true ? vm.name : []));
    if (cutOff.length > 0) {
      const title = `${host} has lost the storage of ${firstOf(cutOff, 10)}.`;
      found.push({
        id: 'vmware-storage-lost',
        severity: 'error',
        host,
        title,
        remedy: `Bring the storage back. Or cut the power of ${host}: its VMs then fail over.`,
      });
    }
    const down = failover.down.filter(
      (vm) => vm.from === host && recordEntryOf(failover, vm).outcome === 'stays-down',
    );
    if (down[0] === undefined) continue;
    found.push({
      id: 'vmware-vms-down',
      severity: 'error',
      host,
      title: `VMs of ${host} are not known to run: ${firstOf(
        down.map(({ name }) => name),
        10,
      )}.`,
      cause: `${down.length > 1 ? `${down[0].name}: ` : ''}${causeText(recordEntryOf(failover, down[0]))}`,
      down: down.map(({ uuid, name }) => ({ uuid, name })),
    });
  }
  const onKvm = [
    ...moves.filter(({ phase }) => phase === 'moved'),
    ...[...observation.copies.values()].flatMap(({ uuid, name, current }) =>
      current !== undefined && vmxOfCopy(current.copy.id) === undefined
        ? { uuid, name, to: current.copy.host }
        : [],
    ),
  ];
  for (const { uuid, name, to } of new Map(onKvm.map((vm) => [vm.uuid, vm])).values())
    if (policy.rules.vms[uuid]?.allowedHosts?.some((host) => members.includes(host)) === false)
      warn(
        'vmware-rule-outdated',
        to,
        `${name} is on KVM, but its rule allows no Linux host: it stays down if its host fails.`,
        'Change its allowed hosts under Priorities.',
        name,
      );
  for (const { host, vm } of failover.stale) {
    const hosts = hostsRunning(observation, vm);
    if (hosts.length < 2) continue;
    const title = `${vm.name} runs on both ${hosts.join(' and ')}.`;
    found.push({
      id: 'vmware-vm-twice',
      severity: 'error',
      host,
      subject: vm.name,
      title,
      remedy: 'Power one of them off at once, and check its disks.',
    });
  }
  return found;
}

/** By then, the VMs of a dead host are in a failover, which reports them. */
const unseenMs = 45_000;

/** The VMs of a silent host that does not fail over. */
function unseenVms({ statuses, now }: Observation, host: string, wanted: readonly Facts[]): Finding[] {
  const { silentSince = now, known, showsLife } = statuses.get(host) ?? {};
  if (wanted.length === 0 || now - silentSince < unseenMs) return [];
  const names = firstOf(
    wanted.map(({ name }) => name),
    10,
  );
  const finding = {
    id: 'vmware-vms-unseen',
    severity: 'error',
    host,
    title: `${host} does not answer, so its VMs may be down: ${names}.`,
  } as const;
  if (known?.stopped !== undefined)
    return [
      {
        ...finding,
        cause: 'They were last seen running. A stop of that host is planned, so they do not fail over.',
        remedy: 'Bring it back, or end the planned stop.',
      },
    ];
  const cause =
    showsLife === true
      ? 'It still answers SSH or ping, so they do not fail over.'
      : 'Minime reaches neither another VMware host nor its gateway, so they do not fail over.';
  return [
    { ...finding, cause, remedy: `Check these VMs, the network, and the management agent of ${host}.` },
  ];
}
