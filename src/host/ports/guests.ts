import type { VmDisk } from './hypervisor.ts';

/** What a host sees of a running guest without asking anybody. */
export interface GuestSigns {
  uuid: string;
  /** Changes with each start of the VM, and with its arrival from another host. */
  run: string;
  /** True if it may have come by live migration. After a pause, the hypervisor no longer tells. */
  hasArrived: boolean;
  /** `none`: the VM has no channel for a guest agent. `connected`: a program in the guest has opened it. */
  agent: 'none' | 'connected' | 'disconnected';
  /** `moving` includes a snapshot or a dump of its memory. `panicked`: the hypervisor keeps it as it crashed. */
  activity: 'runs' | 'paused' | 'moving' | 'backed-up' | 'panicked';
  /** The packets that the guest has sent. Those that it gets prove nothing. */
  sent: number;
}

/** `unknown`: only the VM's own process reaches one of its disks. */
export type StorageAnswer = 'answers' | 'stalls' | 'unknown';

/** The means to tell a guest that works from one that is dead, although its VM runs. */
export interface GuestProbes {
  /** Of all VMs that have a process. It starts no tool. */
  signs(): Promise<GuestSigns[]>;
  /** Resolves within seconds, even if the storage is dead. */
  storage(disks: readonly VmDisk[]): Promise<StorageAnswer>;
  /** The reads, writes and flushes that the guest has completed. Undefined while the hypervisor does not say. */
  diskRequests(uuid: string): Promise<number | undefined>;
  /** A PNG. Rejects if the VM has no screen. */
  screen(uuid: string): Promise<Buffer>;
  /**
   * Ends the process of the VM in such a way that the hypervisor reports a crash. False if it does nothing,
   * because the signs are no longer these.
   */
  crash(signs: GuestSigns): Promise<boolean>;
}
