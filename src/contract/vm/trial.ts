import { z } from 'zod';

/**
 * In a trial, a host briefly starts a VM of another host, without its disks and without a network, to find
 * out whether it could start the VM in a failover.
 */

/** Something that prevents the VM from starting on this host. */
export const trialObstacleSchema = z.object({
  /** Completes "not on n3:", so without a full stop: "no bridge vmbr7". */
  title: z.string(),
  /** Error message of the hypervisor. */
  cause: z.string().optional(),
  /** What the admin can do about it. */
  remedy: z.string().optional(),
  /**
   * Set if the path of a disk leads to another file there. The VM would run with the wrong data, so it is not
   * started there while the same storage is mounted. `name`: how the definition refers to the disk. `mount`: as in
   * `mountedAs`.
   */
  otherFile: z.object({ name: z.string(), path: z.string(), mount: z.string() }).optional(),
});

/** Something of its host that the VM has for itself: passed-through devices of one type, or huge pages. */
export const trialDeviceSchema = z.object({
  /** What it is, e.g. "GPU 10de:1eb8". */
  type: z.string(),
  /** How many the VM needs. */
  needed: z.number().int().positive(),
  /** How many this host had free. */
  free: z.number().int().nonnegative(),
});

/** Completes "not on n3:", if a host has fewer free than the VM needs. */
export const lackText = ({ type, needed }: Pick<TrialDevice, 'type' | 'needed'>): string =>
  needed === 1 ? `no free ${type}` : `fewer than ${needed} free ${type}`;

export const trialSchema = z.object({
  /** UUID of the VM. */
  uuid: z.string(),
  /** Name of the VM. */
  name: z.string(),
  /** The VM's home host. */
  home: z.string(),
  /** Unix milliseconds, by the clock of the host that did the trial. */
  at: z.number().int().nonnegative(),
  /** SHA-256 (hex) of the tested definition. */
  definition: z.string(),
  /** What prevents it from starting on this host. Empty if it started. */
  obstacles: z.array(trialObstacleSchema),
  /** Parts of the VM that a trial cannot test: "shared memory". */
  leftOut: z.array(z.string()),
  /** Passed-through devices and huge pages. Absent if the VM needs none. */
  devices: z.array(trialDeviceSchema).optional(),
  /** Set if its disks were left to its replica. */
  replicated: z.literal(true).optional(),
});

/** The trials that a host has done. `host`: its node name. */
export const trialsSectionSchema = z.object({
  /** Name of this host in the cluster. */
  host: z.string(),
  /** The last trial of each VM. */
  trials: z.array(trialSchema),
});

export type TrialObstacle = z.infer<typeof trialObstacleSchema>;
export type TrialDevice = z.infer<typeof trialDeviceSchema>;
export type Trial = z.infer<typeof trialSchema>;
export type TrialsSection = z.infer<typeof trialsSectionSchema>;

/** A trial reduced to what a planner needs. */
export const surveyedTrialSchema = z.object({
  uuid: z.string(),
  /** Why the VM cannot start there, as text to follow a colon. Absent if it can. */
  failure: z.string().optional(),
  devices: z.array(trialDeviceSchema).optional(),
  replicated: trialSchema.shape.replicated,
});
export type SurveyedTrial = z.infer<typeof surveyedTrialSchema>;

/** Oldest first, so that the last one of several that count the same devices is right. */
export const surveyedTrials = (trials: readonly Trial[]): SurveyedTrial[] =>
  [...trials]
    .sort((a, b) => a.at - b.at)
    .map(({ uuid, obstacles, devices, replicated }) => ({
      uuid,
      ...(replicated && { replicated }),
      ...(obstacles.length === 0 ? {} : { failure: obstacles.map(({ title }) => title).join('; ') }),
      ...(devices === undefined ? {} : { devices }),
    }));
