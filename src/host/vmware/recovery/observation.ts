import type { Policy } from '../../../contract/cluster/policy.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { KnownVmwareHost, VmwareSettings } from '../../../contract/vmware/vmwareSettings.ts';
import { datastoreOf, type VmwareState, type VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import type { Facts } from './state.ts';

/** What the keeper knows of a host at one moment. */
export interface HostStatus {
  known: KnownVmwareHost;
  /** What it last said. */
  state: VmwareState | undefined;
  /** Undefined unless it has just answered. */
  live: VmwareState | undefined;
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
  /** By `.vmx`: since when a call about that VM is under way. */
  busy: ReadonlyMap<string, number>;
  /** By UUID: the Linux host that ran it a short while ago. */
  runningOnKvm: ReadonlyMap<string, string>;
  newId(): string;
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

export const hostsRunning = ({ statuses }: Observation, vmx: string): string[] =>
  [...statuses].flatMap(([name, { live }]) =>
    live !== undefined && runsWell(live, entryIn(live, vmx)) ? name : [],
  );

/** From the shutdown of its switch on, a move decides where the VM runs, and reports if it is down. */
export const isMoving = ({ moves }: Observation, { uuid }: Pick<Facts, 'uuid'>): boolean =>
  moves.some(
    (move) =>
      move.uuid === uuid && move.was !== undefined && !['failed', 'ready', 'copying'].includes(move.phase),
  );
