import type { ClusterHosts } from '../contract/backups/pointPlace.ts';
import { MinimeError } from '../contract/errors.ts';
import type { HostConfig } from '../contract/host-api/manifest.ts';
import type { BackupHooks } from './ports/backupHooks.ts';
import type { BackupWork } from './ports/backupWork.ts';
import type { ChangeLog } from './ports/changeLog.ts';
import type { Clock } from './ports/clock.ts';
import type { ClusterEngine } from './ports/clusterEngine.ts';
import type { GuestProbes } from './ports/guests.ts';
import type { Heartbeats } from './ports/heartbeats.ts';
import type { Hypervisor } from './ports/hypervisor.ts';
import type { Logins } from './ports/logins.ts';
import type { Machine } from './ports/machine.ts';
import type { Messenger } from './ports/messenger.ts';
import type { Packages } from './ports/packages.ts';
import type { Peers } from './ports/peers.ts';
import type { QuorumDisks } from './ports/quorumDisks.ts';
import { type SelfTests } from './ports/selfTests.ts';
import type { Uplinks } from './ports/uplinks.ts';
import { type VmBitmaps } from './ports/vmBitmaps.ts';
import type { VmwareHosts } from './ports/vmware.ts';
import type { Volumes } from './ports/volumes.ts';

/** Where this program keeps its own files. */
export interface StatePaths {
  /** Survives a reboot. */
  state: string;
  /** Is lost at a reboot. */
  run: string;
  /** Records of failovers. */
  history: string;
  /** List of what deployment put on this host. Null if it put nothing there. */
  manifest: string | null;
}

export interface Log {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

/**
 * `start-UUID`, `backup-UUID`: the start or the backup of one VM. `moved-HOME`: see `movedLock`. `home-HOME`:
 * see `homeLock`. `snapshots-UUID`: see `takeSnapshotsAlong`. `mount-HOME`: mounting the quorum disk of that host.
 * `order-UUID`: see `withOrder`.
 */
export type ExclusiveWork =
  | 'sync'
  | 'failover'
  | 'rejoin'
  | 'planning'
  | 'moves'
  | 'guests'
  | 'requests'
  | 'autostart'
  | 'events'
  | 'outbox'
  | 'stop-times'
  | `sending-${string}`
  | 'history'
  | 'trial'
  | 'copies'
  | 'known-points'
  | 'import'
  | 'pause'
  | 'witness'
  | 'shutdown'
  | `order-${string}`
  | `power-on-${string}`
  | 'test-boot'
  | 'self-test'
  | 'watchdog-test'
  | `start-${string}`
  | `backup-${string}`
  | `snapshots-${string}`
  | `home-${string}`
  | `mount-${string}`
  | `moved-${string}`;

/** A host as the rest of this program sees it. These interfaces hide everything outside. */
export interface Host {
  version: string;
  clock: Clock;
  machine: Machine;
  hypervisor: Hypervisor;
  engine: ClusterEngine;
  quorumDisks: QuorumDisks;
  peers: Peers;
  heartbeats: Heartbeats;
  messenger: Messenger;
  backupWork: BackupWork;
  /** Undefined on embedded hosts, which run no programs. */
  backupHooks?: BackupHooks;
  vmware: VmwareHosts;
  /** Undefined on embedded hosts, which have no libvirt to prove. */
  selfTests?: SelfTests;
  /** Loaded on first use. Undefined on embedded hosts, whose bitmaps are in nobody's way. */
  bitmaps?(): Promise<VmBitmaps>;
  /** Loaded on first use. Undefined on embedded hosts, which reach no other machine. */
  logins?(): Promise<Logins>;
  /** Loaded on first use. */
  packages?(): Promise<Packages>;
  /** Undefined on embedded hosts, which have only files. */
  volumes?: Volumes;
  /** Undefined on embedded hosts, which have only one log and only root. */
  changeLog?: ChangeLog;
  /** Without them, as in tests of other things, guests and their networks are not watched. */
  guests?: GuestProbes;
  uplinks?: Uplinks;
  config(): Promise<HostConfig | undefined>;
  clusterKey(): Promise<Buffer>;
  /**
   * Runs `work` while no other process of this host runs work with the same `what`. Rejects with `busy` if it
   * cannot begin within `waitS` seconds (default 60).
   */
  exclusively<T>(what: ExclusiveWork, work: () => Promise<T>, waitS?: number): Promise<T>;
  /** The agent of this host, for all its processes. It continues their requests after they have ended. */
  agent: {
    /** Starts the requested moves (`addRequest`), unless they are in progress already. */
    startMoves(): Promise<void>;
    /** Cancels all moves without waiting for those in progress. */
    cancelMoves(): Promise<void>;
    /** Starts the VMs of this host that are down but should run, unless that is in progress already. */
    startOwnVms(): Promise<void>;
    /** The same for another host whose quorum disk is mounted here. */
    startVmsOf(home: string): Promise<void>;
    /** Handles requests of admins about backups (`askForBackup`), and starts backups that are due. */
    lookAtBackups(): Promise<void>;
    /** Stops this host with the whole site (`addSiteStop`), unless that is in progress already. */
    stopWithSite(): Promise<void>;
    /** Cancels a backup task by its ID. Does nothing if the task has ended. */
    cancelBackupTask(id: string): Promise<void>;
  };
  paths: StatePaths;
  log: Log;
}

/** For display: an invalid configuration counts as none. The system section reports it as a problem. */
export async function configIfGood(host: Host): Promise<HostConfig | undefined> {
  try {
    return await host.config();
  } catch (error) {
    if (error instanceof MinimeError) return undefined;
    throw error;
  }
}

/** This host's name in the cluster, or its hostname if it belongs to none. */
export async function nodeNameOf(host: Host): Promise<string> {
  return (await configIfGood(host))?.nodeName ?? (await host.machine.identity()).hostname;
}

/** Rejects with `not-found` if this host belongs to no cluster. */
export async function configOf(host: Host): Promise<HostConfig> {
  const config = await host.config();
  if (config !== undefined) return config;
  throw new MinimeError({
    kind: 'not-found',
    message: 'This host belongs to no cluster of Minime.',
    remedy: 'Deploy a cluster from the console.',
  });
}

/** The cluster of this host. Undefined if it belongs to none. */
export async function clusterHosts(host: Pick<Host, 'config'>): Promise<ClusterHosts | undefined> {
  const config = await host.config();
  if (config === undefined) return undefined;
  const { clusterId: id, nodeName, dispatch } = config;
  return { id, hosts: [...new Set([nodeName, ...Object.keys(dispatch?.hosts ?? {})])].sort() };
}
