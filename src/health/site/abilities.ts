import type { ClusterSection } from '../../contract/cluster/clusterState.ts';

/** What differs between kinds of sites and between platforms. Screens ask for the ability, never for the kind. */

export type SiteAction =
  | 'verify'
  | 'pause'
  | 'resume'
  | 'stopSite'
  | 'addHost'
  | 'replaceHost'
  | 'removeHost'
  | 'addWitness'
  | 'changeWitness'
  | 'changeFencing'
  | 'testFencing'
  | 'testWatchdog'
  | 'grow'
  | 'shrink'
  | 'remove';

interface SiteAbilities {
  /** Only for choosing a text. */
  noun: 'cluster' | 'singleHost';
  /** Votes, heartbeat links, quorum disks and fencing. */
  hasQuorum: boolean;
  /** True if its Linux hosts take over each other's VMs. */
  failsOver: boolean;
  /** In the order of its menu. */
  actions: readonly SiteAction[];
  /** Beyond what can be done with every Linux host. */
  hostActions: readonly ('sync' | 'maintenance' | 'leave' | 'update')[];
}

const cluster: SiteAbilities = {
  noun: 'cluster',
  hasQuorum: true,
  failsOver: true,
  actions: [
    'verify',
    'pause',
    'resume',
    'addHost',
    'replaceHost',
    'removeHost',
    'addWitness',
    'changeWitness',
    'changeFencing',
    'testFencing',
    'testWatchdog',
    'stopSite',
    'shrink',
    'remove',
  ],
  hostActions: ['sync', 'maintenance', 'leave'],
};

const singleHost: SiteAbilities = {
  noun: 'singleHost',
  hasQuorum: false,
  failsOver: false,
  actions: ['grow', 'stopSite', 'remove'],
  hostActions: ['update'],
};

const notSetUp: SiteAbilities = { ...singleHost, actions: [], hostActions: [] };

/** `site`: absent for a host on which nothing is installed. */
export function siteAbilities(site: { view: ClusterSection } | null | undefined): SiteAbilities {
  if (site === null || site === undefined) return notSetUp;
  return site.view.alone ? singleHost : cluster;
}

/** True if a deployment would make a cluster of it, and keep its backups. */
export const canGrow = (site: { view: ClusterSection }): boolean =>
  siteAbilities(site).actions.includes('grow');

interface PlatformAbilities {
  /** True if a host keeps the definitions of its VMs on a quorum disk, whose next holder restarts them. */
  hasQuorumDisk: boolean;
  /** True if a failover begins only after fencing. Otherwise locks guard the VMs, and fencing comes later, if at all. */
  fencesFirst: boolean;
  /** True if VMs can move back to a failed host that has returned. */
  movesHome: boolean;
  /** True if its VMs have folders and networks on KVM. Otherwise the admin must choose them for a start there. */
  hasKvmPlace: boolean;
  restoresOnVmware: boolean;
}

const kvm: PlatformAbilities = {
  hasQuorumDisk: true,
  fencesFirst: true,
  movesHome: true,
  hasKvmPlace: true,
  restoresOnVmware: false,
};

const vmware: PlatformAbilities = {
  hasQuorumDisk: false,
  fencesFirst: false,
  movesHome: false,
  hasKvmPlace: false,
  restoresOnVmware: true,
};

/** Of the platform that a failover, a restore point or a replica comes from. */
export const platformAbilities = (of: { ofVmware?: boolean | undefined } | null): PlatformAbilities =>
  of?.ofVmware === true ? vmware : kvm;
