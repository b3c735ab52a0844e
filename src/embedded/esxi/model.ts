import { type ErrorKind, MinimeError } from '../../contract/errors.ts';
import type {
  AutostartEntry,
  Datastore,
  VmwareDisk,
  VmwareState,
  VmwareVm,
} from '../../contract/vmware/vmwareState.ts';
import type { WorldClock } from '../time/worldClock.ts';
import { withoutStack } from '../withoutStack.ts';
import type { Link } from './link.ts';
import type { EsxiSwitches, EsxiTiming } from './switches.ts';
import type { VmConfig } from './vmxText.ts';

/** What the parts of the model share. */
export interface Esxi {
  readonly clock: WorldClock;
  /** Size of the disks of described VMs. */
  readonly diskBytes: number;
  readonly timing: EsxiTiming;
  readonly switches: EsxiSwitches;
  readonly record: EsxiRecord;
  readonly hosts: ReadonlyMap<string, EsxiHost>;
  /** A number that was never returned before. */
  unique(): number;
  tell(host: EsxiHost, text: string): void;
  /** Must be called after each change of what the host or the VM shows. */
  changed(host: EsxiHost, vm?: Vm): void;
}

/** What has happened, for tests. Times are `clock.elapsed()`. */
interface EsxiRecord {
  /** `disk`: the descriptor of its base. `until`: undefined while it goes on. */
  writers: Writer[];
  /** A VM began to write to a disk that another was writing to. */
  twoWriters: { disk: string; hosts: [string, string]; at: number }[];
  /** `askedAt`: when the host was told to. `at`: when the guest began to run. */
  starts: { vm: string; host: string; by: 'port' | 'autostart' | 'admin'; askedAt: number; at: number }[];
  /** An admin's files and snapshots that were deleted or overwritten through the port. */
  lost: string[];
  /** VMs that were halted because a datastore was full. */
  outOfSpace: string[];
}

interface Writer {
  disk: string;
  vm: string;
  host: string;
  from: number;
  until: number | undefined;
}

export interface Store extends Pick<Datastore, 'id' | 'name' | 'path' | 'type' | 'capacity'> {
  used: number;
  /** `denied`: its server squashes root, and the hosts call it writable all the same. */
  access: 'read-write' | 'read-only' | 'denied';
  /** False: its server grants every lock. */
  locking: boolean;
  /** By absolute path, as are `files` and `locks`. */
  folders: Set<string>;
  files: Map<string, StoredFile>;
  locks: Map<string, Lock>;
  mounts: Mount[];
}

export interface StoredFile {
  bytes: Buffer;
  /** Bytes that it takes on the datastore. */
  room: number;
  /** It belongs to a VM that Minime did not make. */
  admins: boolean;
  /** Of a descriptor. */
  link?: Link;
  /** Of a `.vmx`: what belongs to the VM wherever it is registered. */
  guest?: Guest;
}

export interface Guest {
  hasTools: boolean;
  cpuMhz: number;
  /** Oldest first. */
  snapshots: { number: number; name: string; admins: boolean; disks: VmwareDisk[] }[];
}

/** A datastore on one host. */
export interface Mount {
  host: EsxiHost;
  store: Store;
  accessible: boolean;
  /** Since when the host has not renewed its locks, and since when another host has been watching that. */
  silence: { since: number; watchedSince?: number } | undefined;
}

export interface Lock {
  run: Run;
  mount: Mount;
  /** Since when another host has been watching this very lock. */
  watchedSince?: number | undefined;
}

/** What tests may change at any time, with `EsxiWorld.set`. */
export interface HostTraits {
  version: string;
  build: string;
  freeLicence: boolean;
  hardwareVersion: number;
  /** Bytes. */
  memory: number;
  cores: number;
  networks: string[];
  hostKey: string;
  certificate: string;
  /** Its management network works. */
  connected: boolean;
  /** Linux hosts that cannot reach it. */
  hiddenFrom: string[];
  hostdHangs: boolean;
  sshOn: boolean;
  nfcOn: boolean;
  hasKey: boolean;
  hasAccount: boolean;
  boardAnswers: boolean;
  /** Its boot device is broken. */
  failsToSave: boolean;
  /** So many of the next changes take place, but their callers get a timeout. */
  lostAnswers: number;
  /** By VM name: VMware's ID of a question that each start asks. */
  asksAtStart: Record<string, string>;
  /** Names of VMs that fail to start. */
  failsToStart: string[];
  /** By VM name. `hangs`: until its Tools give up. `ignored`: they are not available just then. */
  quiescing: Record<string, 'hangs' | 'ignored'>;
  /** The address of the vCenter that manages it. */
  vcenter: string | undefined;
}

export interface EsxiHost extends HostTraits {
  readonly name: string;
  readonly address: string;
  readonly boardAddress: string;
  power: 'on' | 'booting' | 'off';
  /** Counts power cuts, which end all that a host was doing. */
  life: number;
  bootedAt: number;
  maintenance: boolean;
  mounts: Mount[];
  vms: Map<string, Vm>;
  lastId: number;
  /** Set while its settings have unsaved changes: what a power cut before `until` brings back. */
  lastSaved: { until: number; vms: ({ vm: Vm } & Pick<Vm, 'autostart' | 'autostartEntry'>)[] } | undefined;
  /** Changes that wait for a hung hostd. */
  late: (() => void)[];
  shown: VmwareState | undefined;
}

/** A registration. */
export interface Vm {
  readonly id: string;
  readonly host: EsxiHost;
  readonly vmx: string;
  name: string;
  /** The `.vmx` as the host has read it. Undefined while the VM is invalid. */
  config: VmConfig | undefined;
  /** The file was edited behind hostd's back, which writes over that unless it is told to reload. */
  edited: boolean;
  autostart: boolean;
  autostartEntry: AutostartEntry | undefined;
  /** A snapshot is being taken or removed. */
  hasTask: boolean;
  run: Run | undefined;
  shown: VmwareVm | undefined;
}

/** The process of a VM. */
export interface Run {
  readonly vm: Vm;
  /** `locking`: not visible in the state yet. `asking`: has its locks, and waits for an answer. */
  phase: 'locking' | 'asking' | 'running' | 'over';
  /** Set if it is the VM of a probe: the last number that it has written. */
  probeCount?: number;
  /** Settles when the phase `locking` ends. */
  locked: Promise<void>;
  question: VmwareVm['question'];
  /** Kinds of questions to ask before the guest runs. */
  toAsk: string[];
  start: Pick<EsxiRecord['starts'][number], 'by' | 'askedAt'>;
  /** The datastores that it needs. */
  mounts: Mount[];
  locks: Map<string, Store>;
  /** The links that it writes to. */
  links: Link[];
  /** Empty while it is halted, or has no storage. */
  writers: Writer[];
  /** Up to when the writes of its guest are on the disk. Undefined if the guest writes nothing by itself. */
  wroteUntil: number | undefined;
  /** Set by tests: its guest is dead. */
  hangs?: boolean;
  toolsRun: boolean;
}

export const refusal = (host: EsxiHost, kind: ErrorKind, message: string): MinimeError =>
  withoutStack(() => new MinimeError({ kind, message, host: host.name }));
