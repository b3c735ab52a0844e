import type { HostConfig } from '../contract/host-api/manifest.ts';
import type { EmbeddedClusterOptions } from './clusterOptions.ts';
import type { EmbeddedEngine } from './engine/embeddedEngine.ts';
import type { EsxiWorld } from './esxi/esxiWorld.ts';
import type { HostFiles } from './files/hostFiles.ts';
import type { HostAgents } from './hostAgents.ts';
import type { Installations } from './installations.ts';
import type { BareHosts } from './linux/bareHosts.ts';
import type { Boot } from './world/boot.ts';
import type { Domain } from './world/domains.ts';
import type { EmbeddedHost } from './world/embeddedHost.ts';
import type { Guests } from './world/guests.ts';
import type { Heartbeats } from './world/heartbeats.ts';
import type { Program } from './world/life.ts';
import type { Network } from './world/network.ts';
import type { Power } from './world/power.ts';
import type { SharedDisk } from './world/sharedStorage.ts';

/** An `EmbeddedCluster` as the programs on its hosts see it. */
export interface ClusterParts {
  /** The cluster was made at this time, and remembers no earlier run of its guests. Unix milliseconds. */
  readonly madeAt: number;
  readonly options: EmbeddedClusterOptions;
  readonly hosts: ReadonlyMap<string, EmbeddedHost>;
  readonly disks: Map<string, SharedDisk>;
  readonly network: Network;
  readonly guests: Guests;
  readonly esxi: EsxiWorld;
  readonly engine: EmbeddedEngine;
  readonly heartbeats: Heartbeats;
  readonly agents: HostAgents;
  readonly hostFiles: HostFiles;
  readonly installations: Installations;
  readonly bare: BareHosts | undefined;
  readonly shuttingDown: WeakSet<Boot>;
  startEngine(boot: Boot, parts: 'membership' | 'all'): void;
  stopEngine(boot: Boot, parts: 'pacemaker' | 'all'): Promise<void>;
  shutDown(name: string): Promise<void>;
  reboot(name: string): Promise<void>;
  host(name: string): EmbeddedHost;
  configOf(host: string): HostConfig;
  clusterKeyOf(host: string): Buffer;
  program(boot: Boot): Program;
  powerOf(boot: Boot): Power;
  vmsChanged(boot: Boot): void;
  adoptDisk(domain: Domain, host: string): void;
  at(path: string, host?: string): string;
  reaches(from: Boot, to: string): boolean;
  reset(name: string): void;
  tell(host: string, text: string): void;
}
