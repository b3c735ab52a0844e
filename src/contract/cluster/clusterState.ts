import { z } from 'zod';
import { backupDiskSchema } from '../backups/backupDisk.ts';
import { findingSchema } from '../finding.ts';
import { heartbeatSchema } from './heartbeats.ts';
import { leavingSchema, pauseSchema } from './pause.ts';
import { folderLocksSchema } from './storageLocks.ts';
import { virtualIpSchema } from './virtualIp.ts';

/** The cluster as one of its hosts sees it. Hosts push it as a section. Units are part of the field names. */

const epochMs = z.number().int().nonnegative();

export const linkPeerSchema = z.object({
  /** Name of the other host. */
  peer: z.string(),
  /** True if heartbeats arrive over this link. */
  connected: z.boolean(),
  /**
   * Average round trip in microseconds, from Corosync's own statistics (knet). Absent with UDP
   * transports and while the link is down.
   */
  latencyUs: z.number().nonnegative().optional(),
  /** The worst round trip, in microseconds. */
  latencyMaxUs: z.number().nonnegative().optional(),
});

export const heartbeatLinkSchema = z.object({
  /** Its number in Corosync. */
  link: z.number().int().min(0).max(7),
  /** The address of this host on it. */
  localAddress: z.string(),
  /** Its state towards each other host. */
  peers: z.array(linkPeerSchema),
});

export const memberSchema = z.object({
  /** Its name in the cluster. */
  name: z.string(),
  /** Its number in Corosync. */
  nodeId: z.number().int().positive(),
  /** True if this host sees it in the Corosync membership. */
  online: z.boolean(),
  /** When the other hosts lost contact with it. Present until it is confirmed to be off. */
  lostAt: epochMs.optional(),
  /** Pacemaker's view; absent while Pacemaker does not answer. */
  pacemaker: z
    .object({
      state: z.enum(['online', 'offline', 'pending', 'standby', 'maintenance', 'unclean']),
      dc: z.boolean(),
    })
    .optional(),
});

export const fencingMethodSchema = z.enum(['sbd-disk', 'sbd-watchdog', 'agent', 'none']);

/** A test in which a host stopped feeding its watchdog. */
export const watchdogTestSchema = z.object({
  /** When it ended. */
  at: epochMs,
  /** `late`: the host outlived `limitS`. `no-reset`: it ran until the test gave up. */
  outcome: z.enum(['passed', 'late', 'no-reset']),
  /** Seconds for which the host ran on. */
  seconds: z.number().nonnegative(),
  /** Seconds within which the cluster counts on the reset. */
  limitS: z.number(),
  /** The name that the watchdog's driver gave itself. */
  identity: z.string().max(100).optional(),
});

export const fencingSchema = z.object({
  /** SBD with a poison-pill disk, SBD without one, a fence agent, or none. */
  method: fencingMethodSchema,
  /** Fence agents configured as stonith resources, e.g. fence_sbd. */
  agents: z.array(z.string()),
  /** Pacemaker's `stonith-enabled`. */
  enabled: z.boolean(),
  /** Slots of each poison-pill disk. A message other than `clear` is pending. */
  devices: z.array(
    z.object({
      /** Path of the disk. */
      path: z.string(),
      /** True if this host can read it. */
      readable: z.boolean(),
      /** The message for each host. */
      slots: z.array(z.object({ host: z.string(), message: z.string() })),
    }),
  ),
  /** The watchdog of this host. */
  watchdog: z.object({
    /** Absent if SBD runs without a watchdog. */
    device: z.string().optional(),
    /** Seconds after which it resets the host. */
    timeoutS: z.number().optional(),
    /** Set if it is `softdog`, which is part of the kernel that it watches. */
    softdog: z.literal(true).optional(),
    /** The name that its driver gives itself. Old kinds of drivers have none. */
    identity: z.string().max(100).optional(),
    /** Its last test. Absent if there was none with this machine, driver and timeout. */
    test: watchdogTestSchema.optional(),
  }),
  /** Pacemaker's fencing history, newest first, at most 20 entries. */
  history: z.array(
    z.object({
      /** The host that was to be fenced. */
      target: z.string(),
      /** What was to be done to it, e.g. `reboot`. */
      action: z.string(),
      /** How it ended. */
      outcome: z.enum(['success', 'failed', 'pending']),
      /** When it ended. */
      at: epochMs.optional(),
      /** The program that asked for it. */
      client: z.string().optional(),
      /** The host that carried it out, or "a human" if an admin confirmed that the host is off. */
      by: z.string().optional(),
    }),
  ),
});

/** Where Pacemaker has mounted a quorum disk, and where it belongs. */
export const quorumDiskPlacementSchema = z.object({
  /** The host whose definitions are on the disk. */
  home: z.string(),
  /** The host that has it mounted. */
  mountedOn: z.string().nullable(),
  /** State of its Pacemaker resource. */
  state: z.enum(['mounted', 'stopped', 'failed', 'unknown']),
  /** Why the resource failed. */
  failure: z.string().optional(),
});

/** Timeouts of Corosync, SBD and Pacemaker. Each is absent if it is not known. */
export const engineTimingSchema = z.object({
  /** Corosync: milliseconds without the token after which a host counts as lost. */
  tokenMs: z.number().optional(),
  /** Corosync: milliseconds that the hosts then take to agree on the members. */
  consensusMs: z.number().optional(),
  /** Corosync: milliseconds that a host then waits for the vote of the witness. */
  witnessMs: z.number().optional(),
  /** SBD: a host resets itself if its watchdog is not fed for this many seconds. */
  watchdogS: z.number().optional(),
  /** SBD: seconds after which a poison pill counts as delivered. */
  msgwaitS: z.number().optional(),
  /** Pacemaker: seconds that a fencing may take. */
  stonithTimeoutS: z.number().optional(),
  /**
   * Without a poison-pill disk: seconds after which a silent host counts as reset. Negative means twice the
   * watchdog timeout.
   */
  stonithWatchdogTimeoutS: z.number().optional(),
});

/** The cluster as this host sees it. `engine` shows how far to trust that view. */
export const clusterSectionSchema = z.object({
  /** `none`: this host belongs to no cluster. `stopped`: configured, but Corosync is not running. */
  engine: z.enum(['none', 'stopped', 'running']),
  /** Set for a single host: it has no Corosync, quorum, fencing or failover, and counts as a running cluster of one. */
  alone: z.literal(true).optional(),
  /** Assigned at deployment and kept in the manifest. Identifies the cluster, since names may repeat. */
  id: z.string().optional(),
  /** The name that the admin gave the cluster. */
  name: z.string().optional(),
  /** How Corosync sends heartbeats. */
  transport: z.enum(['knet', 'udp', 'udpu']).optional(),
  /** True if this host is in a partition with quorum. */
  quorate: z.boolean(),
  /** The votes of all hosts, of those present, and those that quorum takes. */
  votes: z.object({ expected: z.number(), total: z.number(), needed: z.number() }).optional(),
  /**
   * The one host that has not been seen since Corosync started, and without which there is no quorum. This
   * happens in a cluster of two after a power cut (`wait_for_all`): neither host may start VMs alone, because
   * the other one could be running them.
   */
  waitsFor: z.string().optional(),
  /** The machine that gives two hosts a third vote. */
  witness: z
    .object({
      /** Its name or address. */
      address: z.string(),
      /** Whether it answers this host now, and gives it its vote. */
      votes: z.boolean(),
      /** Set if a host that is alone loses quorum as soon as the witness is silent, as deployed up to release 0.4.1. */
      dropsVote: z.literal(true).optional(),
    })
    .optional(),
  /** Set while high availability is paused on this host. */
  pause: pauseSchema.optional(),
  /** Set while this host shuts down. */
  leaving: leavingSchema.optional(),
  /** Set if this host's program keeps the others from being reset when it shuts down with the last vote. */
  sparesOthers: z.literal(true).optional(),
  /** The missing hosts that an admin has confirmed off here. Set only while this host has no quorum. */
  confirmedOff: z.array(z.string()).optional(),
  /** Set if the hosts have no shared folder, and so no heartbeat on one. */
  sharesNothing: z.literal(true).optional(),
  /** All hosts of the cluster, also those that are down. */
  members: z.array(memberSchema),
  /** The heartbeat links of this host. */
  links: z.array(heartbeatLinkSchema),
  /** The heartbeats on shared storage and serial cables that this host listens to. Absent from hosts with an older version. */
  heartbeats: z.array(heartbeatSchema).optional(),
  /** Which hosts see the locks that this host takes in shared folders. */
  folderLocks: z.array(folderLocksSchema).optional(),
  /** How hosts are fenced, and when they were. */
  fencing: fencingSchema,
  /** Where each quorum disk is mounted. */
  quorumDisks: z.array(quorumDiskPlacementSchema),
  /** Addresses that move to another host in a failure. Absent from hosts with an older version. */
  virtualIps: z.array(virtualIpSchema).optional(),
  /** Disks with a repository, which one host mounts for all. */
  backupDisks: z.array(backupDiskSchema).optional(),
  timing: engineTimingSchema.optional(),
  /** Problems of the cluster. */
  problems: z.array(findingSchema),
});

export type ClusterSection = z.infer<typeof clusterSectionSchema>;
export type HeartbeatLink = z.infer<typeof heartbeatLinkSchema>;
export type LinkPeer = z.infer<typeof linkPeerSchema>;
export type Member = z.infer<typeof memberSchema>;
export type Fencing = z.infer<typeof fencingSchema>;
export type WatchdogTest = z.infer<typeof watchdogTestSchema>;
export type EngineTiming = z.infer<typeof engineTimingSchema>;
export type QuorumDiskPlacement = z.infer<typeof quorumDiskPlacementSchema>;

/**
 * The newest completed fencing of a host. Pacemaker retries within a tenth of a second, so after a failure
 * its newest entry is usually a pending one.
 */
export const lastFencing = (
  history: Fencing['history'],
  host: string,
): Fencing['history'][number] | undefined =>
  history.find(({ target, outcome }) => target === host && outcome !== 'pending');

/** What Pacemaker's fencing history shows as the origin if an admin confirmed that a host is off. */
export const confirmedByHuman = 'a human';

/**
 * The newest fencing that really cut off a host. A confirmation by an admin does not prove that fencing
 * works, and neither does switching a host back on.
 */
export const lastRealFencing = (history: Fencing['history']): Fencing['history'][number] | undefined =>
  history.find(
    ({ outcome, action, by }) => outcome === 'success' && action !== 'on' && by !== confirmedByHuman,
  );
