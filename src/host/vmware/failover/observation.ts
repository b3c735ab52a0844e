import type { Policy } from '../../../contract/cluster/policy.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import { type ReplicaSettings, type VmwareReplica } from '../../../contract/vm/replicas.ts';
import type { KnownVmwareHost, VmwareSettings } from '../../../contract/vmware/vmwareSettings.ts';
import { datastoreOf, type VmwareState, type VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import type { PendingRestart } from '../../cluster/vmware-access/restarts.ts';
import type { Log } from '../../host.ts';
import { type CopyRecord, isOutdatedOnVmware } from '../../store/register/entry.ts';
import type { Facts } from './state.ts';

/** What the keeper knows of a host at one moment. */
export interface HostStatus {
  known: KnownVmwareHost;
  /** What it last said. */
  state: VmwareState | undefined;
  /** Undefined unless it has just answered. */
  live: VmwareState | undefined;
  /** Set while its API does not answer, in Unix milliseconds. */
  silentSince?: number | undefined;
  /** When it last answered this keeper, in Unix milliseconds. */
  lastSeen?: number | undefined;
  /** Nothing has answered at its address for long enough, to any Linux host. */
  isQuiet: boolean;
  /** Its API is silent, but something else answers. */
  showsLife: boolean;
  /** By `.vmx`, as far as it was read: whether it has `disk.locking` off. */
  unlocked: ReadonlyMap<string, boolean>;
}

/** All that the decisions rest on, besides the state. */
export interface Observation {
  now: number;
  self: string;
  clusterId: string;
  settings: VmwareSettings;
  policy: Policy;
  moves: readonly KvmMove[];
  statuses: ReadonlyMap<string, HostStatus>;
  restarts: readonly PendingRestart[];
  copies: CopyRecord;
  /** By `.vmx`. */
  replicas: ReadonlyMap<string, VmwareReplica>;
  origins?: ReplicaSettings['origins'];
  /** The `.vmx` of each replicated VM that is on shared datastores now, and has no replica that could start. */
  needless?: ReadonlySet<string>;
  /** The keys of the steps that are in progress. */
  busy: ReadonlySet<string>;
  /** By UUID: the Linux host that ran it a short while ago. */
  runningOnKvm: ReadonlyMap<string, string>;
  /** True while high availability is being paused. Failovers that are in progress still end, but none begins. */
  isPaused?: boolean;
  newId(): string;
  log: Log;
}

/** In `busy`, while a VM is being entered in the list of moves. */
export const kvmTurn = 'to KVM';

export const entryIn = (state: VmwareState | undefined, vmx: string): VmwareVm | undefined =>
  state?.vms.find((vm) => vm.vmx === vmx);

export const hasLostLock = ({ question }: VmwareVm): boolean => question?.kind.includes('locklost') === true;
export const asksIfMoved = ({ question }: VmwareVm): boolean => question?.kind === 'msg.uuid.altered';

export const hasStorage = (state: VmwareState, { vmx, disks }: VmwareVm): boolean =>
  [vmx, ...disks.map(({ file }) => file)].every((file) => datastoreOf(state, file)?.accessible === true);

export const runsWell = (state: VmwareState, vm: VmwareVm | undefined): boolean =>
  vm?.valid === true && vm.power === 'on' && vm.question === undefined && hasStorage(state, vm);

type Files = Pick<Facts, 'uuid' | 'vmx' | 'needs'>;

/** Machines with Workstation may each have a local folder at one path, so the datastore must be the same too. */
export function hasFiles(state: VmwareState | undefined, { vmx, needs }: Files): boolean {
  const store = state && datastoreOf(state, vmx);
  return (
    entryIn(state, vmx) !== undefined &&
    (store === undefined || needs?.datastores.includes(store.id) !== false)
  );
}

export const hostsRunning = ({ statuses }: Observation, vm: Files): string[] =>
  [...statuses].flatMap(([name, { live }]) =>
    live !== undefined && runsWell(live, entryIn(live, vm.vmx)) && hasFiles(live, vm) ? name : [],
  );

/** The VMs with its UUID and another `.vmx`, also on silent hosts, but for outdated copies. */
export const twinsOf = ({ statuses, copies }: Observation, { uuid, vmx }: Files): VmwareVm[] =>
  [...statuses.values()].flatMap(
    ({ state }) =>
      state?.vms.filter(
        (vm) => vm.uuid === uuid && vm.vmx !== vmx && vm.valid && !isOutdatedOnVmware(copies, vm),
      ) ?? [],
  );

/** From the shutdown of its switch on, a move decides where the VM runs, and reports if it is down. */
export const isMoving = ({ moves }: Pick<Observation, 'moves'>, { uuid }: Pick<Facts, 'uuid'>): boolean =>
  moves.some(
    (move) =>
      move.uuid === uuid && move.was !== undefined && !['failed', 'ready', 'copying'].includes(move.phase),
  );
