import { type Cluster, type ClusterHost, selectClusters } from '../../../../health/site/clusters.ts';
import { type HostIdentity } from '../../../../health/site/hosts.ts';
import { type HostSections } from '../../../../health/site/state.ts';
import { countedVms, runningCount } from '../../../../health/site/vmCounts.ts';
import { type EsxiHost, platformOf, selectVmware } from '../../../../health/site/vmware.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { type HostStatus, hostStatus, isDown } from '../../host-connection/hostStatus.ts';
import { esxiStatus } from '../../vmware/hosts/esxiStatus.ts';
import { ofHost } from '../../vmware/texts/failover.ts';
import { hosts as vmwareWords } from '../../vmware/texts/hosts.ts';
import { texts } from '../texts/index.ts';

const words = texts.list;

/** What a host says of itself. Load, running VMs and boot time are absent unless it reports now. Sizes are bytes. */
export type HostFigures = Partial<
  Record<
    'cpuPercent' | 'memoryFree' | 'memoryTotal' | 'running' | 'defined' | 'bootedAt',
    number | undefined
  > &
    Record<'system' | 'hypervisor', string | undefined>
>;

/** A host of any platform, as lists show it. */
export interface InventoryHost {
  key: string;
  name: string;
  address: string;
  platform: string;
  href: string | undefined;
  status: HostStatus;
  /** Undefined unless its figures are old. Null if their age is not known. */
  staleSince: number | null | undefined;
  labels: string[];
  figures: (sections: HostSections) => HostFigures;
  /** For its menu. A member that is not in this console has neither. */
  linux?: HostIdentity | null;
  vmware?: EsxiHost;
}

export function linuxRow(
  { name, host, member }: Omit<ClusterHost, 'view'>,
  clusters: readonly Cluster[],
): InventoryHost {
  const { id = '', address = '' } = host ?? {};
  const isLive = host?.freshness === 'live';
  return {
    key: id || name,
    name,
    address,
    platform: 'KVM',
    href: host === null ? undefined : routeHref({ screen: 'host', hostId: id }),
    status: hostStatus(host, member),
    staleSince: host?.freshness === 'stale' ? host.staleSince : undefined,
    labels: [
      ...(member?.pacemaker?.dc ? [words.coordinator] : []),
      ...clusters.flatMap((each) => (each.view.witness?.address === address ? words.witness(each.name) : [])),
    ],
    figures(sections) {
      const { cpuPercent, memoryFree, memoryTotal } = (isLive ? sections.load[id] : undefined) ?? {};
      const { distribution, hypervisor, bootedAt } = sections.system[id] ?? {};
      const vms = sections.vms[id]?.vms;
      const counted =
        !isLive || vms?.some(({ state }) => state === 'unknown') ? undefined : vms && runningCount(vms);
      return {
        cpuPercent,
        memoryFree,
        memoryTotal,
        bootedAt: isLive ? bootedAt : undefined,
        running: vms && (host !== null && isDown(host, member) ? 0 : counted),
        defined: vms && countedVms(vms).length,
        system: distribution?.prettyName,
        hypervisor:
          hypervisor?.reachable === false ? words.noHypervisor(hypervisor.kind) : hypervisor?.version,
      };
    },
    linux: host,
  };
}

function vmwareRow(host: EsxiHost, key: string): InventoryHost {
  const { name, known, state, live } = host;
  const vms = countedVms(state?.vms ?? []);
  const figures = state && {
    ...(live && {
      cpuPercent: Math.round((100 * state.cpu.usedMhz) / (state.cpu.mhz || 1)),
      memoryFree: Math.max(0, state.memory.total - state.memory.used),
      memoryTotal: state.memory.total,
      running: vms.filter(({ valid, power }) => valid && power === 'on').length,
      bootedAt: state.bootedAt,
    }),
    defined: vms.length,
    system: `${state.product} ${state.version}`,
    hypervisor: vmwareWords.build(state.build, state.freeLicence),
  };
  return {
    key: `vmware ${name}`,
    name,
    address: known.address,
    platform: platformOf(host),
    href: routeHref({ screen: 'vmware-host', key, name }),
    status: esxiStatus(host),
    staleSince: live || state === undefined ? undefined : host.staleSince,
    labels: (['protected', 'stopped', 'board'] as const).flatMap((what) => (known[what] ? ofHost[what] : [])),
    figures: () => figures ?? {},
    vmware: host,
  };
}

export function useHosts({ key, hosts }: Cluster): InventoryHost[] {
  const clusters = useConsole(selectClusters);
  const vmware = useConsole(selectVmware)[key]?.hosts ?? [];
  return [...hosts.map((host) => linuxRow(host, clusters)), ...vmware.map((host) => vmwareRow(host, key))];
}
