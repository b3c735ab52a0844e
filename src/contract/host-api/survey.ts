import { z } from 'zod';
import { heardSchema } from '../cluster/heartbeats.ts';
import { heldReplicaSchema } from '../vm/replicas.ts';
import { surveyedTrialSchema } from '../vm/trial.ts';

/**
 * What a host reports when a failover, a move or a forecast is planned. It is always read anew from the host
 * itself. Sizes in bytes, times in Unix milliseconds of the host's clock.
 */

const bytes = z.number().int().nonnegative();

export const surveyedVmSchema = z.object({
  uuid: z.string(),
  name: z.string(),
  memory: bytes,
  vcpus: z.number().int().positive(),
  /** Measured use, in percent of one core. Absent if not measured yet. */
  cpuPercent: z.number().nonnegative().optional(),
  /**
   * True while it is starting, or if it started so recently that the host's figures do not include its memory
   * yet.
   */
  starting: z.boolean(),
  /** True if it is paused. */
  paused: z.boolean().optional(),
});

/**
 * UUIDs of the VMs that the rejoin and the failover of a host are about to start, on any host. An entry is absent
 * until that job has looked for VMs to start.
 */
const announcedSchema = z.object({
  rejoin: z.array(z.string()).optional(),
  failover: z.array(z.string()).optional(),
});

/** A VM that may be running on `host`, which did not report the result of its start. */
const vmInDoubtSchema = z.object({ uuid: z.string(), host: z.string() });

export const hostSurveySchema = z.object({
  host: z.string(),
  at: z.number(),
  /** ID of the current boot. */
  bootId: z.string().optional(),
  memoryTotal: bytes,
  memoryFree: bytes,
  cores: z.number().int().positive(),
  /** Use of all cores together, 0 to 100. */
  cpuPercent: z.number().nonnegative(),
  /** Why it takes no VMs now (maintenance, libvirt does not answer …). Absent if it does. */
  unavailable: z.string().optional(),
  /**
   * True if the host has not started its own VMs since it booted, so that its figures do not include them
   * yet.
   */
  rejoining: z.boolean().optional(),
  /**
   * Every VM that has a process here, including paused ones. Both the hypervisor and the process list are
   * checked, so that running VMs are known even if the hypervisor does not answer. Excludes a VM that is
   * being received by live migration, since it still runs on its source host.
   */
  running: z.array(surveyedVmSchema),
  /** UUIDs of all VMs defined here, running or not. Absent if the hypervisor does not answer. */
  defined: z.array(z.string()).optional(),
  /**
   * VMs defined here that were started directly from a restore point and still read from it. `repository`: its place.
   * Absent if the hypervisor does not answer.
   */
  onPoints: z.array(z.object({ name: z.string(), repository: z.string() })).optional(),
  /**
   * UUIDs of VMs that are off because their owner or an admin shut them down, as far as the hypervisor
   * remembers.
   */
  shutDown: z.array(z.string()).optional(),
  /** By UUID: the marks of the copies that are defined here. An original has none. */
  copyMarks: z.record(z.string(), z.string()).optional(),
  /** Only in answers through the engine, by UUID: the epoch of this host's entry in the record of copies. */
  copyEpochs: z.record(z.string(), z.number()).optional(),
  announced: announcedSchema.optional(),
  /** VMs that the rejoin or the failover of this host asked other hosts to start, without learning the result. */
  inDoubt: z.array(vmInDoubtSchema).optional(),
  /** Results of trials of other hosts' VMs on this host. */
  trials: z.array(surveyedTrialSchema).optional(),
  /** The replicas that it keeps. */
  replicas: z.array(heldReplicaSchema).optional(),
});

/**
 * What Pacemaker and Corosync know about the loss of a host. Times in Unix milliseconds, absent if not known.
 */
export const hostLossSchema = z.object({
  /**
   * `member`: it is not lost. `fenced`: it was fenced after this loss. `left`: it left cleanly, or nothing
   * proves that it was fenced; its VMs may still run. `unfenced`: it does not respond, and may still be
   * alive.
   */
  state: z.enum(['member', 'fenced', 'left', 'unfenced']),
  /** Set with `fenced`: Corosync reports a loss when its timeouts have run out, so that much earlier. */
  lastSeenAt: z.number().optional(),
  detectedAt: z.number().optional(),
  fencedAt: z.number().optional(),
  /** How it was fenced: "fence-sbd", "confirmed by hand". */
  how: z.string().optional(),
  /**
   * Set with `fenced` if an admin confirmed it, or if the fencing may have begun before this loss. The host
   * itself must then be asked.
   */
  doubtful: z.boolean().optional(),
  /** What its heartbeats on storage and cables showed, in sentences. Set by the failover, not by the engine. */
  seen: z.string().optional(),
});

/** What a member knows of another host. */
export const hostFateSchema = z.object({
  loss: hostLossSchema,
  /** From the run record of the other host, if its quorum disk is mounted on this member. */
  record: z
    .object({
      bootId: z.string(),
      at: z.number(),
      shutdown: z
        .object({
          begunAt: z.number(),
          stoppedAt: z.number().optional(),
          replicas: z.record(z.string(), z.string()).optional(),
        })
        .optional(),
    })
    .optional(),
  /** Its heartbeats on storage and cables, as this member hears them. */
  heard: z.array(heardSchema).optional(),
});

/** A VM that should run, according to the quorum disk of its home host. */
export const wantedVmSchema = z.object({
  uuid: z.string(),
  name: z.string(),
  /** Bytes that a host needs for it, including the hypervisor's overhead if known. */
  memory: z.number().int().nonnegative(),
  vcpus: z.number().int().positive(),
  /** Measured use, in percent of one core. Absent if not measured yet. */
  cpuPercent: z.number().nonnegative().optional(),
  /** Why it cannot be started on another host. Absent if it can. */
  unprotected: z.string().optional(),
  /** Set if its disks are local, so that another host starts it only from a replica. */
  replicated: z.literal(true).optional(),
  /** Hosts that lack something that it needs, and what. */
  unfit: z.array(z.object({ host: z.string(), reason: z.string() })).optional(),
});

export type WantedVm = z.infer<typeof wantedVmSchema>;
export type SurveyedVm = z.infer<typeof surveyedVmSchema>;
export type HostLoss = z.infer<typeof hostLossSchema>;
export type HostFate = z.infer<typeof hostFateSchema>;
export type Announced = z.infer<typeof announcedSchema>;
export type VmInDoubt = z.infer<typeof vmInDoubtSchema>;
export type HostSurvey = z.infer<typeof hostSurveySchema>;

/**
 * Returns the bytes that a VM needs. Its process takes more than the guest's memory once the guest has used
 * all of that.
 */
export const memoryNeeded = (memory: number, resident: number | undefined): number =>
  Math.max(memory, resident ?? 0);
