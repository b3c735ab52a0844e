import { z } from 'zod';
import { heardSchema } from '../cluster/heartbeats.ts';
import { heldReplicaSchema } from '../vm/replicas.ts';
import { surveyedTrialSchema } from '../vm/trial.ts';
import { deadUplinkSchema } from '../vm/uplinks.ts';

/**
 * A survey is what a host reports when a failover, a move or a forecast is planned. It is always read anew
 * from the host itself. Sizes are in bytes, and times in Unix milliseconds by the host's clock.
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
   * True while the VM is starting, or if it started so recently that the host's figures do not include its
   * memory yet.
   */
  starting: z.boolean(),
  /** True if the VM is paused. */
  paused: z.boolean().optional(),
});

/**
 * The UUIDs of the VMs that a host's rejoin and its failover are about to start, on any host. Each list is
 * absent until the rejoin or the failover has looked for VMs to start.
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
  /** See `untouchedMemory`. Absent if a VM has not been measured, and up to 0.4.1. */
  memoryUntouched: bytes.optional(),
  cores: z.number().int().positive(),
  /** Use of all cores together, 0 to 100. */
  cpuPercent: z.number().nonnegative(),
  /**
   * Why the host takes no VMs now, e.g. maintenance, or a libvirt that does not answer. Absent if it takes
   * VMs.
   */
  unavailable: z.string().optional(),
  /**
   * True if the host has not started its own VMs since it booted, so that its figures do not include them
   * yet.
   */
  rejoining: z.boolean().optional(),
  /** True if high availability is paused on the host, which keeps its engine from starting. */
  isPaused: z.boolean().optional(),
  /**
   * Every VM that has a process here, including paused ones. Both the hypervisor and the process list are
   * checked, so that running VMs are known even if the hypervisor does not answer. Excludes a VM that is
   * being received by live migration, since it still runs on its source host.
   */
  running: z.array(surveyedVmSchema),
  /** UUIDs of all VMs defined here, running or not. Absent if the hypervisor does not answer. */
  defined: z.array(z.string()).optional(),
  /**
   * The VMs defined here that were started directly from a restore point and still read from it. `repository`
   * is the place of that restore point's repository. Absent if the hypervisor does not answer.
   */
  onPoints: z.array(z.object({ name: z.string(), repository: z.string() })).optional(),
  /**
   * UUIDs of VMs that are off because their owner or an admin shut them down, as far as the hypervisor
   * remembers.
   */
  shutDown: z.array(z.string()).optional(),
  /** The marks of the copies that are defined here, by the VM's UUID. A VM's original copy has no mark. */
  copyMarks: z.record(z.string(), z.string()).optional(),
  /**
   * The epoch of each VM's entry in this host's record of copies, by UUID. Only answers through the cluster
   * engine have this field.
   */
  copyEpochs: z.record(z.string(), z.number()).optional(),
  announced: announcedSchema.optional(),
  /**
   * The VMs that the rejoin or the failover of this host asked other hosts to start, without learning the
   * result.
   */
  inDoubt: z.array(vmInDoubtSchema).optional(),
  /** Results of trials of other hosts' VMs on this host. */
  trials: z.array(surveyedTrialSchema).optional(),
  /** Networks of VMs that have no uplink on this host. Absent if there are none. */
  deadUplinks: z.array(deadUplinkSchema).optional(),
  /** The replicas that this host stores as their receiver. */
  replicas: z.array(heldReplicaSchema).optional(),
});

/**
 * What Pacemaker and Corosync know about the loss of a host. Times in Unix milliseconds, absent if not known.
 */
export const hostLossSchema = z.object({
  /**
   * | state | meaning |
   * |---|---|
   * | `member` | the host is not lost |
   * | `fenced` | the host was fenced after this loss |
   * | `left` | the host left cleanly, or nothing proves that it was fenced; its VMs may still run |
   * | `unfenced` | the host does not respond, and may still be alive |
   *
   * The state alone does not permit a start elsewhere: the host program decides that with `runsNothing`.
   */
  state: z.enum(['member', 'fenced', 'left', 'unfenced']),
  /**
   * The host's last sign of life, set only in the state `fenced`. Corosync reports a loss when its timeouts
   * have run out, so this is `detectedAt` minus those timeouts.
   */
  lastSeenAt: z.number().optional(),
  detectedAt: z.number().optional(),
  fencedAt: z.number().optional(),
  /** How the host was fenced, e.g. "fence-sbd" or "confirmed by hand". */
  how: z.string().optional(),
  /**
   * Set in the state `fenced` if an admin confirmed the fencing, or if the fencing may have begun before this
   * loss. The host itself must then be asked.
   */
  doubtful: z.boolean().optional(),
  /**
   * What the host's heartbeats on storage and cables showed, in sentences. The failover sets this field, not
   * the engine.
   */
  seen: z.string().optional(),
  /** True if the host's heartbeat went on after its fencing was reported. The failover sets this field too. */
  outlivedFencing: z.boolean().optional(),
});

/** What a member knows of another host. */
export const hostFateSchema = z.object({
  loss: hostLossSchema,
  /** Parts of the other host's run record. Set only if its quorum disk is mounted on this member. */
  record: z
    .object({
      bootId: z.string(),
      at: z.number(),
      shutdown: z
        .object({
          begunAt: z.number(),
          stoppedAt: z.number().optional(),
          replicas: z.record(z.string(), z.string()).optional(),
          withSite: z.literal(true).optional(),
        })
        .optional(),
    })
    .optional(),
  /** The other host's heartbeats on storage and cables, as this member hears them. */
  heard: z.array(heardSchema).optional(),
});

/** A VM that should run, according to the quorum disk of its home host. */
export const wantedVmSchema = z.object({
  uuid: z.string(),
  name: z.string(),
  /** The bytes that a host needs for the VM, including the hypervisor's overhead if that is known. */
  memory: z.number().int().nonnegative(),
  vcpus: z.number().int().positive(),
  /** Measured use, in percent of one core. Absent if not measured yet. */
  cpuPercent: z.number().nonnegative().optional(),
  /** Why the VM cannot be started on another host. Absent if it can. */
  unprotected: z.string().optional(),
  /** Set if the VM's disks are local, so that another host starts it only from a replica. */
  replicated: z.literal(true).optional(),
  /** The hosts that lack something that the VM needs, each with what it lacks. */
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

/**
 * Returns the bytes that running guests were given and have not used yet. The kernel counts them as free. Leaves
 * out VMs that are starting, which plans count as a whole. Undefined if the use of a VM is not known.
 */
export function untouchedMemory(
  running: readonly Pick<SurveyedVm, 'uuid' | 'memory' | 'starting'>[],
  residentOf: (uuid: string) => number | undefined,
): number | undefined {
  let sum = 0;
  for (const { uuid, memory, starting } of running) {
    if (starting) continue;
    const resident = residentOf(uuid);
    if (resident === undefined) return undefined;
    sum += Math.max(0, memory - resident);
  }
  return sum;
}
