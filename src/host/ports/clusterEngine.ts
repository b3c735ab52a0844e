import type { BackupDisk, BackupDiskSpec } from '../../contract/backups/backupDisk.ts';
import type {
  EngineTiming,
  Fencing,
  HeartbeatLink,
  Member,
  QuorumDiskPlacement,
} from '../../contract/cluster/clusterState.ts';
import type { VirtualIp, VirtualIpSpec } from '../../contract/cluster/virtualIp.ts';
import type { FenceDevices } from '../../contract/host-api/hostProtocol.ts';
import type { HostLoss } from '../../contract/host-api/survey.ts';
import type { Watch } from './watch.ts';

/** A resource operation that failed and was not cleaned up. */
export interface ResourceFailure {
  resource: string;
  operation: string;
  node: string;
  reason: string;
  /** When it failed last, in Unix milliseconds, if the engine tells. */
  at?: number;
}

/** See `ClusterSection` for the fields that it has too. */
export interface WitnessState {
  address: string;
  votes: boolean;
  dropsVote?: true;
  /** The program that asks the witness. One that is `answered` may still be refused the vote. */
  client: 'answered' | 'unanswered' | 'stopped';
  /** Set while `countWitness` has taken its vote out of the count. */
  isUncounted?: true;
}

/** Raw state of the cluster engine, before any assessment. */
export interface EngineState {
  engine: 'none' | 'stopped' | 'running';
  /** See `ClusterSection`. */
  alone?: true;
  transport?: 'knet' | 'udp' | 'udpu';
  clusterName?: string;
  /** This host's node name in the configuration of the engine. Absent if it is not listed there. */
  localNode?: string;
  quorate: boolean;
  votes?: { expected: number; total: number; needed: number };
  /** The only host that has not been seen since the engine started, if quorum depends on it. */
  waitsFor?: string;
  witness?: WitnessState;
  /** Set while `hold` keeps the engine from starting. */
  isHeld?: true;
  members: Member[];
  links: HeartbeatLink[];
  fencing: Fencing;
  /** True while the engine is told to leave everything alone: it fences no host and moves no resource. */
  inMaintenance?: true;
  /** Resources of quorum disks by home host. */
  quorumDisks: QuorumDiskPlacement[];
  virtualIps: VirtualIp[];
  /** Disks with backup repositories. */
  backupDisks: BackupDisk[];
  failures: ResourceFailure[];
  /** Absent while the engine is not running. */
  timing?: EngineTiming;
  /** Why parts of this state are missing, for example an invalid file or a failed tool. */
  trouble: EngineTrouble[];
}

/** Corosync alone has members and quorum too, but starts and fences nothing. */
export const pacemakerAnswers = ({ members }: Pick<EngineState, 'members'>): boolean =>
  members.some(({ pacemaker }) => pacemaker !== undefined);

export interface EngineTrouble {
  part: 'corosync.conf' | 'corosync' | 'pacemaker' | 'sbd';
  message: string;
}

export interface FenceOptions {
  signal?: AbortSignal;
  onProgress?: (message: string) => void;
}

/** An event that the engine noticed. `at`: Unix milliseconds by the clock of this host. */
export type EngineEvent =
  | { kind: 'host-lost' | 'host-returned'; host: string; at: number }
  | { kind: 'fenced' | 'fencing-failed'; host: string; at: number; detail: string }
  /** A heartbeat link between this host and `peer`. */
  | { kind: 'link-lost' | 'link-restored'; link: number; peer: string; at: number };

/**
 * What may have changed. `state`: membership, resources, documents. `links`: whether they are connected.
 * `figures`: latencies, which are read at intervals because nothing announces them.
 */
export type EngineChange = 'state' | 'links' | 'figures';

export interface ClusterEngine {
  /**
   * While the engine is watched, this can be the last known state, which may have been outdated for a second.
   * `fresh`: asks the engine in any case.
   */
  state(options?: { fresh?: boolean }): Promise<EngineState>;
  /**
   * Resolves when the engine reports the target fenced. Rejects with `tool-failed`, `timeout` or `cancelled`.
   */
  fence(target: string, options: FenceOptions): Promise<void>;
  /**
   * Queries every fence device through this host. Rejects with `unreachable` while the engine is not running.
   */
  fenceDevices(): Promise<FenceDevices>;
  /**
   * True if the host is lost, and a device fenced it after that loss and at or after `since` (Unix
   * milliseconds). A confirmation by an admin does not count.
   */
  wasFencedSince(target: string, since: number): Promise<boolean>;
  /**
   * How and when a host that is not a member now was lost. `allowCached`: uses the last known state instead of
   * asking the engine. Only for display.
   */
  lossOf(target: string, options?: { allowCached?: boolean }): Promise<HostLoss>;
  /**
   * Records an admin's confirmation that `target` is off. From now on it counts as fencing, and the cluster
   * stops waiting for the host. Rejects with `tool-failed`, or with `conflict` if the host is a member.
   */
  confirmFenced(target: string): Promise<void>;
  /**
   * Repeats the stop of a resource that failed on this host and has blocked the resource since, then has the
   * engine continue with it. Rejects with `tool-failed` if the stop fails again.
   */
  retryStop(resource: string): Promise<void>;
  /** Has the engine start a resource that failed to start, without waiting until it would try again. */
  retryStart(resource: string): Promise<void>;
  /**
   * Starts the engine again if one of its services has failed, without waiting for it. Resolves with the names of those
   * services. Leaves an engine alone that an admin has stopped.
   */
  retryStartup(): Promise<string[]>;
  /** Ends Corosync's wait for all votes, until the next loss of quorum. A majority is still needed. */
  stopWaiting(): Promise<void>;
  /** Starts or stops the program that asks the witness. This host has its vote only while that runs. */
  askWitness(isAsked: boolean): Promise<void>;
  /**
   * With `false`, one of two hosts has quorum by its own vote, until it meets the other or Corosync restarts. Call it
   * with `true` only while both are members.
   */
  countWitness(isCounted: boolean): Promise<void>;
  /**
   * Stops Pacemaker cleanly, after which SBD no longer resets this host for a loss of quorum. With `all`, also
   * stops Corosync and SBD, unless the host is shutting down. They stay stopped until `release`, or until the
   * next boot unless `isLasting`.
   */
  hold(parts: 'pacemaker' | 'all', options: { isLasting: boolean }): Promise<void>;
  /**
   * Kills Pacemaker if it is still trying to stop, which it cannot while a lost host is not fenced. Only for a
   * host that is about to power off.
   */
  cutStopShort(): Promise<void>;
  /** Ends `hold`, and starts nothing. */
  release(): Promise<void>;
  /** Starts Corosync with SBD, and with `all` Pacemaker too. Does nothing for parts that run. */
  startParts(parts: 'membership' | 'all'): Promise<void>;
  /**
   * Changes how many votes Corosync expects, until it restarts or more are present. Corosync refuses fewer
   * than are present, and this then rejects with `tool-failed`.
   */
  expectVotes(expected: number): Promise<void>;
  /**
   * Small texts by name, shared by all hosts of the cluster. Returns those whose names begin with `prefix`.
   * Rejects with `unreachable` while the engine is not running, unless it is held: then this returns what it
   * had last.
   */
  documents(prefix: string): Promise<Map<string, string>>;
  /** Atomic across the cluster. False if the name exists: that document then stays unchanged. */
  createDocument(name: string, text: string): Promise<boolean>;
  /** With `text`, removes the document only if it still has this text. Does nothing if there is none. */
  removeDocument(name: string, text?: string): Promise<void>;
  /** Removes all documents whose names begin with `prefix`, in one change. Does nothing if there are none. */
  removeDocuments(prefix: string): Promise<void>;
  /**
   * Publishes a small text about this host, which all hosts of the cluster can read even while this one is
   * down.
   */
  publish(text: string): Promise<void>;
  /** What the hosts published, by node name. */
  published(): Promise<Map<string, string>>;
  /** Has the cluster keep this address on one of its hosts. Rejects with `conflict` if the name exists. */
  addVirtualIp(spec: VirtualIpSpec): Promise<void>;
  /** Rejects with `not-found`. */
  moveVirtualIp(name: string, host: string): Promise<void>;
  /** Rejects with `not-found`. */
  removeVirtualIp(name: string): Promise<void>;
  /**
   * Has the cluster mount this disk on one host at a time. Does nothing if it already does. Rejects with
   * `conflict` if another disk has that name.
   */
  addBackupDisk(spec: BackupDiskSpec): Promise<void>;
  /**
   * Has the cluster unmount the disk, whose data stays. Does nothing if there is none of that name. Rejects
   * with `busy` if it cannot be unmounted.
   */
  removeBackupDisk(name: string): Promise<void>;
  /** Events after `since` (Unix milliseconds), oldest first. Empty if there is no log. */
  happened(since: number): Promise<EngineEvent[]>;
  /** Calls `onChange` whenever the results of `state` or `documents` may have changed. */
  watch(onChange: (what: EngineChange) => void): Watch;
}
