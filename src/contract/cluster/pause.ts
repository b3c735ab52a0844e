import { z } from 'zod';
import type { ErrorInfo } from '../errors.ts';

/** The longest time for which an admin can announce a pause. It may last longer, but is an error then. */
export const longestPauseMinutes = 7 * 24 * 60;
export const usualPauseMinutes = 60;
/** The least and the most seconds that the stop of a site may be given. */
export const siteStopLimitsS = { least: 30, most: 24 * 3600 } as const;
export const usualSiteStopS = 600;

/** In a list of what a cluster goes on without, this stands for its witness. No host can have this name. */
export const theWitness = '(witness)';

const hostNames = z.array(z.string().max(200)).max(200);

/** A pause of high availability, as one host takes part in it. Times are Unix milliseconds. */
export const pauseSchema = z.object({
  /**
   * `admin`: an admin has asked for it. `change`: the members or the fencing are being changed. `shutdown`:
   * hosts are shutting down. Only the first two outlast a boot.
   */
  reason: z.enum(['admin', 'change', 'shutdown']).catch('admin'),
  /**
   * `begun`: this host begins no failover. `disarmed`: its Pacemaker is stopped too. `paused`: so are
   * Corosync and SBD. `resuming`: they are being started again.
   */
  phase: z.enum(['begun', 'disarmed', 'paused', 'resuming']).catch('begun'),
  /** When it began. */
  since: z.number(),
  /** From then on the pause is an error, which stops the ping. */
  until: z.number(),
  /** The admin who asked for it. */
  by: z.string().max(200).optional(),
  /** The hosts that take no part, because they are off. */
  without: hostNames,
  /** The hosts that took part, and have ended the pause without this one. */
  endedOn: hostNames.optional(),
});
export type Pause = z.infer<typeof pauseSchema>;

/** What a host is asked to pause for. `minutes` count from the arrival, since clocks differ. */
export const pauseWishSchema = pauseSchema.pick({ reason: true, by: true, without: true }).extend({
  minutes: z.number().int().min(1).max(longestPauseMinutes),
  /** True if a host that is paused already keeps the end that was announced. */
  keepsEnd: z.boolean().optional(),
});
export type PauseWish = z.infer<typeof pauseWishSchema>;

/** The steps after the beginning of a pause. `src/host/actions/pause/steps.ts` describes them. */
export const pauseSteps = ['disarm', 'stop', 'release', 'rejoin', 'arm', 'end'] as const;
export type PauseStep = (typeof pauseSteps)[number];

/** How far a host has come that shuts down. */
export const leavingSchema = z.object({
  /** The numbers of the tiers in which VMs still run there, and could react to a shutdown. */
  tiers: z.array(z.number().int().nonnegative()).max(1000),
  /** The number of VMs that still run there. */
  running: z.number().int().nonnegative(),
  /** `vms`: it stops VMs. `replicas`: it sends their last writes. `done`: it needs no other host any more. */
  stage: z.enum(['vms', 'replicas', 'done']).catch('vms'),
  /** When VMs are forced off, in Unix milliseconds. Set only if the whole site stops. */
  forcedAt: z.number().optional(),
});
export type Leaving = z.infer<typeof leavingSchema>;

/** What a host tells another that pauses, resumes or stops the site. */
export const pauseReportSchema = z.object({
  pause: pauseSchema.optional(),
  /** What a pause has to wait for, such as "a failover". */
  busyWith: z.array(z.string().max(300)).max(20),
  /** The hosts that its Corosync sees, including itself. Empty if that is stopped. */
  members: hostNames,
  quorate: z.boolean(),
  /** Absent without a witness, and while Corosync is stopped. */
  hasWitnessVote: z.boolean().optional(),
  /** The poison-pill disks that it cannot read. */
  unreadableDisks: z.array(z.string().max(4096)).max(10),
  /** True if its Pacemaker has joined the cluster. */
  isArmed: z.boolean(),
  /** Set if it is shutting down. */
  leaving: leavingSchema.optional(),
});
export type PauseReport = z.infer<typeof pauseReportSchema>;

export const pauseRequestSchema = z.object({
  /** How long the pause is meant to last. */
  minutes: pauseWishSchema.shape.minutes,
  /** Hosts that the admin says are off. Those that are fenced need not be named. */
  without: hostNames.optional(),
  by: pauseSchema.shape.by,
});

export const resumeRequestSchema = z.object({
  /** Hosts that will not answer, and `(witness)` if the witness will not vote. */
  without: hostNames.optional(),
  by: pauseSchema.shape.by,
});

export const siteStopRequestSchema = z.object({
  /** After this many seconds the hosts power off, whatever still runs. */
  withinS: z.number().int().min(siteStopLimitsS.least).max(siteStopLimitsS.most),
  by: pauseSchema.shape.by,
});
export type SiteStopRequest = z.infer<typeof siteStopRequestSchema>;

/** The refusal of whatever needs the cluster engine during a pause. */
export const refusedInPause: ErrorInfo = {
  kind: 'conflict',
  message: 'This is not possible while high availability is paused.',
  cause: 'It needs the cluster engine, which the pause has stopped.',
  remedy: 'Resume it on the Overview, or with "vmcl ha resume". Then try again.',
};

export const notStartedInPause = (vm: string): ErrorInfo => ({
  ...refusedInPause,
  message: `${vm} was not started, because high availability is paused.`,
  cause: 'Without the cluster engine, a host cannot make sure that no other host runs it.',
});
