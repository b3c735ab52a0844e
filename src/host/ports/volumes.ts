import type { VolumePool } from '../../contract/backups/volumes.ts';
import type { Signature } from '../../contract/host-api/blockDevice.ts';
import type { VmRecord } from './hypervisor.ts';

/** A storage pool of any type. */
export interface Pool extends VolumePool {
  isActive: boolean;
  /** The folder in which its volumes appear. */
  folder: string;
  /** The disk of a pool of partitions, without links. */
  disk?: string | undefined;
}

export interface Volume {
  name: string;
  path: string;
}

export interface DeviceFacts {
  /** Its major and minor number, by which two paths can be told to lead to the same device. */
  number: string;
  /** Bytes. */
  size: number;
  isReadOnly: boolean;
  /** The same on every host that reaches it. Undefined if the kernel knows none. */
  identity: string | undefined;
}

/** A block device that the kernel lets nobody else mount or claim while it is open. */
export interface ClaimedDevice {
  readonly size: number;
  read(offset: number, into: Buffer): Promise<Buffer>;
  write(offset: number, data: Buffer): Promise<void>;
  /** Makes bytes read as zeros without writing them. Resolves with false if the device cannot do that. */
  punch(offset: number, length: number): Promise<boolean>;
  flush(): Promise<void>;
  close(): Promise<void>;
}

/** A device that another host asks about. */
export interface SoughtDevice {
  path: string;
  identity?: string | undefined;
}

/** The storage pools and block devices that disks of VMs can be restored to. */
export interface Volumes {
  pools(): Promise<Pool[]>;
  /** Makes libvirt read an active pool again, since it does not notice what other programs do there. */
  refresh(pool: string): Promise<{ free: number; volumes: Volume[] }>;

  create(pool: string, name: string, bytes: number): Promise<void>;
  /** Removes a volume if this process dies before `dismiss` has resolved. */
  guard(pool: string, name: string): { dismiss(): Promise<void> };
  remove(pool: string, name: string): Promise<void>;
  /** Undefined unless the path leads to a block device. */
  facts(path: string): Promise<DeviceFacts | undefined>;
  /** Undefined if the device holds nothing that is known. */
  signature(path: string): Promise<Signature | undefined>;
  /** The first 4 KiB of a device, which others may be using. */
  head(path: string): Promise<Buffer>;
  /** How this host uses a device, or one that shares blocks with it. Each answer follows "it is". */
  usesOf(path: string, vms: readonly VmRecord[]): Promise<string[]>;
  /** The same for a device of another host, which this host may reach under any name, or not at all. */
  usesOfShared(device: SoughtDevice, vms: readonly VmRecord[]): Promise<string[]>;
  /** Undefined if the kernel refuses it, because something else has claimed it. */
  claim(path: string): Promise<ClaimedDevice | undefined>;
}
