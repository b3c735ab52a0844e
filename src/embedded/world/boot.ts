import type { HypervisorEvent } from '../../host/ports/hypervisor.ts';
import type { Domain } from './domains.ts';
import type { Instance } from './guests.ts';
import { Life } from './life.ts';
import { Locks } from './locks.ts';

/** A host from power on, or a soft reboot, to the next one or to power off. */
export class Boot {
  readonly host: string;
  readonly id: string;
  /** When its kernel booted, in Unix milliseconds. */
  readonly at: number;
  readonly life = new Life();
  /** Resolves when the host is off or reset. */
  readonly ended: Promise<void>;
  /** False while the host is still booting. */
  booted = false;
  /** True if the cluster engine is running. */
  engineUp = false;
  /** Last start of the engine, in Unix milliseconds. */
  engineSince = 0;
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
