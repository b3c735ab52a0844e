import type { Vm } from '../../contract/host-api/hostState.ts';
import type { PowerAction } from '../../contract/vm/vmPower.ts';
import type { HostIdentity } from '../site/hosts.ts';
import type { VmRow } from '../site/vms.ts';
import type { EsxiVm } from '../site/vmware.ts';

type VmwareAction = 'track-changes' | 'move-to-kvm' | 'kvm-fallback';
export type VmAction = PowerAction | 'migrate' | 'start-on' | 'replicate' | VmwareAction;

/** `node` is the host that carries an action out. A screen adds `whyNot` if the action cannot be chosen. */
export interface Ability {
  node: string;
  onVmware?: true;
  whyNot?: string | undefined;
}

/** A VM of any platform. Hosts build one for each VM whenever they judge the site, so it must stay cheap. */
export interface InventoryVm
  extends Pick<VmRow, 'uuid' | 'name' | 'state' | 'live' | 'staleSince' | 'home' | 'awaySince' | 'findings'>,
    Pick<Vm, 'memory' | 'vcpus' | 'copy'> {
  /** The key is unique. Two VMs may have the same UUID, and one that VMware calls invalid has none. */
  key: string;
  clusterKey: string;
  platform: string;
  /** Undefined if that is not known: the VM may well run. */
  isRunning: boolean | undefined;
  /** True if it runs, or would but for a fault. False if an admin has stopped or paused it. */
  isWanted: boolean;
  /** Only an active VM on KVM has this verdict. It is false before the VM's first trial. */
  isProtected?: boolean | undefined;
  isReplicated: boolean;
  ability: (action: VmAction) => Ability | undefined;
  hasScreens: boolean;
  /** The name of the Linux host that has it, or that looks after its VMware host. */
  reporter: string;
  /** The ID of the Linux host that reports its load and its replica. */
  reporterId: string;
  /** The Linux hosts that have it, or look after it, and report now. */
  liveHosts: readonly HostIdentity[];
  /** Its use of one core, if the load of its reporter does not include that. */
  cpuPercent?: number | undefined;
  /** The state of its definition on a quorum disk. */
  sync?: VmRow['sync'] | undefined;
  /** One of these is set, for the panels and dialogs that only its platform has. */
  kvm?: VmRow;
  vmware?: EsxiVm;
}

/** True if it has the UUID of another VM, so that what is known by UUID is about that one. */
export const isTwin = ({ findings }: InventoryVm): boolean =>
  findings.some(({ id }) => id === 'vmware-same-uuid');
