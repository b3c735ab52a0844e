import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
import type { Message } from '../../../cluster/notify/message.ts';
import type { HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import type { Announcement } from '../../../cluster/run-files/announced.ts';
import type { Fate, FateQuestion } from '../../../cluster/survey/fates.ts';
import type { Log } from '../../../host.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { ClusterEngine } from '../../../ports/clusterEngine.ts';
import type { Heartbeats } from '../../../ports/heartbeats.ts';
import type { Peers } from '../../../ports/peers.ts';

/**
 * Everything that a failover or a rejoin needs from the outside. ../world.ts builds it from the host's ports.
 * A *home* is a host whose VMs are being started, and a *record* is what the history shows of one failover.
 */
export interface FailoverWorld {
  /** The name of this host. */
  self: string;
  clusterId: string;
  clock: Clock;
  engine: Pick<ClusterEngine, 'state' | 'lossOf' | 'documents' | 'createDocument' | 'removeDocument'>;
  peers: Peers;
  heartbeats: Heartbeats;
  /**
   * Collects what is known about a host that may be lost, which is called its fate. The function
   * `runsNothing` decides from the fate whether the host's VMs may start elsewhere.
   */
  fates: { of(host: string, question?: FateQuestion): Promise<Fate> };
  /**
   * Returns the quorum disks of other hosts that are mounted here. A disk is the same object in every result
   * for as long as it stays mounted.
   */
  awayDisks(): Promise<HomeDisk[]>;
  /** True if this disk is still mounted here. */
  isMounted(disk: HomeDisk): Promise<boolean>;
  /** True while high availability is paused on this host. */
  isPaused(): Promise<boolean>;
  /**
   * Updates the cluster's note about what is on this disk, so that the disk's home host can detect if an
   * older state is restored. Never rejects.
   */
  noteDisk(disk: HomeDisk): Promise<void>;
  /**
   * Returns the VMs that should run and are not seen running, so that notifications can name them. Never
   * rejects.
   */
  missingVms(): Promise<{ uuid: string; name: string; host: string }[]>;
  /**
   * Ends the alarm of `home`, which is the cluster's note that the admins were notified of VMs being down.
   * Returns the VMs that the alarm named, or undefined if there is no alarm.
   *
   * If `home` is this host, and the alarm still lacks VMs that this host has reported, the result is
   * undefined too, and a later rejoin ends the alarm. Never rejects.
   */
  endAlarm(home: string): Promise<{ uuid: string; name: string }[] | undefined>;
  /**
   * True if this host knows that a copy on KVM is no longer the VM. `mark` is the mark in the copy's
   * definition, or undefined if the definition has none.
   */
  isOutdated(uuid: string, mark: string | undefined): Promise<boolean>;
  /** Returns the policy as far as it is known, and its problems. Never rejects. */
  policy(): Promise<{ policy: Policy; problems: Finding[] }>;
  /**
   * Saves the record on this host only. Never rejects, not even if the disk is full: a failover must not wait
   * for its log.
   */
  saveRecord(record: FailoverRecord): Promise<void>;
  /** Returns the record with this id, or undefined if this host has none that it can read. */
  storedRecord(id: string): Promise<FailoverRecord | undefined>;
  /** Returns all records that this host has, newest first. Never rejects. */
  records(): Promise<FailoverRecord[]>;
  /**
   * Takes the admins' requests to try these VMs again, so that each request is returned only once. The result
   * has the host that the admin chose by uuid, or an empty string if any host will do. Never rejects.
   */
  takeRetries(uuids: readonly string[]): Promise<ReadonlyMap<string, string>>;
  /** Returns the uuids of the VMs whose requests no failover has taken yet. Never rejects. */
  pendingRetries(): Promise<readonly string[]>;
  /**
   * Resolves once no other failover or rejoin of this host is planning. The result is a function that ends
   * the turn, so that the next failover or rejoin can plan. Rejects with `busy` if the wait takes longer than
   * a few seconds.
   */
  takeTurn(): Promise<() => void>;
  /**
   * Asks members that do not answer calls about these VMs through the cluster engine. The result leaves out
   * the members that do not answer that way either. Never rejects.
   */
  surveyThroughEngine(
    hosts: readonly string[],
    question: { vms: readonly string[]; timeoutMs: number },
  ): Promise<HostSurvey[]>;
  /**
   * Replaces what the rejoin or failover with this id has announced: the VMs that it is about to start, which
   * other owners then leave alone. Once this call has resolved, every survey of this host shows the change.
   * If the call rejects, none of the VMs may be started.
   */
  announce(id: string, announced: Announcement): Promise<void>;
  /** Reports the ids of the failovers in progress, and the current problems. Never rejects. */
  show(running: readonly string[], problems: readonly Finding[]): Promise<void>;
  /**
   * Notifies the admins in the background. Never throws. A process that is about to end calls `notified` to
   * wait for the sending.
   */
  notify(message: Message): void;
  /** Resolves when all notifications are sent or given up. */
  notified(): Promise<void>;
  newId(): string;
  log: Log;
}
