import { z } from 'zod';
import { backupsSectionSchema } from '../backups/backupStatus.ts';
import { knownPointsSchema, repositoryIdSchema, vmsPerCall } from '../backups/knownPoints.ts';
import { bookSchema, daySchema, logPageSchema } from '../backups/logbook.ts';
import { vaultNameSchema } from '../backups/vault.ts';
import { loginReportSchema } from '../backups/vaultLogins.ts';
import { watchdogTestSchema } from '../cluster/clusterState.ts';
import { clusterEventSchema, maxEvents } from '../cluster/events.ts';
import { failoverRecordSchema } from '../cluster/failover.ts';
import { beatSchema } from '../cluster/heartbeats.ts';
import { nodeNameSchema } from '../deployment/deployment.ts';
import { errorInfoSchema } from '../errors.ts';
import { findingSchema } from '../finding.ts';
import { sightingSchema } from '../vm/copies.ts';
import { passedDeviceSchema } from '../vm/passedDevice.ts';
import { replicasSectionSchema } from '../vm/replicas.ts';
import { startOutcomeSchema } from '../vm/startOutcome.ts';
import { startStateSchema } from '../vm/startStates.ts';
import { vmUuidSchema } from '../vm/vm.ts';
import { adminCallSchema } from './adminCall.ts';
import { hostDisksSchema } from './blockDevice.ts';
import { hostStatusSchema } from './hostState.ts';
import { routineDispatchCalls } from './routineDispatchCalls.ts';
import { vmAbilitiesSchema } from './selfTest.ts';
import { hostFateSchema, hostSurveySchema, wantedVmSchema } from './survey.ts';
import { vmListSchema } from './vmList.ts';
import { stopAnswerSchema } from './vmwareSiteStop.ts';

/**
 * Requests between the hosts of a cluster: JSON-RPC 2.0 with Content-Length framing on `vmcl dispatch`, which
 * hosts run on each other over SSH. The calling host is identified by its SSH key. "Here" and "this host"
 * mean the host that is called. Errors carry an `ErrorInfo` in `data`, as with `vmcl serve`.
 */
export const DISPATCH_PROTOCOL = 1;
export const DISPATCH_PREAMBLE = 'minime-vmcl-dispatch-1';

const nothing = z.object({});
const uuid = z.object({ uuid: vmUuidSchema });
const bootId = z.string().max(200);
const signedEntry = z.string().max(2 ** 19);

export const dispatchCalls = {
  /** `withoutAgent`: a process of its own answers, which has no caches. */
  hello: {
    params: z.object({ protocol: z.number().int() }),
    result: z.object({ host: z.string(), withoutAgent: z.boolean().optional() }),
  },
  /** Answers a call of the console for an admin who runs a command on the calling host. Absent up to 0.4.1. */
  'admin.call': { params: adminCallSchema, result: z.object({ result: z.unknown() }) },
  survey: { params: nothing, result: hostSurveySchema },
  /** What this host knows of another one, which may have failed. Rejects while Corosync does not run here. */
  'host.fate': { params: z.object({ host: z.string() }), result: hostFateSchema },
  /**
   * Defines and starts a VM here. `definition` is the file from the quorum disk in base64. Its signature is
   * checked again here, and must be for a VM of `home`. If the VM already runs here, returns `running` and
   * does nothing else. `until`: latest time to start, in Unix milliseconds by the clock of this host. If the
   * request arrives later (after a stalled connection), the caller may already have started the VM elsewhere.
   * `belongsTo`: the home of the VM, which may be a third host. Absent if the VM was here before.
   */
  'vm.start': {
    params: z.object({
      home: z.string(),
      belongsTo: z.string().optional(),
      definition: z.base64(),
      timeoutS: z.number().int().positive(),
      until: z.number(),
      /** Its disks are local, so on another host than `home` it starts only from a replica. */
      replicated: z.literal(true).optional(),
    }),
    result: startOutcomeSchema,
  },
  /** `agent`: whether the guest agent answers. Null if the VM has none. */
  'vm.ready': { params: uuid, result: z.object({ agent: z.boolean().nullable() }) },
  /**
   * Syncs, then reports whether the caller can leave the VM to this host. This requires that this host's own
   * quorum disk contains the VM's current, correctly signed definition, and the fact that it should run.
   * `wanted`: the caller had the VM running here, so it should run unless its owner has since shut it down.
   * `home`: the host that the VM belongs to, which this host's quorum disk then also contains.
   */
  'vm.secured': {
    params: uuid.extend({ wanted: z.boolean(), home: z.string().optional() }),
    result: z.object({ secured: z.boolean(), reason: z.string().optional() }),
  },
  /**
   * Announces that the calling host is about to migrate the VM here. This host confirms that with a call of
   * its own (`vm.leaving`), then allows the caller to connect to libvirt for this one migration.
   * `definition`: as in `vm.start`, present if the VM has snapshots or checkpoints, which migration does not
   * transfer. `home`: the host that the VM belongs to. `disks`: what its disks are on the calling host. Rejects with
   * `conflict` if one is another disk here.
   */
  'vm.expect': {
    params: uuid.extend({
      name: z.string(),
      home: z.string(),
      definition: z.base64().optional(),
      disks: z.array(passedDeviceSchema).optional(),
    }),
    result: nothing,
  },
  /** True if the VM runs here and is being migrated to the calling host. */
  'vm.leaving': { params: uuid, result: z.object({ leaving: z.boolean() }) },
  /**
   * The host that the VM belongs to, if a quorum disk mounted here lists the VM as away from its home. `since`:
   * when it left, in Unix milliseconds. If several hosts claim a VM, it belongs to the one that it left first.
   */
  'vm.home': {
    params: uuid,
    result: z.object({ home: z.object({ name: z.string(), since: z.number() }).nullable() }),
  },
  /**
   * Reports that the VM, which belongs to `home`, was moved to `to`. Quorum disks mounted here that list it as
   * moved then record that. `known`: true if that of `home` is one of them. `chosen`: set if an admin wants the VM
   * to stay there.
   */
  'vm.moved': {
    params: uuid.extend({ to: z.string(), home: z.string(), chosen: z.literal(true).optional() }),
    result: z.object({ known: z.boolean() }),
  },
  /**
   * Asks the host on which the VM runs to migrate it to `to`, which must be the calling host. Returns once
   * the migration is scheduled; see the section `failover` of the host that is called. Rejects with
   * `not-found` if the VM does not run there.
   */
  'vm.moveTo': { params: uuid.extend({ to: z.string() }), result: nothing },
  /**
   * Asks this host to delete its own copy of a VM, which is off, because `holder` has the VM. This host first
   * asks `holder` whether the VM runs there and is on its quorum disk. Refuses if not, or if the VM may be
   * running here. Safe to repeat.
   */
  'vm.forget': {
    params: uuid.extend({ holder: z.string() }),
    result: z.object({ forgotten: z.boolean(), reason: z.string().optional() }),
  },
  /** VMs with this name or UUID that should run, and the host on whose quorum disk each is. */
  'vm.wanted': {
    params: z.object({ vm: z.string().min(1) }),
    result: z.object({ vms: z.array(uuid.extend({ name: z.string(), home: z.string() })) }),
  },
  /**
   * Applies an admin's decision about a VM that should run and is down. `try-again`: try at once, even if the VM
   * was held back because hosts failed just after they had started it. `leave-off`: keep it off until an admin
   * starts it. `known`: false if no quorum disk that this host holds has the VM as one that should run.
   */
  'vm.decide': {
    params: uuid.extend({ what: z.enum(['try-again', 'leave-off']) }),
    result: z.object({ known: z.boolean() }),
  },
  /**
   * What a failover of this host would now find on its quorum disk. The host that would start a VM checks the
   * definition itself (`drill.check`).
   */
  'drill.contents': {
    params: nothing,
    result: z.object({
      vms: z.array(
        z.object({
          uuid: z.string(),
          name: z.string(),
          state: z.enum(['wanted', 'refused', 'not-wanted']),
          figures: wantedVmSchema,
          reasons: z.array(z.string()),
          /** As in `vm.start`. */
          definition: z.base64().optional(),
        }),
      ),
      findings: z.array(findingSchema),
    }),
  },
  /**
   * Returns what prevents a VM of `home` from starting here. Uses the last trial of this definition, or does
   * one now.
   */
  'drill.check': {
    params: z.object({ home: z.string(), definition: z.base64() }),
    result: z.object({ problems: z.array(z.string()) }),
  },
  /**
   * VMs that a failover of this host would start, so that other hosts can try them. `definition`: SHA-256
   * (hex) of the definition that would be used.
   */
  'trial.vms': {
    params: nothing,
    result: z.object({
      vms: z.array(uuid.extend({ name: z.string(), definition: z.string() })),
      /** IP addresses of this host. Storage that it serves itself is gone when it fails. */
      addresses: z.array(z.string()),
    }),
  },
  /** The definition of one of these VMs, as in `vm.start`. Absent if it no longer exists. */
  'trial.vm': { params: uuid, result: z.object({ definition: z.base64().optional() }) },
  /**
   * Whether this host sees the empty file `mark`, which the caller has just created beside its own file at `path`:
   * only then do both hosts have the same file there. Absent if this host cannot tell.
   */
  'disk.marked': {
    params: z.object({
      path: z.string().startsWith('/'),
      mark: z.string().regex(/^\.minime-[0-9a-f-]{36}$/),
    }),
    result: z.object({ marked: z.boolean().optional() }),
  },
  /**
   * Whether a lock would keep a VM on this host from writing to the file. Absent if this host cannot tell. `leaseS`: the
   * seconds for which the storage keeps the locks of a host that has died, if it says so.
   */
  'disk.locked': {
    params: z.object({ path: z.string().startsWith('/').max(4096) }),
    result: z.object({ locked: z.boolean().optional(), leaseS: z.number().optional() }),
  },
  /**
   * The block devices of this host, so that an admin can choose one that all hosts see. `reread`: one that the
   * caller has just written to.
   */
  'disk.list': {
    params: z.object({ reread: z.string().startsWith('/dev/').optional() }),
    result: hostDisksSchema,
  },
  /** How this host uses a block device that the caller is about to overwrite. Each answer follows "it is". */
  'disk.uses': {
    params: z.object({
      path: z.string().startsWith('/dev/').max(500),
      identity: z.string().max(500).optional(),
    }),
    result: z.object({ uses: z.array(z.string()) }),
  },
  /**
   * Like `vm.expect`, for the VM of the caller's self-test. Returns what this host can run. Rejects with `busy` while it has
   * work for real VMs.
   */
  'selfTest.expect': { params: nothing, result: vmAbilitiesSchema },
  /** The same for a move with a local disk, for which this host makes an image and its overlay. */
  'selfTest.expectDisk': { params: nothing, result: vmAbilitiesSchema },
  /** Merges that overlay, stops the VM, and returns the hashes of the image's blocks in base64. */
  'selfTest.merge': { params: nothing, result: z.object({ hashes: z.string() }) },
  /** Removes the VM of the caller's self-test from this host. Safe to repeat. */
  'selfTest.remove': { params: nothing, result: nothing },
  /** Rejects with `conflict` if the watchdog of this host cannot be tested now. `at`: the time by its clock. */
  'watchdog.check': {
    params: nothing,
    result: z.object({ bootId, at: z.number(), timeoutS: z.number().positive() }),
  },
  /**
   * Checks the same, then stops feeding the watchdog. Returns only if no reset comes. Does nothing in another
   * boot than `bootId`, or after `until`, which is as in `vm.start`.
   */
  'watchdog.starve': {
    params: z.object({ bootId, until: z.number(), by: z.string().max(200).optional() }),
    result: nothing,
  },
  /** A sign of life. `isGoingDown`: it is being tested, or shuts down. `unfedS`: seconds since it stopped feeding. */
  'watchdog.pulse': {
    params: nothing,
    result: z.object({ bootId, isGoingDown: z.boolean(), unfedS: z.number().nonnegative().optional() }),
  },
  /** Judges and stores the test that began in `bootId`. `heardS`: the last `unfedS` that the caller has heard. */
  'watchdog.conclude': {
    params: z.object({ bootId, heardS: z.number().nonnegative() }),
    result: watchdogTestSchema,
  },
  'failover.record': { params: z.object({ record: failoverRecordSchema }), result: nothing },
  'failover.list': {
    params: nothing,
    result: z.object({
      records: z.array(
        z.object({
          id: z.uuid(),
          ended: z.boolean(),
          /** Number of owners so far. */
          owners: z.number().int().default(1),
          stamp: z.number().int().default(0),
        }),
      ),
    }),
  },
  'failover.get': { params: z.object({ id: z.uuid() }), result: z.object({ record: failoverRecordSchema }) },
  /** Reports events of another host, or later versions of them. Each event is stored once. */
  'events.note': {
    params: z.object({ events: z.array(clusterEventSchema).max(maxEvents) }),
    result: nothing,
  },
  'events.list': { params: nothing, result: z.object({ events: z.array(clusterEventSchema) }) },
  /** This host's signed entry in the record of copies. Rejects if it is damaged. */
  'copies.read': { params: uuid, result: z.object({ signed: signedEntry.optional() }) },
  /** All its entries, unless `digest` shows that the caller has the same. `isCurrent`: it has missed none. */
  'copies.list': {
    params: z.object({ digest: z.string().max(64) }),
    result: z.object({ signed: z.array(signedEntry).max(100_000), isCurrent: z.boolean() }),
  },
  /**
   * Stores a writer's ballot, and its entry if it has one. `outvoted`: this host has stored a higher ballot. `failed`: its
   * disk refuses, and it asks the others from now on. `signed`: what it has now.
   */
  'copies.write': {
    params: z.object({ signed: signedEntry }),
    result: z.object({ outcome: z.enum(['stored', 'outvoted', 'failed']), signed: signedEntry.optional() }),
  },
  /** The copies of a VM on this host, and on the VMware hosts that it looks after. */
  'copies.find': { params: uuid, result: z.object({ copies: z.array(sightingSchema).max(1000) }) },
  /** Whether a process of this host carries out an order for this VM, or waits for VMware to power it on. */
  'copies.working': {
    params: uuid,
    result: z.object({ working: z.boolean(), poweringOn: z.boolean().optional() }),
  },
  /** The VMs of the calling host, whenever they have changed. `absent`: its lists of hosts that are no members now. */
  'host.vms': {
    params: vmListSchema.extend({ absent: z.array(vmListSchema.extend({ host: nodeNameSchema })).max(1000) }),
    result: z.object({}),
  },
  /** The state of the keeper of VMware hosts, or this host's copy of it. No `signed` if its version is `known`. */
  'vmware.keeperState': {
    params: z.object({ known: z.string().max(64), withSeen: z.boolean().optional() }),
    result: z.object({
      isKeeper: z.boolean(),
      version: z.string().max(64),
      signed: z.string().optional(),
      /** When each VMware host last answered, in Unix milliseconds. No part of `version`, which would never hold. */
      seen: z.array(z.tuple([z.string().max(63), z.number().int().nonnegative()])).optional(),
      /** A reading of the keeper's clock, with the boot in which it was made. Times are Unix milliseconds. */
      moment: z.object({ at: z.number(), bootId: z.string().max(200), bootedAt: z.number() }).optional(),
    }),
  },
  /** What this host has seen of the VMware hosts in the last stop of the site, and its part in that stop. */
  'vmware.siteStop': { params: nothing, result: stopAnswerSchema },
  /** Whether an ESXi host of the cluster answers this host. */
  'vmware.life': {
    params: z.object({ name: z.string().max(63) }),
    result: z.object({ ssh: z.boolean(), ping: z.boolean() }),
  },
  /** These sections of this host, so that the caller can judge the whole site. Unknown names are ignored. */
  'host.status': { params: z.object({ sections: z.array(z.string()).max(100) }), result: hostStatusSchema },
  /** The backups that this host makes. No `status` if its agent has not looked at them since it booted. */
  'backup.status': {
    params: nothing,
    result: z.object({ status: backupsSectionSchema.pick({ vms: true, repositories: true }).optional() }),
  },
  /** Stores a ballot, or with it the content of a quorum disk. `lacking`: files to send first. `signed`: what this host has, unless it took content. */
  'diskCopy.store': {
    params: z.object({ home: nodeNameSchema, signed: signedEntry, files: z.array(z.base64()).max(10_000) }),
    result: z.object({
      isOutvoted: z.boolean(),
      lacking: z.array(z.string()),
      signed: signedEntry.optional(),
    }),
  },
  'diskCopy.file': {
    params: z.object({ home: nodeNameSchema, name: z.hash('sha256') }),
    result: z.object({ file: z.base64().optional() }),
  },
  /** Whether the calling host would reset itself without quorum. `at`: of the pledge that this host has now. */
  'host.pledge': { params: beatSchema.omit({ marks: true }), result: z.object({ at: z.number() }) },
  ...routineDispatchCalls,
  'replica.list': { params: nothing, result: replicasSectionSchema },
  /** Prepares the replica of this `pass` for a live migration from the calling host. Returns when the VM runs here, or rejects. */
  'replica.receive': { params: uuid.extend({ pass: z.uuid(), resumes: z.boolean() }), result: nothing },
  /** Gives a VM up for the copy with this `mark`, and stops it if its disks have failed. Without `mark`, only says what it would do. */
  'replica.handOver': {
    params: uuid.extend({ mark: z.uuid().optional() }),
    result: z.object({ warning: z.string() }),
  },
  /** The replica that this host could start of a VM which no ESXi host has any more. */
  'replica.ofLostVm': { params: uuid, result: z.object({ state: startStateSchema.optional() }) },
  /** The mark of the new copy, once the migration can begin. */
  'replica.placed': { params: uuid, result: z.object({ mark: z.uuid().optional() }) },
  /** That migration has ended, well or not. */
  'replica.migrated': { params: uuid.extend({ pass: z.uuid() }), result: nothing },
  /** Merges what the calling host knows of the restore points of a VM into this host's record. */
  'points.note': {
    params: z.object({ repository: repositoryIdSchema, vm: knownPointsSchema }),
    result: nothing,
  },
  /** That record, for the VMs whose UUIDs follow `after`. A list that is not full is the last. */
  'points.list': {
    params: z.object({ repository: repositoryIdSchema, after: z.string() }),
    result: z.object({ vms: z.array(knownPointsSchema).max(vmsPerCall) }),
  },
  /** The highest format of a restore point's manifest that this host reads. Releases that lack this call know format 1. */
  'points.formats': { params: z.object({}), result: z.object({ manifest: z.number() }) },
  /** Stores a page of the calling host's logbook, if one is given. Answers with the days of that book that this host has. */
  'logbook.keep': {
    params: z.object({ book: bookSchema, page: logPageSchema.optional() }),
    result: z.object({ days: z.array(daySchema) }),
  },
  /** Whether this host is copying to a vault. Those that are share its upload limit. */
  'vault.sends': { params: z.object({ name: vaultNameSchema }), result: z.object({ sends: z.boolean() }) },
  /** Whether root of this host can log in to the machine of a vault over SSH. Absent up to 0.4.1. */
  'vault.logins': { params: z.object({ address: z.string().max(6000) }), result: loginReportSchema },
} as const;

/** Output of `vmcl peers --json`: for every other host, whether it answers this one, and how long it took. */
export const peerAnswerSchema = z.object({
  host: z.string(),
  ok: z.boolean(),
  milliseconds: z.number(),
  error: errorInfoSchema.optional(),
});

export type DispatchCallName = keyof typeof dispatchCalls;
export type DispatchCallParams<K extends DispatchCallName> = z.infer<(typeof dispatchCalls)[K]['params']>;
export type DispatchCallResult<K extends DispatchCallName> = z.infer<(typeof dispatchCalls)[K]['result']>;
export type PeerAnswer = z.infer<typeof peerAnswerSchema>;
