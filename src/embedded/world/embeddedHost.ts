import type { Snapshot } from '../../host/ports/hypervisor.ts';
import type { WallClock } from '../time/wallClock.ts';
import type { Boot } from './boot.ts';
import type { DataDisk } from './dataDisk.ts';
import type { Domain } from './domains.ts';
import type { HostPackages } from './hostPackages.ts';
import type { MovingLoad } from './load.ts';

/** What happens when a VM is started on a host with this fault. */
export interface StartFault {
  /**
   * `fails`: with an error. `hangs`: never starts, but can be stopped. `hangs-undying`: cannot be stopped
   * either.
   */
  kind: 'fails' | 'hangs' | 'hangs-undying';
  /** Number of starts affected, on all hosts that share this object. Undefined: all starts. */
  times?: number;
}

/** A machine, on or off: its hardware, and what it stores. */
export interface EmbeddedHost {
  name: string;
  /** In bytes. */
  memory: number;
  cores: number;
  /** Used by the host itself, in bytes. */
  ownMemory: number;
  load: MovingLoad;
  /** Definitions by UUID. */
  domains: Map<string, Domain>;
  /** Snapshots that the hypervisor does not know yet, by UUID. */
  keptSnapshots: Map<string, { since: number; snapshots: readonly Snapshot[] }>;
  boot: Boot | undefined;
  boots: number;
  packages: HostPackages;
  wallClock: WallClock;
  /** Result of fencing this host. */
  fencing: 'works' | 'fails';
  /** Its watchdog, if that is not the usual one. `resetsAfterMs` is infinite if it never resets the host. */
  watchdog?: { identity?: string; resetsAfterMs?: number };
  /** Set while a pause keeps its engine from starting. */
  engineHeld?: 'lasting' | 'until-boot' | undefined;
  /** True if the host boots again after a reset. */
  plugged: boolean;
  /** Set if its machine is to pass for the VM with this UUID. */
  dmiUuid?: string;
  hypervisorAnswers: boolean;
  /** Without one, its local VMs lie on its system disk. */
  dataDisk?: DataDisk;
  /** True if its own storage for VMs has no room. */
  isFull?: boolean;
  /** True if each message about its replicas takes seconds. */
  isSlow?: boolean;
  /** By UUID, from tests: what a return to its only snapshot does. */
  reverts?: Map<string, () => void>;
  /** True if the host has the bridge to which all VMs are connected. */
  hasBridge: boolean;
  /** True while the uplink of that bridge has no carrier. */
  lacksCarrier?: boolean;
  /** By VM name. */
  startFaults: Map<string, StartFault>;
}
