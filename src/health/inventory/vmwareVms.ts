import { localStoreOf } from '../../planner/vmware/places.ts';
import { memoize, memoizeEach } from '../site/memoize.ts';
import { type ClusterVmware, type EsxiVm, platformOf, runsNow, selectVmware } from '../site/vmware.ts';
import type { Ability, InventoryVm, VmAction } from './inventoryVm.ts';

export type VmOnVmware = InventoryVm & { vmware: EsxiVm };

const states = { on: 'running', off: 'shut-off', suspended: 'suspended' } as const;

const vmsOfEach = memoizeEach((key: string, site: ClusterVmware) =>
  site.listed.map((vm) => vmwareVm(vm, key, site)),
);

/** The VMs of the VMware hosts by cluster key, including invalid ones and outdated copies. */
export const selectVmwareVms = memoize([selectVmware] as const, (sites) =>
  vmsOfEach(new Map(Object.entries(sites).map(([key, site]) => [key, [key, site]]))),
);

function vmwareVm(vm: EsxiVm, clusterKey: string, site: ClusterVmware): VmOnVmware {
  const { host, valid, power } = vm;
  const { cores = 0, mhz = 0 } = host.state?.cpu ?? {};
  return {
    key: `${host.name} ${vm.vmx}`,
    uuid: valid ? vm.uuid : (vm.lastUuid ?? ''),
    name: vm.name,
    clusterKey,
    platform: platformOf(host),
    state: valid ? states[power] : 'unknown',
    live: host.live,
    staleSince: host.staleSince,
    home: host.name,
    awaySince: null,
    findings: vm.findings,
    memory: vm.memory,
    vcpus: vm.vcpus,
    copy: vm.copy,
    isRunning: host.live ? power === 'on' && !isHalted(vm) : undefined,
    isWanted: host.live && power === 'on',
    isReplicated: vm.replica !== undefined,
    ability: (action) => abilityOf(vm, site, action),
    hasScreens: false,
    reporter: (site.keeper ?? site.from).name,
    reporterId: site.keeper?.id ?? '',
    liveHosts: site.keeper === null ? [] : [site.keeper],
    cpuPercent: runsNow(vm) && mhz > 0 ? Math.round((100 * vm.cpuMhz * cores) / mhz) : undefined,
    vmware: vm,
  };
}

/** A VM that is halted by a question, or has lost its storage, is on and does not run. */
const isHalted = ({ findings, host, needs }: EsxiVm): boolean | undefined =>
  findings.some(({ id }) => id === 'vmware-vm-asks') ||
  host.state?.datastores.some(({ id, accessible }) => !accessible && needs?.datastores.includes(id));

function abilityOf(vm: EsxiVm, site: ClusterVmware, action: VmAction): Ability | undefined {
  const { live, known, name } = vm.host;
  const isOn = vm.power === 'on';
  const offered: Partial<Record<VmAction, boolean | undefined>> = {
    start: live && !isOn,
    'shut-down': live && isOn,
    'force-off': live && isOn,
    'track-changes': live && !vm.tracksChanges && vm.power !== 'suspended' && known.workstation === undefined,
    'move-to-kvm': live,
    // These two are also offered while the VM's host is down, when they are needed most.
    'kvm-fallback': known.protected && vm.replica === undefined,
    replicate: action === 'replicate' && mayHaveReplica(vm, site),
  };
  return vm.valid && vm.copy === undefined && offered[action] ? { node: name, onVmware: true } : undefined;
}

function mayHaveReplica(vm: EsxiVm, { hosts }: ClusterVmware): boolean {
  if (vm.replica !== undefined) return true;
  const others = hosts.filter((host) => host !== vm.host);
  return vm.host.known.workstation === undefined && localStoreOf(vm, others) !== undefined;
}
