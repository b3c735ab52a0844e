import { MinimeError } from '../../contract/errors.ts';
import type { PassedDevice } from '../../contract/vm/passedDevice.ts';
import type { Trial } from '../../contract/vm/trial.ts';
import type { Pause, VmState } from '../../contract/vm/vm.ts';
import type { SnapshotChange, VmSnapshot } from '../../contract/vm/vmSnapshot.ts';
import type { HypervisorFacts } from './hypervisorFacts.ts';
import type { Watch } from './watch.ts';

/**
 * Where the data of a VM's disk, medium or boot file is stored. Only as detailed as needed to decide which
 * hosts can access it.
 */
export type VmSource =
  /** `real`: where symbolic links lead. Absent if there are none. */
  | { kind: 'file'; path: string; real?: string }
  | { kind: 'block'; path: string }
  | { kind: 'network'; protocol: string; name: string }
  /** In a storage pool. The hypervisor resolves it to one of the other kinds if it can. */
  | { kind: 'volume'; pool: string; volume: string }
  | { kind: 'unknown'; text: string };

export interface VmDisk {
  target: string;
  device: 'disk' | 'cdrom' | 'floppy' | 'lun';
  /** Absent if the drive is empty. */
  source?: VmSource | undefined;
  /** The VM starts even if the source is missing. */
  optional: boolean;
  /**
   * Paths of the backing images of the source, or their names on the network, nearest first. Absent if the
   * definition lists none.
   */
  below?: string[];
  /** If the source is missing, a live migration leaves it out, but a start fails. */
  optionalLive?: true;
}

export type VmNic =
  | { kind: 'bridge'; bridge: string }
  | { kind: 'network'; network: string }
  /** macvtap on a network card of the host. */
  | { kind: 'direct'; interface: string }
  | { kind: 'other' };

/** A device of its host that a VM has for itself. */
export interface VmHostDevice {
  /** "PCI device 0000:03:00.0" */
  name: string;
  /** True if an equal device of another host can take its place. */
  replaceable: boolean;
  /** Set if the VM starts without it. */
  optional?: true;
}

/**
 * Something else of its host that a VM names. `checked`: other hosts look for `path`. `adapted`: it is changed when the VM
 * starts on another host. `unknown`: nothing proves that another host has it.
 */
export type HostThing =
  { is: 'checked'; what: string; path: string } | { is: 'adapted' | 'unknown'; what: string };

/** What a VM requires of its host. Sizes in bytes. */
export interface VmSpec {
  memory: number;
  /** True if its memory comes from the host's huge pages, of which the host keeps a pool. */
  hugePages?: true;
  vcpus: number;
  arch: string;
  machine: string;
  accelerated: boolean;
  cpu: { mode: 'host-passthrough' | 'host-model' | 'maximum' | 'custom' | 'default'; model?: string };
  disks: VmDisk[];
  nics: VmNic[];
  hostDevices: VmHostDevice[];
  /** Other files that the VM needs to start: kernel, initrd, shared folders. */
  files: { purpose: string; path: string }[];
  /** Absent if there are none. */
  hostThings?: HostThing[];
  tpm: 'none' | 'emulated' | 'passthrough';
  /** UUIDs or names of secrets that its disks need, and that the hypervisor of each host keeps. */
  secrets?: string[];
  nvramPath?: string;
  /** What is wrong with its data: it was started directly from a restore point that was damaged. */
  damage?: string | undefined;
  /** Tells this copy from others with its UUID. Absent unless a restore, an import or a choice has set it. */
  copyMark?: string | undefined;
}

/** What the VM takes of the memory that all programs of its host share. */
export const ordinaryMemory = (vm: { memory: number; hugePages?: true | undefined }): number =>
  vm.hugePages === true ? 0 : vm.memory;

/** For a VM whose definition cannot be read. */
export const unknownSpec: VmSpec = {
  memory: 0,
  vcpus: 1,
  arch: '',
  machine: '',
  accelerated: false,
  cpu: { mode: 'default' },
  disks: [],
  nics: [],
  hostDevices: [],
  files: [],
  tpm: 'none',
};

export interface VmRecord {
  uuid: string;
  name: string;
  state: VmState;
  /** False if the VM has no definition and vanishes when it stops. */
  persistent: boolean;
  /**
   * True while this host receives the VM by live migration. Until it arrives it runs on the sending host. If
   * that host dies, it never arrives.
   */
  incoming?: boolean;
  autostart: boolean;
  /** Set while it is paused. */
  pause?: Pause | undefined;
  /**
   * Why the VM is off. `by-will`: its owner or an admin shut it down, saved it or moved it. `crashed`: its
   * process ended by itself. Absent if it is off but never ran, or if the reason is no longer known.
   */
  off?: 'by-will' | 'crashed' | undefined;
  /**
   * Why part of the VM cannot be read, as a sentence. We list it anyway, so that one VM never hides the
   * others: unknown parts of `spec` are empty, and `definitionHash` is meaningless.
   */
  unreadable?: string;
  spec: VmSpec;
  /** SHA-256 (hex) over everything in `VmContent`. */
  definitionHash: string;
}

export interface ContentFile {
  /** Relative to the hypervisor's folder for such files. */
  path: string;
  bytes: Buffer;
}

/**
 * The hypervisor's description of a snapshot, or of a checkpoint for incremental backups. Its data is in the
 * disks.
 */
export interface Snapshot {
  kind: 'snapshot' | 'checkpoint';
  xml: string;
}

export interface RefusedSnapshot {
  kind: Snapshot['kind'];
  name: string;
  reason: string;
}

/**
 * Snapshots and checkpoints that this host's hypervisor does not know yet, or must not know while their VM is
 * migrated. They still belong to the VM's `VmContent`.
 */
export interface VmSnapshots {
  /** Keeps these for a VM that is about to arrive, and replaces any that were kept for it. */
  keep(uuid: string, snapshots: readonly Snapshot[]): Promise<void>;
  /** VMs with snapshots that wait for `restore`, and since when (Unix milliseconds). */
  waiting(): Promise<{ uuid: string; since: number }[]>;
  /**
   * Passes them to the hypervisor, on which the VM must be running. Resolves with those that it refuses: they
   * are kept, but not retried on this host. Rejects with `busy` while the hypervisor is busy with the VM.
   */
  restore(uuid: string): Promise<RefusedSnapshot[]>;
  /**
   * Must be called before `migrate`, because hypervisors refuse to migrate a VM with snapshots. `restore`
   * undoes it.
   */
  setAside(uuid: string): Promise<void>;
  /** Snapshots that an admin can revert to, oldest first. */
  list(uuid: string): Promise<VmSnapshot[]>;
  /**
   * Resolves when the change is complete. Rejects with `tool-failed` and the hypervisor's reason, in which
   * case a running VM may now be off. Rejects with `unsupported` if the hypervisor has no snapshots.
   */
  change(uuid: string, change: SnapshotChange): Promise<void>;
}

/** The home host of a VM that is tried. */
export interface TrialOrigin {
  host: string;
  /** Storage served from these addresses is gone when the host fails. */
  addresses: readonly string[];
  /**
   * True if that host has the same file at this path as this one. Undefined if that cannot be told. If absent,
   * files are not compared.
   */
  hasSameFile?: (path: string) => Promise<boolean | undefined>;
  /** True if its disks come from a replica. */
  isReplicated?: boolean;
}

export interface TrialOptions {
  signal?: AbortSignal;
  /**
   * Identifies the current state of this host. If an equal VM has started here in the same state, the trial
   * is skipped. If absent, the VM is always tried.
   */
  hostFingerprint?: string;
}

export type TrialResult = Pick<Trial, 'obstacles' | 'leftOut' | 'devices'>;

/**
 * Starts VMs for a moment to find out whether this host could run them after a failover: under another name,
 * paused, with empty disks and without a network. Checks their own disks separately, and never writes to
 * them. No other method of the hypervisor returns these trial VMs.
 */
export interface VmTrials {
  /**
   * Resolves when the trial is completely cleaned up. Rejects if the trial is inconclusive: with `cancelled`
   * soon after `signal` is aborted, `busy` if the host is short of memory, `timeout` or `unreachable`.
   */
  run(content: VmContent, origin: TrialOrigin, options?: TrialOptions): Promise<TrialResult>;
  /** Cleans up trials that a dead process has left behind. */
  clear(): Promise<void>;
  /**
   * Changes with the installed packages, and with the hypervisor's secrets and settings: whatever may decide
   * whether a VM starts here, and `facts` does not show. Quick.
   */
  surroundings(): Promise<string>;
  /** How many of its devices and huge pages this host has free now, by type as in `TrialDevice`. Quick. */
  freeDevices(): Promise<ReadonlyMap<string, number>>;
}

/**
 * Everything needed to start a VM on another host, except its disks. Contains secrets (graphics passwords).
 */
export interface VmContent {
  xml: string;
  nvram?: Buffer | undefined;
  tpm: ContentFile[];
  /** Absent if it has none. */
  snapshots?: Snapshot[];
  /** What the devices are that the VM names by their place on its host. Absent if there are none. */
  devices?: PassedDevice[] | undefined;
}

export interface DefineOptions {
  /**
   * The VM comes from a restore point, and an admin will start it. So it may keep the devices that it has on this
   * host, and name some that other VMs use now. It never gets one that this host uses itself.
   */
  isRestore?: boolean;
}

/**
 * An image on top of a disk, such as a snapshot creates. Everything that the VM has written since is only in
 * `above`. Both are paths.
 */
export interface DiskLayer {
  disk: string;
  above: string;
}

/** What is known of a VM without its definition. */
export type ListedVm = Pick<VmRecord, 'uuid' | 'name' | 'state' | 'off' | 'autostart'>;

/** Total CPU time in nanoseconds since the VM started, and resident memory in bytes. */
export interface VmUsage {
  uuid: string;
  cpuTimeNs: number;
  memoryUsed: number;
}

/**
 * `changed`: this VM may have changed, or any VM if there is no `uuid`. `lost`: the hypervisor no longer
 * answers. `found`: it answers again.
 */
export type HypervisorEvent =
  { kind: 'changed'; uuid?: string; guest?: GuestEvent } | { kind: 'lost' } | { kind: 'found' };

/** What a guest or its watchdog has reported. `crash-dump`: it handles its panic itself. */
export interface GuestEvent {
  /** The name of the VM. */
  vm: string;
  what: 'panic' | 'crash-dump' | 'watchdog-reset' | 'watchdog-off' | 'watchdog';
}

export interface MigrationOptions {
  signal?: AbortSignal;
  /**
   * True if `target` is known to access the same disks. Hypervisors only check the type of the file system,
   * and refuse to migrate a VM whose disks are on an unknown type of shared storage.
   */
  sharedDisks?: boolean;
  /** The top layers of these disks are copied; the target has the rest in the file at `path`. The VM arrives paused, as the copy with this mark. */
  overlays?: { mark: string; disks: readonly { target: string; path: string; overlay: string }[] };
  /** Called with 0 to 100 whenever the value changes. */
  onProgress?: (percent: number) => void;
}

/** A migration was given up, because the guest changes its memory too fast. It still runs here, at full speed. */
export class NotConverging extends MinimeError {}

export interface PullOptions {
  signal: AbortSignal;
  /** Maximum read rate in MiB per second. */
  limit: number;
  /** Called with the completed share, 0 to 1. */
  onProgress: (share: number) => void;
}

/** All methods reject with `unreachable` while the hypervisor does not answer. */
export interface Hypervisor {
  readonly kind: 'libvirt' | 'embedded';
  readonly snapshots: VmSnapshots;
  readonly trials: VmTrials;
  version(): Promise<string>;
  /** `wanted`: a name or UUID. All other VMs may be left out then, which saves reading their definitions. */
  vms(wanted?: string): Promise<VmRecord[]>;
  /** Only where it costs less than `vms`. */
  states?(): Promise<ListedVm[]>;
  content(uuid: string): Promise<VmContent>;
  /** Running VMs only. */
  usage(): Promise<VmUsage[]>;
  facts(): Promise<HypervisorFacts>;
  /**
   * True if this host has a definition of the VM although `vms` does not list it, so the list is incomplete.
   */
  hasHiddenDefinition(uuid: string): Promise<boolean>;
  /**
   * Defines the VM on this host with its NVRAM and TPM state, and replaces any definition with the same uuid.
   * Turns autostart off. Keeps its snapshots until it runs and `restore` is called. Rejects with
   * `invalid-input` if the hypervisor does not accept the definition, with `conflict` if another VM has its
   * name, or if this host has no free devices for it.
   */
  define(uuid: string, content: VmContent, options?: DefineOptions): Promise<void>;
  /** Rejects like `define` if this host has no free devices for the VM. Changes nothing. */
  checkDevices(uuid: string, content: VmContent, options?: DefineOptions): Promise<void>;
  /** Rejects with `conflict` if one of these disks, as a host has identified them, is another one on this host. */
  checkDisks(disks: readonly PassedDevice[]): Promise<void>;
  /**
   * Finds disks in this definition that have a newer layer on top. Writing to them would corrupt the layers
   * above.
   */
  layersAbove(content: VmContent): Promise<DiskLayer[]>;
  /**
   * Removes the definition of a VM that is not running, with this host's copies of its NVRAM and TPM state.
   * Does nothing if the VM is unknown.
   */
  undefine(uuid: string): Promise<void>;
  /**
   * Resolves when the VM is running, at once if it already is. Rejects with `tool-failed` and the
   * hypervisor's reason, or with `cancelled` when `signal` is aborted: the start may then still continue.
   */
  start(uuid: string, signal?: AbortSignal): Promise<void>;
  /** Pauses a VM. It keeps its memory and its disks. */
  pause(uuid: string): Promise<void>;
  /** Resumes a paused VM. Resolves as soon as it runs, although it may be paused again at once. */
  resume(uuid: string): Promise<void>;
  /** Powers the VM off. Resolves when it is confirmed that it is not running. */
  destroy(uuid: string): Promise<void>;
  /** Asks the guest to shut down. Resolves when the request is sent. */
  shutdown(uuid: string): Promise<void>;
  /**
   * Asks the guest to reboot. Resolves when it has rebooted. Rejects with `timeout` if it has not after
   * `withinMs`.
   */
  reboot(uuid: string, withinMs: number): Promise<void>;
  setAutostart(uuid: string, on: boolean): Promise<void>;
  /** True if the guest agent answers. Null if the VM has none. */
  agentAnswers(uuid: string): Promise<boolean | null>;
  /**
   * Uuids of the VMs that have a process on this host. Does not ask the hypervisor, so it never rejects with
   * `unreachable` and works when everything else fails.
   */
  processes(): Promise<string[]>;
  /**
   * Live-migrates a running VM to `target`, where it is then also defined. The definition on this host stays,
   * so that there is always at least one: call `undefine` once `target` has stored it safely. Rejects with
   * `tool-failed` and the reason, with `cancelled`, or with `busy` if it is already being migrated. In all
   * these cases the VM keeps running here.
   */
  migrate(uuid: string, target: string, options?: MigrationOptions): Promise<void>;
  /**
   * Copies the data that a running VM still reads from restore points into its disks, so that it no longer
   * needs the restore points. If interrupted, it continues from there the next time. Rejects with `busy`
   * while the hypervisor is busy with a disk.
   */
  pull(uuid: string, options: PullOptions): Promise<void>;
  /** Sets `copyMark` (see `VmSpec`), also while the VM runs. */
  setCopyMark(uuid: string, mark: string): Promise<void>;
  /** Notes `damage` (see `VmSpec`) in the definition of a VM, with which it goes to other hosts. */
  noteDamage(uuid: string, damage: string): Promise<void>;
  watch(listener: (event: HypervisorEvent) => void): Watch;
}
