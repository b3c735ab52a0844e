import { z } from 'zod';
import { findingSchema } from '../finding.ts';
import { drillSchema } from './drill.ts';
import { hasLostDisk } from './lostDisk.ts';
import { planSchema } from './plan.ts';

/*
 * This file describes a failover for admins, in three sizes:
 *
 * - The *record* has everything. The owner of the failover writes it to every host after each change, so
 *   `times.ended` is absent until the failover has ended.
 * - The *summary* is one entry in the list of failovers. `summaryOf` makes it from the record.
 * - The *details* have the result for each VM, for lists of VMs. `detailsOf` makes them from the record.
 *
 * Times are Unix milliseconds by the clock of the host that recorded them.
 */

const time = z.number().int().nonnegative();

/** One start of a VM on one host. */
export const startAttemptSchema = z.object({
  host: z.string(),
  startedAt: time,
  endedAt: time.optional(),
  /**
   * `hung` means that the start was abandoned after the policy's timeout. `unknown` means that its result was
   * never learned, e.g. because the owner died first. Absent while the start is in progress.
   */
  outcome: z.enum(['running', 'failed', 'hung', 'unknown']).optional(),
  /**
   * Set if the VM started from a replica or a restore point. It has lost at most this many seconds of its
   * last writes.
   */
  lostS: z.number().optional(),
  /** Set if the VM started from a restore point. */
  fromBackup: z.literal(true).optional(),
  /** Why the start failed, in words for the admin. */
  reason: z.string().optional(),
});

/** A host that died just after it began to start a VM. `at` is when the other hosts noticed the loss. */
export const hostDeathSchema = z.object({ host: z.string(), at: time });

/** The one thing that keeps a VM from running. */
const whySchema = z.object({
  /** One or two sentences. */
  cause: z.string(),
  /** What the admin can do. Absent if nothing needs doing. */
  remedy: z.string().optional(),
  /** When the cause should end by itself. */
  until: time.optional(),
});
export type Why = z.infer<typeof whySchema>;

/**
 * Returns the cause and the remedy as one text. If the VM has no `why`, as in records of older versions,
 * the text consists of its reasons.
 */
export const causeText = ({ why, reasons }: { why?: Why | undefined; reasons: readonly string[] }): string =>
  why === undefined ? reasons.join(' ') : `${why.cause} ${why.remedy ?? ''}`.trim();

/** What a failover did with one VM. */
export const failoverVmSchema = z.object({
  /** UUID of the VM. */
  uuid: z.string(),
  /** Name of the VM. */
  name: z.string(),
  /** The VM's home host. */
  home: z.string(),
  /** The index of the VM's tier in the policy. `tierName` is the name that the tier had at the time. */
  tier: z.number().int().nonnegative(),
  tierName: z.string(),
  /**
   * The host that the first plan gave the VM, and the VM's place in the sequence of starts. Absent if that
   * plan left the VM down.
   */
  planned: z.object({ host: z.string(), position: z.number().int().positive() }).optional(),
  attempts: z.array(startAttemptSchema),
  /**
   * `running-elsewhere`: it already ran on another host and was left alone. `not-wanted`: it was shut down
   * before the failure. `refused`: its definition is tampered with, truncated or unreadable.
   */
  outcome: z.enum(['pending', 'running', 'running-elsewhere', 'stays-down', 'not-wanted', 'refused']),
  /** Where it runs now. Set for `running` and `running-elsewhere`. */
  host: z.string().optional(),
  /** When it was first known to run. */
  runningAt: time.optional(),
  /**
   * The hosts that died just after they began to start the VM. After two deaths, the VM stays down until an
   * admin starts it.
   */
  deaths: z.array(hostDeathSchema).optional(),
  /** The times at which the VM stopped unexpectedly although its host was alive. */
  ends: z.array(time).optional(),
  /** When an admin last asked to try the VM again. Earlier deaths and stops no longer count. */
  forgivenAt: time.optional(),
  /**
   * When a VM that stays down is tried again, unless a change in the cluster causes an earlier try. Absent if
   * no try is planned.
   */
  nextTry: time.optional(),
  /**
   * Set while the VM is being tried again after the failover has ended, and while it is down and will be
   * tried on the host that an admin chose.
   */
  trying: z.literal(true).optional(),
  /** Why the VM stays down or was refused, or why it runs where it does, in words for the admin. */
  reasons: z.array(z.string()),
  /** The main cause and its remedy. Set while the VM stays down, is refused, or waits for the storage. */
  why: whySchema.optional(),
  /**
   * True once the VM's definition is on the quorum disk of its new host, and no longer on the disk of the
   * failed host.
   */
  handedOver: z.boolean(),
});

/**
 * `failover`: a survivor restarts the VMs of a failed host. `rejoin`: a host that is back starts its own VMs,
 * also after a power cut of the whole site.
 */
export const failoverKinds = ['failover', 'rejoin'] as const;

/** The text in a record's `fencing` for a host that did not fail. */
export const shutDownCleanly = 'shut down cleanly';

export const failoverRecordSchema = z.object({
  format: z.literal(1),
  /** All records of one failover have the same id, whichever owner writes them. */
  id: z.uuid(),
  /**
   * Tells the versions of this record apart. A record still changes after the end, e.g. when a VM that had
   * stayed down starts. The stamp is in Unix milliseconds, but always greater than in the version before.
   */
  stamp: time.optional(),
  clusterId: z.string(),
  kind: z.enum(failoverKinds),
  /** Hosts whose VMs are restarted. */
  failed: z.array(z.string()).min(1),
  /** All owners, from the first to the last. There is more than one if an owner died. */
  owners: z.array(z.object({ host: z.string(), from: time })).min(1),
  /** When each step was reached. Absent if not reached or not known. */
  times: z.object({
    /**
     * The lost host gave its last sign of life. An ESXi host last answered the keeper then. For a Linux host,
     * the time is calculated from Corosync's timeouts.
     */
    lastSeen: time.optional(),
    /** The other hosts noticed the loss. */
    detected: time.optional(),
    /** The lost host was confirmed to be off. */
    fenced: time.optional(),
    /** Its quorum disk was mounted on the owner. */
    mounted: time.optional(),
    /** The failover began. */
    begun: time,
    /** The first plan was made. */
    planned: time.optional(),
    /** Nothing more could be started. */
    ended: time.optional(),
  }),
  /** How each failed host was fenced, by host: "fence-sbd at 03:12:08", "shut down cleanly". */
  fencing: z.record(z.string(), z.string()),
  /** What the heartbeats of each failed host on storage and cables showed, by host. */
  seen: z.record(z.string(), z.string()).optional(),
  vms: z.array(failoverVmSchema),
  /** Set if the failover was caused on purpose, with what was expected of it. */
  drill: drillSchema.optional(),
  /** Set if the failed host is an ESXi host. */
  ofVmware: z.literal(true).optional(),
  /**
   * The complete first plan, with every refusal. Later plans concern single VMs and appear in their
   * `reasons`.
   */
  plan: planSchema.optional(),
  /** Problems during the failover: a peer that did not answer, a tampered definition, a full disk … */
  findings: z.array(findingSchema),
});

export const failoverSummarySchema = z.object({
  /** Identifies the failover, whichever host continues it. */
  id: z.uuid(),
  /** `failover`: the VMs of failed hosts are restarted. `rejoin`: a host that is back starts its own. */
  kind: z.enum(failoverKinds),
  /** The hosts whose VMs are restarted. */
  failed: z.array(z.string()),
  /** The host that carries it out, or did so last. */
  owner: z.string(),
  /** The last sign of life of the failed hosts. */
  lastSeen: time.optional(),
  /** When the other hosts lost contact with the failed ones. */
  detected: time.optional(),
  /** When it began. */
  begun: time,
  /** When it ended. Absent while it is in progress. */
  ended: time.optional(),
  /** When the last VM was started, if that was after the end. */
  lateStart: time.optional(),
  /** True if a fire drill caused it. */
  drill: z.boolean().optional(),
  /** Set if the failed host is an ESXi host. */
  ofVmware: z.literal(true).optional(),
  /** How many VMs should run, run, stay down, and were refused because their definition cannot be trusted. */
  counts: z.object({
    total: z.number().int().nonnegative(),
    running: z.number().int().nonnegative(),
    down: z.number().int().nonnegative(),
    refused: z.number().int().nonnegative(),
  }),
});

/** The result for one VM, reduced to what a list of VMs shows. */
const failedOverVmSchema = failoverVmSchema
  .pick({
    uuid: true,
    name: true,
    home: true,
    outcome: true,
    host: true,
    runningAt: true,
    nextTry: true,
    why: true,
  })
  .extend({
    /** Why it does not run, one sentence each. Empty if it runs. */
    reasons: z.array(z.string()),
    /** The host on which it is being started. */
    startingOn: z.string().optional(),
    /** Set if a rule of the policy leaves it down, so that it is not reported as missing. */
    byRule: z.literal(true).optional(),
    /** Set if it runs from a replica or a restore point. It has lost at most this many seconds of writes. */
    lostS: z.number().optional(),
    /** Set if it cannot start because its disk or its definition is gone. */
    isLost: z.literal(true).optional(),
  });

/**
 * What hosts push about their latest failovers besides the summary, so that every console knows where VMs are
 * while their home host is still down.
 */
export const failoverDetailsSchema = failoverRecordSchema.pick({ times: true, fencing: true }).extend({
  /** The result for each VM that should run. */
  vms: z.array(failedOverVmSchema),
});

export type FailedOverVm = z.infer<typeof failedOverVmSchema>;
export type FailoverDetails = z.infer<typeof failoverDetailsSchema>;
export type StartAttempt = z.infer<typeof startAttemptSchema>;
export type HostDeath = z.infer<typeof hostDeathSchema>;
export type FailoverVm = z.infer<typeof failoverVmSchema>;
export type FailoverRecord = z.infer<typeof failoverRecordSchema>;
export type FailoverSummary = z.infer<typeof failoverSummarySchema>;

/** Returns the time from which downtime counts: the earliest of these times that is known. */
export const downSince = ({
  begun,
  detected = begun,
  lastSeen = begun,
}: Pick<FailoverSummary, 'begun' | 'detected' | 'lastSeen'>): number => Math.min(lastSeen, detected, begun);

/**
 * Returns the downtime in milliseconds, up to the last start if VMs started after the end of the failover.
 * Null until the failover has ended.
 */
export const durationOf = (summary: FailoverSummary): number | null =>
  summary.ended === undefined ? null : (summary.lateStart ?? summary.ended) - downSince(summary);

/** Returns the stamp for the next version of a record. `before` is the stamp of its last version, if any. */
export const nextStamp = (now: number, before: number | undefined): number =>
  Math.max(Math.floor(now), (before ?? 0) + 1);

/** Returns the entry of a record for the list of failovers. */
export function summaryOf(record: FailoverRecord): FailoverSummary {
  const { times } = record;
  const count = (...outcomes: FailoverVm['outcome'][]): number =>
    record.vms.filter(({ outcome }) => outcomes.includes(outcome)).length;
  const lateStart = lateStartOf(record);
  // Optional fields are left out if they have no value.
  return {
    id: record.id,
    kind: record.kind,
    failed: record.failed,
    owner: record.owners.at(-1)?.host ?? '',
    ...(times.lastSeen !== undefined && { lastSeen: times.lastSeen }),
    ...(times.detected !== undefined && { detected: times.detected }),
    begun: times.begun,
    ...(record.drill !== undefined && { drill: true }),
    ...(record.ofVmware !== undefined && { ofVmware: true }),
    ...(times.ended !== undefined && { ended: times.ended }),
    ...(lateStart !== undefined && { lateStart }),
    counts: {
      total: record.vms.filter(({ outcome }) => outcome !== 'not-wanted').length,
      running: count('running', 'running-elsewhere'),
      down: count('stays-down'),
      refused: count('refused'),
    },
  };
}

/** Returns when the failover started its last VM, if that was after the failover had ended. */
function lateStartOf({ vms, times }: FailoverRecord): number | undefined {
  const started = vms.filter(({ outcome }) => outcome === 'running');
  const lastStart = Math.max(0, ...started.map(({ runningAt = 0 }) => runningAt));
  return times.ended !== undefined && lastStart > times.ended ? lastStart : undefined;
}

/** The details have at most this many reasons for a VM. Any further reasons are only in the record. */
const maxReasons = 6;

/** Reduces a record to the details that hosts push to the consoles. */
export function detailsOf({ times, fencing, vms, plan }: FailoverRecord): FailoverDetails {
  const leftDownByRule = new Set(
    plan?.vms.filter((vm) => vm.outcome === 'stays-down' && vm.cause === 'rule').map(({ uuid }) => uuid),
  );
  const wanted = vms.filter(({ outcome }) => outcome !== 'not-wanted');
  return { times, fencing, vms: wanted.map((vm) => failedOverVmOf(vm, leftDownByRule)) };
}

/**
 * `leftDownByRule` has the uuids of the VMs that the first plan left down because of a rule of the policy.
 */
function failedOverVmOf(vm: FailoverVm, leftDownByRule: ReadonlySet<string>): FailedOverVm {
  const { uuid, name, home, outcome, attempts } = vm;
  const runs = outcome === 'running' || outcome === 'running-elsewhere';
  const lastStart = attempts.at(-1);
  const isStarting = !runs && lastStart !== undefined && lastStart.outcome === undefined;
  const isDownByRule = outcome === 'stays-down' && leftDownByRule.has(uuid);
  const isLost = outcome === 'refused' || (outcome === 'stays-down' && hasLostDisk(attempts));
  const reasons = runs ? [] : vm.reasons.slice(0, maxReasons);
  const result: FailedOverVm = { uuid, name, home, outcome, reasons };
  if (vm.host !== undefined) result.host = vm.host;
  if (vm.runningAt !== undefined) result.runningAt = vm.runningAt;
  if (vm.nextTry !== undefined) result.nextTry = vm.nextTry;
  if (vm.why !== undefined) result.why = vm.why;
  if (lastStart?.lostS !== undefined) result.lostS = lastStart.lostS;
  if (isStarting) result.startingOn = lastStart.host;
  if (isDownByRule) result.byRule = true;
  if (isLost) result.isLost = true;
  return result;
}

/** How many records of failovers and rejoins a host keeps. */
export const keptFailovers = 200;
