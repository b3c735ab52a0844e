import type { Files } from '../host/ports/files.ts';
import type { Mail } from '../host/ports/messenger.ts';
import type { ClusterDescription } from './description.ts';
import type { DiskWritten } from './files/hostFiles.ts';
import type { WorldClock } from './time/worldClock.ts';
import type { Timing } from './timing.ts';
import type { Boot } from './world/boot.ts';

export interface EmbeddedClusterOptions {
  description: ClusterDescription;
  clock: WorldClock;
  timing: Timing;
  /** File system and folder that hold the cluster's files. */
  files: Files;
  folder: string;
  /** The real folder behind `sharedFolder` and the hosts' `localFolder`. Undefined if VM disks exist only as paths. */
  storage?: string;
  /** Size of the disks of described VMs, on both platforms. At least 128 KiB. */
  diskBytes?: number | undefined;
  version: string;
  /** Gets what happens in the world, one line each. `at`: milliseconds since the cluster was created. */
  onEvent: (event: WorldEvent) => void;
  /** Gets what the programs on the hosts log. */
  onLog: (entry: LogEntry) => void;
  onMail?: (mail: Mail & { host: string }) => void;
  onDiskWritten?: DiskWritten;
  /** Called when a host has booted. */
  onBooted?: (boot: Boot) => void;
  /** Called when anything in the world has changed. May be called often. */
  onChange?: () => void;
}

export interface WorldEvent {
  at: number;
  /** Empty if it concerns the whole cluster. */
  host: string;
  text: string;
}

export interface LogEntry {
  host: string;
  level: 'info' | 'warn' | 'error';
  fields: object;
  message: string;
}
