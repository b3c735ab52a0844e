import { z } from 'zod';
import { backupJobSchema, backupSettingsSchema } from '../backups/backup.ts';
import { backupDiskNameSchema, backupDiskSpecSchema, sharedDiskSchema } from '../backups/backupDisk.ts';
import { backupRequestSchema } from '../backups/backupRequest.ts';
import { backupWork } from '../backups/backupWork.ts';
import { dayRangeSchema, logbookSchema } from '../backups/logbook.ts';
import { vaultNameSchema } from '../backups/vault.ts';
import { spareDiskSchema, vaultPlanSchema, wantedVaultSchema } from '../backups/vaultWork.ts';
import { volumePoolsSchema } from '../backups/volumes.ts';
import { newAcknowledgementSchema } from '../cluster/acknowledgement.ts';
import { watchdogTestSchema } from '../cluster/clusterState.ts';
import { drillSchema, rehearsalSchema } from '../cluster/drill.ts';
import { failoverRecordSchema } from '../cluster/failover.ts';
import { deliveriesSchema, notificationSettingsSchema } from '../cluster/notifications.ts';
import { pauseRequestSchema, resumeRequestSchema, siteStopRequestSchema } from '../cluster/pause.ts';
import { policySchema } from '../cluster/policy.ts';
import { upsSchema } from '../cluster/stopTimes.ts';
import { virtualIpNameSchema, virtualIpSpecSchema } from '../cluster/virtualIp.ts';
import { findingSchema } from '../finding.ts';
import { copyDecisionSchema, copyPreviewSchema, copyStopSchema } from '../vm/copies.ts';
import { lastScreenSchema } from '../vm/guestWatch.ts';
import { replicaChangeSchema, replicaLossSchema, replicaStartSchema } from '../vm/replicas.ts';
import { startStatesQuestionSchema, startStatesSchema } from '../vm/startStates.ts';
import { trialObstacleSchema } from '../vm/trial.ts';
import { vmUuidSchema } from '../vm/vm.ts';
import { migrationTargetSchema } from '../vm/vmMigration.ts';
import { vmNeedSchema } from '../vm/vmNeeds.ts';
import { powerActions, vmResultSchema } from '../vm/vmPower.ts';
import { snapshotChangeSchema, vmSnapshotsSchema } from '../vm/vmSnapshot.ts';
import { startOfferSchema } from '../vm/vmStart.ts';
import { hostStatusSchema, sectionNames, syncReportSchema } from './hostState.ts';
import { loadSampleSchema, loadSpans } from './load.ts';
import { updateCalls } from './updateCalls.ts';
import { vmwareCalls } from './vmwareCalls.ts';
import { vmwareFailoverCalls } from './vmwareFailoverCalls.ts';

/**
 * The protocol between the console and `vmcl serve`: JSON-RPC 2.0 with Content-Length framing
 * (vscode-jsonrpc) on stdin and stdout. The console calls `hello` first and continues only if the protocol
 * numbers are equal.
 */
export const HOST_PROTOCOL = 5;

/**
 * Printed alone on a line before the first frame, so that the console can skip any output of shell start-up
 * files.
 */
export const SERVE_PREAMBLE = 'minime-vmcl-serve-1';

const empty = z.object({});
/** 32 random bytes in hex, used once. */
const nonce = z.string().regex(/^[0-9a-f]{64}$/);
/** The admin who makes the request, for the history. */
const by = z.string().max(200).optional();

const fenceTestResultSchema = z.object({
  ok: z.boolean(),
  seconds: z.number(),
  agent: z.string().optional(),
  problem: findingSchema.optional(),
});

/** Every configured fence device, and whether it answered a query through one host. */
const fenceDevicesSchema = z.object({
  devices: z.array(
    z.object({
      name: z.string(),
      answers: z.boolean(),
      /** Why it does not answer, if known. */
      reason: z.string().optional(),
    }),
  ),
  /** True if there is no device and the cluster relies on the watchdogs of the hosts. */
  watchdog: z.boolean(),
});

export type FenceDevices = z.infer<typeof fenceDevicesSchema>;

/** Requests of the console. Progress is reported through JSON-RPC `$/progress` with `{ message: string }`. */
export const hostCalls = {
  hello: {
    params: z.object({ protocol: z.number().int(), consoleVersion: z.string() }),
    result: z.object({ protocol: z.number().int(), version: z.string(), host: z.string() }),
  },
  /**
   * Creates a proof that this host has the key of its cluster. The console does not know that key, so another
   * member verifies the proof (`member.check`).
   */
  'member.prove': { params: z.object({ nonce }), result: z.object({ proof: z.string().max(1000) }) },
  'member.check': {
    params: z.object({ node: z.string(), nonce, proof: z.string().max(1000) }),
    result: z.object({ genuine: z.boolean() }),
  },
  status: { params: empty, result: hostStatusSchema },
  /** Returns the current status, then pushes `section` notifications until the channel closes. */
  subscribe: { params: empty, result: hostStatusSchema },
  /** The load of this host, or of one VM while it ran here, oldest first. */
  'load.history': {
    params: z.object({ span: z.enum(loadSpans), vm: vmUuidSchema.optional() }),
    result: z.object({ samples: z.array(loadSampleSchema) }),
  },
  /** The pages of all books of the logbook that this host has. If `next` is set, ask again with it as `after`. */
  'logbook.read': {
    params: dayRangeSchema.extend({ after: z.string().max(400).optional() }),
    result: logbookSchema.omit({ silent: true }).extend({ next: z.string().max(400).optional() }),
  },
  sync: { params: empty, result: syncReportSchema },
  /**
   * Writes a test definition to this host's quorum disk, reads it back, checks its signature and removes it.
   */
  'quorumDisk.roundTrip': {
    params: empty,
    result: z.object({ ok: z.boolean(), milliseconds: z.number(), problem: findingSchema.optional() }),
  },
  /**
   * Starts a plain VM on this host for a moment, without a network, to find out whether VMs start there.
   * `postponed`: why it did not, since the host is busy with VMs.
   */
  'trial.check': {
    params: empty,
    result: z.object({
      obstacles: z.array(trialObstacleSchema),
      milliseconds: z.number(),
      postponed: z.string().optional(),
    }),
  },
  /**
   * Fences `target` and waits until Pacemaker reports success. Destructive: the console asks for confirmation
   * first.
   */
  'fence.test': {
    params: z.object({ target: z.string(), by }),
    result: fenceTestResultSchema,
  },
  /**
   * Has `target` stop feeding its watchdog, measures the time until its reset, and returns when it has booted.
   * Must be called on another host. Destructive: the console asks for confirmation first.
   */
  'watchdog.test': { params: z.object({ target: z.string(), by }), result: watchdogTestSchema },
  /** Pauses high availability on all hosts. Waits for failovers that are running, and reports its progress. */
  'ha.pause': { params: pauseRequestSchema, result: empty },
  /** Ends the pause on all hosts. If the cluster would not be safe, rejects and stays paused. */
  'ha.resume': { params: resumeRequestSchema, result: empty },
  /** Has all hosts stop their VMs and power off. Returns once they know. `untold`: those that do not answer. */
  'site.stop': { params: siteStopRequestSchema, result: z.object({ untold: z.array(z.string()) }) },
  /** Sets the time that the UPS allows for a stop of the site. Without `seconds`, removes it. */
  'site.setUps': { params: upsSchema.extend({ by }), result: empty },
  /** Keeps these `updaters` of the section `system` from restarting the engine. Rejects with `conflict` if that has no effect. */
  'updaters.restrain': {
    params: z.object({ updaters: z.array(z.string().max(100)).max(50) }),
    result: empty,
  },
  /** Queries every fence device through this host. Takes as long as the slowest device. Changes nothing. */
  'fence.devices': { params: empty, result: fenceDevicesSchema },
  /**
   * Compares the files that deployment installed on this host with the manifest. `files`: their number, 0 if
   * none were installed.
   */
  'manifest.verify': {
    params: empty,
    result: z.object({ problems: z.array(findingSchema), files: z.number().int() }),
  },
  /**
   * Replaces the cluster's policy if `policy.revision` is the current one, and increments the revision.
   * Rejects with `conflict` if there was another edit in between; the section `policy` then contains it.
   */
  'policy.set': {
    params: z.object({
      policy: policySchema,
      editedBy: z.string().max(200),
      /** The differences, one line each, for the history. */
      changes: z.array(z.string()).max(50).optional(),
      /** Without it, each `whenHung` and `overcommitPercent` is kept: an older console has not seen them. */
      knowsHungRules: z.literal(true).optional(),
    }),
    result: z.object({ revision: z.number().int() }),
  },
  'failover.get': { params: z.object({ id: z.uuid() }), result: z.object({ record: failoverRecordSchema }) },
  /**
   * Does a dry run of a failure of `target`, without fencing it or starting VMs. Must be called on another
   * host than `target`.
   */
  'drill.rehearse': { params: z.object({ target: z.string() }), result: rehearsalSchema },
  /**
   * Fences `target`, as `fence.test` does, and lets its failover happen. The failover record is marked as a
   * drill. Destructive: the console asks for confirmation first.
   */
  'drill.begin': {
    params: z.object({ target: z.string(), by: z.string().max(200), expected: drillSchema.shape.expected }),
    result: fenceTestResultSchema,
  },
  /**
   * Tells the cluster that `target` is off, as confirmed by the admin, so that its failover can continue.
   * Dangerous if it is not true, so the console has the admin type the host's name first. `stillMissing`:
   * the hosts that must be confirmed too before this host gets quorum.
   */
  'fence.confirm': {
    params: z.object({ target: z.string(), by }),
    result: z.object({ stillMissing: z.array(z.string()).optional() }),
  },
  /**
   * Puts this host into maintenance and migrates its VMs away. Returns once this has begun; see the section
   * `failover`.
   */
  'maintenance.enter': { params: z.object({ by }), result: empty },
  /** Ends maintenance. `bringHome`: also migrate its VMs back. */
  'maintenance.leave': { params: z.object({ bringHome: z.boolean(), by }), result: empty },
  /**
   * Migrates VMs of this host that run elsewhere back to it. Returns once this has begun; see the section
   * `failover`.
   */
  'failback.start': { params: z.object({ uuids: z.array(vmUuidSchema).min(1) }), result: empty },
  /**
   * Resumes paused VMs of this host. If some do not resume, rejects with `conflict` and the reason for each.
   */
  'vm.resume': { params: z.object({ uuids: z.array(vmUuidSchema).min(1), by }), result: empty },
  /**
   * Starts VMs of this host, shuts them down, or applies another power action. Returns once this is done or
   * the guests have ignored it, with the result for each VM.
   */
  'vm.power': {
    params: z.object({ uuids: z.array(vmUuidSchema).min(1), action: z.enum(powerActions), by }),
    result: z.object({ results: z.array(vmResultSchema) }),
  },
  /** What a decision about a copy would lose. Ask the host of the finding that names the copy. */
  'copies.preview': { params: copyDecisionSchema, result: copyPreviewSchema },
  'copies.decide': { params: copyDecisionSchema.extend({ by }), result: empty },
  /** Stops a copy that is not the VM. Does not wait for its guest. Rejects with `conflict` if it is the VM. */
  'copies.stop': { params: copyStopSchema.extend({ by }), result: empty },
  'replica.set': { params: replicaChangeSchema.extend({ by }), result: empty },
  /** Lists all states that a VM could start from, in the whole site. */
  'vm.states': { params: startStatesQuestionSchema, result: startStatesSchema },
  /** Starts a VM that is down from this host's replica or old disks, or tells what that would lose. */
  'replica.start': { params: replicaStartSchema.extend({ by }), result: replicaLossSchema },
  /** Gives up the disks that a VM had here before its failover. */
  'replica.discard': { params: z.object({ uuid: vmUuidSchema, by }), result: empty },
  /** What a VM of this host needs from any host on which it starts. Rejects with `not-found`. */
  'vm.needs': {
    params: z.object({ uuid: vmUuidSchema }),
    result: z.object({ needs: z.array(vmNeedSchema) }),
  },
  /** The screen of a VM of this host when its guest was last found dead. Rejects with `not-found`. */
  'vm.lastScreen': { params: z.object({ uuid: vmUuidSchema }), result: lastScreenSchema },
  /** Snapshots of a VM of this host that an admin can revert to, oldest first. */
  'vm.snapshots': {
    params: z.object({ uuid: vmUuidSchema }),
    result: vmSnapshotsSchema,
  },
  /**
   * Takes a snapshot, reverts to it or deletes it. Returns when done, which can take as long as writing the
   * VM's memory to disk.
   */
  'vm.changeSnapshot': {
    params: z.object({ uuid: vmUuidSchema, change: snapshotChangeSchema, by }),
    result: empty,
  },
  /** Hosts to which VMs of this host could be migrated now, and why not to the others. Changes nothing. */
  'vm.targets': {
    params: z.object({ uuids: z.array(vmUuidSchema).min(1) }),
    result: z.object({ targets: z.array(migrationTargetSchema) }),
  },
  /**
   * Migrates a VM of this host live, and returns when it runs on `to`. If it stays here, rejects with the
   * reason. Cancelling the call cancels the migration; losing the connection does not.
   */
  'vm.migrate': { params: z.object({ uuid: vmUuidSchema, to: z.string(), by }), result: empty },
  /**
   * For VMs that should run and are down, on any host: tries them again at once, or leaves them off until an
   * admin starts them. Rejects with `not-found` if no host knows one of them as such a VM.
   */
  'vm.decide': {
    params: z.object({
      uuids: z.array(vmUuidSchema).min(1),
      what: z.enum(['try-again', 'leave-off']),
      by,
    }),
    result: empty,
  },
  /**
   * Hosts that could start a VM that is down and whose definition is on a quorum disk mounted here. Changes
   * nothing. Rejects with `not-found` if there is no such VM.
   */
  'vm.startTargets': { params: z.object({ uuid: vmUuidSchema }), result: startOfferSchema },
  /**
   * Starts such a VM on `to`, ignoring thresholds and rules. Returns when it runs; rejects with the reason if
   * it stays down. Cancelling the call before the start has begun prevents the start.
   */
  'vm.startOn': { params: z.object({ uuid: vmUuidSchema, to: z.string(), by }), result: empty },
  /**
   * Acknowledges problems for all admins: consoles collapse them until the acknowledgement expires or the
   * problem changes.
   */
  'problems.acknowledge': {
    params: z.object({ problems: z.array(newAcknowledgementSchema).min(1), by: z.string().max(200) }),
    result: empty,
  },
  /** The same with `accepted`, which hosts up to 0.3.0 would drop without a word. */
  'problems.accept': {
    params: z.object({ problems: z.array(newAcknowledgementSchema).min(1), by: z.string().max(200) }),
    result: empty,
  },
  /** Withdraws acknowledgements, so that the problems count again. */
  'problems.withdraw': { params: z.object({ problems: z.array(z.string()).min(1) }), result: empty },
  /**
   * Changes how hosts notify admins if `revision` is the current one. Rejects with `conflict` if there was
   * another edit in between; the section `policy` then contains it.
   */
  'notifications.set': {
    params: z.object({
      settings: notificationSettingsSchema,
      revision: z.number().int().nonnegative(),
      editedBy: z.string().max(200),
    }),
    result: z.object({ revision: z.number().int() }),
  },
  /** Sends a test message from this host by each configured method. */
  'notifications.test': { params: empty, result: deliveriesSchema },
  /**
   * Adds a virtual IP to the cluster and returns once it is configured. The section `cluster` shows whether
   * it comes up. Rejects with `conflict` if the name or address is taken, even if only some other machine
   * answers at the address, and with `invalid-input` if no network of this host contains it.
   */
  'virtualIp.add': { params: z.object({ spec: virtualIpSpecSchema, by }), result: empty },
  /** Moves it to `host`, which becomes its preferred host. */
  'virtualIp.move': { params: z.object({ name: virtualIpNameSchema, host: z.string(), by }), result: empty },
  'virtualIp.remove': { params: z.object({ name: virtualIpNameSchema, by }), result: empty },
  /**
   * Adds a backup disk, already formatted, to the cluster and returns once it is configured; see the section
   * `cluster`. Safe to repeat. Rejects with `conflict` if another disk has that name.
   */
  'backupDisk.add': { params: z.object({ spec: backupDiskSpecSchema, by }), result: empty },
  /** Disks that all hosts see and that can hold backups. */
  'backupDisk.list': { params: empty, result: z.object({ disks: z.array(sharedDiskSchema) }) },
  /** Formats a disk if it is empty, adds it to the cluster, and makes a repository on it. Can be repeated. */
  'backupDisk.make': {
    params: z.object({ device: z.string().max(500), name: backupDiskNameSchema, by }),
    result: z.object({ folder: z.string() }),
  },
  /** Unmounts a backup disk and removes it from the cluster. Its content stays. */
  'backupDisk.remove': { params: z.object({ name: backupDiskNameSchema, by }), result: empty },
  /** With `save`, the vault also becomes a repository of the backup settings, and `job` one of their jobs. */
  'vault.set': {
    params: wantedVaultSchema.extend({ job: backupJobSchema.optional(), by }),
    result: vaultPlanSchema,
  },
  /** Forgets a vault and its keys. Rejects with `conflict` if a job uses it. */
  'vault.remove': { params: z.object({ name: vaultNameSchema, by }), result: empty },
  /** File systems of this host that nothing uses. */
  'vault.disks': { params: empty, result: z.object({ disks: z.array(spareDiskSchema) }) },
  /** Changes the backup settings. Rejects with `conflict` if `revision` is outdated. */
  'backup.set': {
    params: z.object({
      settings: backupSettingsSchema,
      revision: z.number().int().nonnegative(),
      editedBy: z.string().max(200),
    }),
    result: z.object({ revision: z.number().int() }),
  },
  /** Checks at once which backups are due, for instance after a change of the settings. */
  'backup.due': { params: empty, result: empty },
  /** Reports what this host sees in a folder. `make`: create a repository there if there is none. */
  'backup.look': backupWork.look,
  'backup.survey': backupWork.survey,
  'backup.trust': backupWork.trust,
  'backup.sshKey': backupWork['ssh-key'],
  /** Requests a long-running task. Progress is in the task of this ID in the section `backups`. */
  'backup.ask': {
    params: z.object({ request: backupRequestSchema, by }),
    result: z.object({ id: z.string() }),
  },
  'backup.cancel': { params: z.object({ id: z.string().max(100) }), result: empty },
  'backup.points': backupWork.points,
  'backup.changes': backupWork.changes,
  'backup.screen': backupWork.screen,
  'backup.previewRestore': backupWork['preview-restore'],
  /** The pools in which a restore can create volumes. Absent if this host can restore only to files. */
  'backup.pools': { params: empty, result: volumePoolsSchema },
  'backup.previewImport': backupWork['preview-import'],
  'backup.keep': backupWork.keep,
  'backup.delete': { params: backupWork.delete.params.extend({ by }), result: empty },
  /** Stops the moves that this host carries out. A VM that is being migrated stays here. */
  'moves.cancel': { params: empty, result: empty },
  /** Returns once the self-test runs; see `selfTest` in the section `system`. Rejects with `busy` while real VMs need the host. */
  'selfTest.start': { params: empty, result: empty },
  'selfTest.cancel': { params: empty, result: empty },
  ...updateCalls,
  ...vmwareCalls,
  ...vmwareFailoverCalls,
} as const;

/** Notifications that the host pushes. `data` is validated with the schema of its section. */
export const hostEvents = {
  section: z.object({ section: z.enum(sectionNames), at: z.number(), data: z.unknown() }),
} as const;

export type HostCallName = keyof typeof hostCalls;
export type HostCallParams<K extends HostCallName> = z.infer<(typeof hostCalls)[K]['params']>;
export type HostCallResult<K extends HostCallName> = z.infer<(typeof hostCalls)[K]['result']>;
