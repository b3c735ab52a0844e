import type { NfsMount } from '../../contract/cluster/storageLocks.ts';
import type { BlockDevice } from '../../contract/host-api/blockDevice.ts';
import type { ForeignVm } from '../../contract/host-api/hostState.ts';
import type { UpdaterId } from '../../contract/host-api/unattendedUpgrades.ts';
import type { Denial } from '../../provision/denials.ts';

/** CPU time of all cores since boot, in clock ticks. */
export interface CpuTicks {
  busy: number;
  total: number;
}

export interface MachineIdentity {
  hostname: string;
  machineId: string;
  distribution: { id: string; version: string; prettyName: string };
  kernel: string;
  /** Unix milliseconds. */
  bootedAt: number;
  /**
   * Different after every boot, even if the clock is wrong, and even after a soft reboot that keeps the
   * kernel.
   */
  bootId: string;
  /** The UUID that its firmware reports: in a VM, that of the VM. */
  dmiUuid?: string | undefined;
}

export interface Mount {
  folder: string;
  fsType: string;
  source: string;
  readOnly: boolean;
  /** IP address of the server of a network file system. */
  server?: string;
  /** True if mounted with `nosymfollow`: the kernel follows no symbolic link on it. */
  refusesLinks?: true;
}

/** An LVM thin pool, whose volumes use space only as VMs write to them. Sizes in bytes. */
export interface ThinPool {
  name: string;
  /** All paths under which a VM can refer to its volumes. */
  volumes: string[];
  size: number;
  free: number;
}

/** The programs that install updates without an admin. */
export interface Updaters {
  /** Those that may restart the engine or the host. Cheap to ask often. */
  risky(): Promise<UpdaterId[]>;
  /** Writes the files of their remedies. */
  restrain(ids: readonly UpdaterId[]): Promise<void>;
}

/** A process of `vmcl`. `words` are its arguments. */
export interface RunningCommand {
  pid: number;
  words: string[];
}

/** The host as a machine, as its kernel reports it. */
export interface Machine {
  /** Undefined on embedded hosts, which have no such programs. */
  readonly updaters?: Updaters;
  identity(): Promise<MachineIdentity>;
  cpu(): Promise<CpuTicks & { cores: number }>;
  /** Bytes. `free`: what a new VM could use without swapping. */
  memory(): Promise<{ total: number; free: number }>;
  mounts(): Promise<Mount[]>;
  /** The folders at which `/etc/fstab` mounts something, whether that is mounted now or not. */
  plannedMountPoints(): Promise<string[]>;
  /** The mount that a path leads to through symbolic links. Does not access network storage. */
  mountAt(path: string): Promise<Mount | undefined>;
  /**
   * Creates an empty file beside the one at `path`, where symbolic links lead, and passes its name to `work`. It
   * is gone afterwards, even if this program dies. Undefined if no file can be created there.
   */
  withMark<T>(path: string, work: (mark: string) => Promise<T>): Promise<T | undefined>;
  /** True if there is a file `mark` beside the one at `path`. Undefined if that cannot be told. */
  hasMark(path: string, mark: string): Promise<boolean | undefined>;
  /** Undefined if the path is not on NFS. Does not access the storage. */
  nfsAt(path: string): Promise<NfsMount | undefined>;
  /**
   * Creates a file in `folder`, locks it as QEMU locks an image, and passes its path to `work`. It is gone afterwards.
   * Undefined if no file can be locked there. Rejects with `timeout` if the storage does not answer.
   */
  withLockedFile<T>(folder: string, work: (path: string) => Promise<T>): Promise<T | undefined>;
  /** True if a lock would keep QEMU from writing to the file. Undefined if that cannot be told. Rejects with `timeout`. */
  isLocked(path: string): Promise<boolean | undefined>;
  /**
   * Bytes of the file system that contains `folder`. `free`: what VMs can still write. Rejects with `timeout`
   * if the file system does not answer.
   */
  space(folder: string): Promise<{ size: number; free: number }>;
  /**
   * All block devices that a cluster could use, with their content. `reread`: one of which the kernel first drops
   * what it has cached, since another host may have written to it.
   */
  blockDevices(reread?: string): Promise<BlockDevice[]>;
  /** Makes a file system whose files can share blocks. Rejects with `storage` if the device holds anything. */
  formatXfs(device: string, names: { label: string; uuid: string }): Promise<void>;
  /** Empty if there is no LVM. Rejects with `timeout` if LVM does not answer. */
  thinPools(): Promise<ThinPool[]>;
  /** Network cards and bridges that VMs of other hosts may require. */
  networkCards(): Promise<{ bridges: string[]; cards: string[] }>;
  /** Addresses of the host's network cards. */
  addresses(): Promise<{ card: string; address: string; prefixLength: number }[]>;
  /** True if something answers at this address. False also if that cannot be tested. */
  answersAt(address: string): Promise<boolean>;
  /** What SELinux or AppArmor has denied to Minime or to VMs in the last milliseconds, newest first. Never rejects. */
  denials(withinMs: number): Promise<Denial[]>;
  /** The security module that is on, but lacks Minime's rules. Undefined also if that cannot be told. */
  lacksRules(): Promise<Denial['by'] | undefined>;
  /** VMs outside the libvirt that Minime uses. */
  foreignVms(): Promise<ForeignVm[]>;
  /** The processes of `vmcl` that root runs. Embedded hosts have no processes. */
  runningCommands?(): Promise<RunningCommand[]>;
  /**
   * Keeps SBD from feeding the watchdog, and lets no software reset the host for `forS` seconds. Then SBD
   * continues, and reboots it. Rejects with `conflict` if SBD feeds no watchdog.
   */
  starveWatchdog(forS: number): Promise<void>;
  /** Begins a clean shutdown, which ends with the power off. Does not wait for it. */
  powerOff(): Promise<void>;
  /** True if this program is installed. */
  hasTool(name: string): Promise<boolean>;
  /** True if the clock is synchronised with a time source. Undefined if that is unknown. */
  clockSynchronised(): Promise<boolean | undefined>;
}
