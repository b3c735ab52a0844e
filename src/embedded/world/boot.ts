import type { HypervisorEvent } from '../../host/ports/hypervisor.ts';
import type { Domain } from './domains.ts';
import { Life } from './life.ts';
import type { MovingLoad } from './load.ts';
import { Locks } from './locks.ts';

/** One period in which a guest ran on a host. Times in Unix milliseconds. */
export interface Run {
  host: string;
  bootId: string;
  from: number;
  to?: number;
  /** When it was first asked to shut down. */
  askedToStopAt?: number;
  /** True if it arrived by live migration. */
  arrived?: true;
}

/** One copy of a virtual machine: a disk, and what runs from it. A restore makes another with the same UUID. */
export interface Guest {
  /** The time of its file after its storage was set back, until it runs again. */
  rolledBackTo?: number | undefined;
  uuid: string;
  name: string;
  /** Path of its newest layer. */
  disk: string;
  /** The only host that has the disk. Undefined if it is on shared storage. */
  localTo: string | undefined;
  /** How much of its restore point has been copied into the disk, 0 to 1. */
  pulled?: number;
  load: MovingLoad;
  /** Milliseconds from its start until the guest agent answers. Null if it has none. */
  agentAfterMs: number | null;
  runs: Run[];
  /** By checkpoint: the blocks that it has written since. */
  bitmaps?: Map<string, Set<number>>;
  writes?: number;
  /** The process that has the disk open for writing. */
  holder: Instance | undefined;
  /** A second process that writes to the disk, since no lock kept it out. */
  rival?: Instance | undefined;
}

/** A VM process of the hypervisor. */
export interface Instance {
  guest: Guest;
  uuid: string;
  boot: Boot;
  state: 'starting' | 'running';
  /** True if its start never completes. */
  hangs: boolean;
  /** True if nothing can stop it. */
  undying: boolean;
  /** True if the hypervisor has paused it because a write failed. */
  stalled: boolean;
  /** True if an admin has paused it. */
  paused: boolean;
  /**
   * Set while its guest agent does not answer, and it sends nothing. `update`: it still writes. `storage`: it
   * waits for its disk. `since`: by `clock.elapsed`.
   */
  silent?: { why: 'hung' | 'update' | 'storage'; since: number } | undefined;
  /** When a backup of it was last seen at work, by `clock.elapsed`. */
  backedUpAt?: number;
  /** Counts the migrations that were begun. Each ends the backup and block jobs of the process. */
  migrations: number;
  /** In bytes. */
  memory: number;
  vcpus: number;
  runningSince: number | undefined;
  run: Run | undefined;
}

/** True if the guest is not executing. */
export const isSuspended = ({ stalled, paused }: Instance): boolean => stalled || paused;

/** A host from power on, or a soft reboot, to the next one or to power off. */
export class Boot {
  readonly host: string;
  readonly id: string;
  /** When its kernel booted, in Unix milliseconds. */
  at: number;
  readonly life = new Life();
  /** Resolves when the host is off or reset. */
  readonly ended: Promise<void>;
  /** False while the host is still booting. */
  booted = false;
  /** True if the cluster engine is running. */
  engineUp = false;
  /** True if only Corosync runs, because Pacemaker was stopped cleanly. */
  isPacemakerStopped = false;
  /** Last start of the engine, by `clock.elapsed`. */
  engineSince = 0;
  /** The same in Unix milliseconds. */
  engineStartedAt = 0;
  /** The `engineSince` of the run that was last told to stop. */
  stoppedEngineOf?: number;
  /** By VM UUID. */
  readonly instances = new Map<string, Instance>();
  /** VMs that are arriving here by live migration, by UUID. They still run on their senders. */
  readonly arriving = new Map<string, Domain>();
  /** By UUID: VMs that were shut down, destroyed or migrated away, and those that crashed. */
  readonly off = new Map<string, 'by-will' | 'crashed'>();
  /** Home hosts of the quorum disks mounted here. */
  readonly mounts = new Set<string>();
  readonly locks = new Locks();
  readonly hypervisorListeners = new Set<(event: HypervisorEvent) => void>();
  readonly engineListeners = new Set<() => void>();
  /** CPU time used by VMs that no longer run, in core milliseconds. */
  spent = 0;

  constructor(host: string, number: number, at: number) {
    this.host = host;
    this.id = `${host}-boot-${number}`;
    this.at = at;
    this.ended = new Promise((resolve) => this.life.onEnd(resolve));
  }
}
