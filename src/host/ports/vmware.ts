import type { Board } from '../../contract/vmware/board.ts';
import type { VmwareAddress } from '../../contract/vmware/vmwareAddress.ts';
import type { AutostartEntry, VmwareDisk, VmwareState } from '../../contract/vmware/vmwareState.ts';
import { type DiskFiles } from './diskFiles.ts';

/** Bytes of a disk. */
export interface Area {
  start: number;
  length: number;
}

/** A disk that nobody writes. Reads may overlap in time, and be of any size and offset within the disk. */
export interface DiskReader {
  readonly size: number;
  /** May use `into`, if that is large enough. */
  read(offset: number, length: number, into?: Buffer): Promise<Buffer>;
  /** Ascending. All else reads as zeros. The whole disk if the host does not know. */
  allocated(): Promise<Area[]>;
  /** Only if the host can hash: SHA-256 of each block, one after the other, and 32 zero bytes for a block of zeros. */
  hashes?(offset: number, length: number, blockBytes: number): Promise<Buffer>;
  /** Pending reads reject. Never rejects. */
  close(): Promise<void>;
}

export interface DiskWriter {
  write(offset: number, bytes: Buffer): Promise<void>;
  /** Resolves once everything is on the datastore. */
  close(): Promise<void>;
}

export type ChangingDisk = DiskWriter & Pick<DiskReader, 'size' | 'read'>;

export interface TakenSnapshot {
  id: string;
  disks: VmwareDisk[];
  /** As the host says: it ignores the wish while the Tools are not available. */
  quiesced: boolean;
}

/** The login of a cluster on its VMware hosts. Key, account and password derive from it. */
export interface VmwareLogin {
  clusterId: string;
  clusterKey: Buffer;
}

/**
 * An ESXi host or a machine with Workstation, seen from outside. `vm` is the `id` of a `VmwareVm`, and paths are absolute. Every call has a time
 * limit. A change that rejects with `timeout` or `unreachable` may still take place: only `state` tells.
 *
 * Any call may reject with `unreachable`, `timeout`, `auth-failed` (a refused password is never tried again by this
 * object), `host-key-changed` (SSH key or certificate), `not-found` and `tool-failed`. No call deletes an admin's files.
 */
export interface VmwareHost {
  /**
   * Over SSH, with the key in place: creates the account for the API or renews its password, and returns the
   * fingerprint of the certificate. Workstation has neither. May be repeated.
   */
  setUp(): Promise<{ certificate?: string }>;
  /** Removes the account, its role, and last the key. */
  tearDown(): Promise<void>;
  /** As of now. The very same object while nothing has changed. Never lists fewer VMs than there are. */
  state(): Promise<VmwareState>;
  /** Whether anything answers at its address besides the API. A refused login is an answer. Never rejects. */
  signsOfLife(): Promise<{ ssh: boolean; ping: boolean }>;

  /** Rejects with `invalid-input` if it has more than `limit` bytes, and with `busy` if it is locked. */
  readFile(path: string, limit: number): Promise<Buffer>;
  /** Atomic. */
  writeFile(path: string, bytes: Buffer): Promise<void>;
  /** The names in a folder. */
  list(folder: string): Promise<string[]>;
  /** Rejects with `conflict` if it exists. */
  makeFolder(path: string): Promise<void>;
  /** Rejects with `conflict` if `to` exists. */
  renameFolder(from: string, to: string): Promise<void>;
  /**
   * With all in it, and ends a clone into it. Rejects with `not-permitted` unless it lies directly in a datastore and its
   * name begins with `ownPrefix`. Does nothing if it is gone.
   */
  removeOwnFolder(path: string): Promise<void>;

  /**
   * Makes registrations and autostart outlast a power cut: by itself, ESXi saves them only hourly. `state` also shows
   * what is not saved, so call this before you rely on a change that may have been interrupted.
   */
  saveSettings(): Promise<void>;
  /**
   * Returns the ID. The VM may be invalid. Rejects with `conflict` if that `.vmx` is registered already. Begins to save
   * the settings, but does not wait for that, which would delay a failover.
   */
  register(vmx: string): Promise<string>;
  /** Keeps the files, and saves the settings. Rejects with `conflict` while the VM is on. */
  unregister(vm: string): Promise<void>;
  /** Makes the host read the `.vmx` of a VM that is off again. */
  reload(vm: string): Promise<void>;
  /**
   * Resolves once the VM is on, and answers "moved" if the host asks. Waits up to five minutes for locks to lapse.
   * Rejects with `busy` if another host holds one, and with `conflict` if it is halted by another question.
   */
  start(vm: string): Promise<void>;
  /**
   * Only for Workstation, whose locks never lapse: removes those that these hosts hold on a VM, and no others. They must
   * be off. True if the VM is free then, and will not ask whether it was moved.
   */
  takeOver?(vmx: string, fenced: readonly string[]): Promise<boolean>;
  /** Asks the guest, and does not wait until it is off. Rejects with `unsupported` if no VMware Tools answer. */
  shutdown(vm: string): Promise<void>;
  /** Resolves once it is off. */
  powerOff(vm: string): Promise<void>;
  /**
   * Has an ESXi host shut down cleanly, and does not wait for that. May be repeated. The VMs in `last` keep running for a
   * moment, are then asked to shut down, and are waited for until `withinS` is up. Rejects with `unsupported` on Workstation.
   */
  powerOffHost(last: readonly string[], withinS: number): Promise<void>;
  answer(vm: string, question: string, choice: string): Promise<void>;
  /**
   * Changes only the start action, or with `entry` all of the VM's entry, and saves the settings. ESXi drops an entry that
   * neither starts nor stops its VM. Rejects with `conflict` if it would give other VMs autostart too.
   */
  setAutostart(vm: string, on: boolean, entry?: AutostartEntry): Promise<void>;
  /** Through the API; in effect from the next snapshot or start. Rejects with `not-permitted` under the free licence. */
  enableTracking(vm: string): Promise<void>;

  /** On ESXi without memory, on Workstation never quiesced. Resolves once it exists, with its frozen disks. */
  snapshot(vm: string, name: string, quiesce: boolean): Promise<TakenSnapshot>;
  /** Starts the removal, which goes on without the caller and may take hours. `state` tells when it has ended. */
  removeSnapshot(vm: string, snapshot: string): Promise<void>;
  /**
   * What has changed on the disk since `changeId`, ascending, from the whole disk. `snapshot`: undefined only for a VM
   * that is off. Rejects with `unsupported` if the host cannot tell.
   */
  changedAreas(vm: string, snapshot: string | undefined, disk: VmwareDisk, changeId: string): Promise<Area[]>;
  /** Over NFC, or on Workstation over SSH: a frozen disk of that VM, or any of its disks while it is off. */
  openDisk(vm: string, file: string): Promise<DiskReader>;
  /** Only for Workstation, whose file systems are those of Linux: the files of a disk and its parents. `file`: its descriptor. */
  diskFiles?(file: string): Promise<DiskFiles>;
  /** Copies a frozen disk, with its chain, into one thin disk. `onShare`: 0 to 1. */
  cloneDisk(
    file: string,
    to: string,
    options: { signal: AbortSignal; onShare(share: number): void },
  ): Promise<void>;
  /** Over SSH: a disk without a parent that no VM has open, such as a clone. `file`: its descriptor. */
  openFlatDisk(file: string): Promise<DiskReader>;
  /** A thin disk of zeros. `size`: whole sectors. Rejects with `conflict` if it exists. */
  createDisk(file: string, size: number): Promise<DiskWriter>;
  /** Only for ESXi: opens a disk that `createDisk` has made. This and the next three reject with `not-permitted` outside our own folders. */
  changeDisk(file: string): Promise<ChangingDisk>;
  /** The bytes of the disk's flat file, and when that was last written, in Unix milliseconds but to the second. */
  diskStamp(file: string): Promise<{ size: number; at: number }>;
  /** Does nothing if it has that size. */
  growDisk(file: string, size: number): Promise<void>;
  /** Also one that is half made. Does nothing if it is gone. */
  removeDisk(file: string): Promise<void>;

  /** Logs out. Never rejects. */
  close(): Promise<void>;
}

export interface VmwareHosts {
  /** Connects only when it is used, and again after a loss. */
  open(address: VmwareAddress, login: VmwareLogin): VmwareHost;
  /** The line for the host's `authorized_keys`. Its comment is `ownPrefix` and `key`. */
  publicKey(login: VmwareLogin): string;
  /** False if this machine has a default gateway, and that does not answer. */
  reachesGateway(): Promise<boolean>;
  /** Cuts the power of a host. Resolves only once its board says that it is off. */
  fence(board: Board, signal: AbortSignal): Promise<void>;
  /** Rejects if the board does not say. */
  powerStatus(board: Board): Promise<'on' | 'off'>;
}

/** How long a change of a VM waits for another task of it. Each pass of a replica takes and removes a snapshot. `powerOff` and `removeSnapshot` do not wait. */
export const otherTaskMs = 60_000;
