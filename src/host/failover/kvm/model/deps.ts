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

/** Everything a failover or a rejoin needs from the outside. */
export interface FailoverWorld {
  self: string;
  clusterId: string;
  clock: Clock;
  engine: Pick<ClusterEngine, 'state' | 'lossOf' | 'documents' | 'createDocument' | 'removeDocument'>;
  peers: Peers;
  heartbeats: Heartbeats;
  /**
   * Says what is known about a host that may be lost. `runsNothing` decides from that fate whether its VMs
   * may start elsewhere.
   */
  fates: { of(host: string, question?: FateQuestion): Promise<Fate> };
  /**
   * Quorum disks of other hosts that are mounted here. Returns the same object for as long as a disk stays
   * mounted.
   */
  awayDisks(): Promise<HomeDisk[]>;
  /** True if this disk is still mounted here. */
  isMounted(disk: HomeDisk): Promise<boolean>;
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
   * Also returns undefined if `home` is this host and the alarm still lacks VMs that this host has reported.
   * A later rejoin ends the alarm then. Never rejects.
   */
  endAlarm(home: string): Promise<{ uuid: string; name: string }[] | undefined>;
  /** True if this host knows that the copy on KVM with this mark is no longer the VM. */
  isOutdated(uuid: string, mark: string | undefined): Promise<boolean>;
  /** The policy as far as it is known, and its problems. Never rejects. */
  policy(): Promise<{ policy: Policy; problems: Finding[] }>;
  /**
   * Saves the record on this host only. Never rejects, not even if the disk is full: a failover must not wait
   * for its log.
   */
  saveRecord(record: FailoverRecord): Promise<void>;
  /** Returns the record with this id, or undefined if this host has none that it can read. */
  storedRecord(id: string): Promise<FailoverRecord | undefined>;
  /** All records that this host has, newest first. Never rejects. */
  records(): Promise<FailoverRecord[]>;
  /**
   * Returns those of these VMs that an admin wants to try again now, each with the host that the admin chose,
   * or an empty string if any host will do. Returns each request once. Never rejects.
   */
  takeRetries(uuids: readonly string[]): Promise<ReadonlyMap<string, string>>;
  /** Uuids of all VMs that an admin wants to try again, and that no failover has taken yet. Never rejects. */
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
   * Notifies the admins in the background. Never throws. Only a process that is about to end waits for the
   * sending, with `notified`.
   */
  notify(message: Message): void;
  /** Resolves when all notifications are sent or given up. */
  notified(): Promise<void>;
  newId(): string;
  log: Log;
}
