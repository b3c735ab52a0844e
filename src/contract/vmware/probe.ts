import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';

/** What a host proves on a tiny VM of its own, in this order. */
export const probeSteps = {
  write: 'Write a disk and read it back',
  start: 'Register and start a VM',
  snapshot: 'Take and remove snapshots while it runs',
  nfc: 'Read a frozen disk over NFC',
  clone: 'Read a frozen disk from a clone',
  hashes: 'Hash a frozen disk on the host, and read it',
  tracking: 'Tell which blocks have changed',
  mark: 'Tell a power-off from a crash',
  lock: 'Keep a second host from starting it',
  takeover: 'Start it on the second host once it is off',
  remove: 'Remove the VM and its files',
} as const;
export type ProbeStep = keyof typeof probeSteps;

/** Workstation has neither NFC nor change tracking. */
export const stepsOf = (isWorkstation: boolean): ProbeStep[] =>
  (Object.keys(probeSteps) as ProbeStep[]).filter((step) =>
    isWorkstation ? !['nfc', 'clone', 'tracking'].includes(step) : step !== 'hashes',
  );

/** Holds no secret and nothing about the admin's VMs, so it can be passed on. */
export const probeReportSchema = z.object({
  /** When it ended, in Unix milliseconds. */
  at: z.number(),
  /** Such as `VMware ESXi 8.0.3`. */
  product: z.string(),
  /** The host is probed again when this changes. */
  build: z.string(),
  /** True under the free licence. */
  freeLicence: z.boolean(),
  /** The type of the datastore that was used. */
  datastore: z.string(),
  /** `skipped`: an earlier step failed, or no second host shares a datastore. */
  steps: z.array(
    z.object({
      /** Which step. */
      step: z.string(),
      /** What came of it. */
      result: z.enum(['passed', 'failed', 'skipped']),
      /** How long it took. */
      milliseconds: z.number(),
      /** Why it has failed. */
      error: errorInfoSchema.optional(),
    }),
  ),
});
export type ProbeReport = z.infer<typeof probeReportSchema>;

export const hasPassed = (report: ProbeReport | undefined, wanted: ProbeStep): boolean =>
  report?.steps.some(({ step, result }) => step === wanted && result === 'passed') === true;

/** Each use needs one step out of each of these lists. */
const needs = {
  backup: [['snapshot'], ['nfc', 'clone', 'hashes']],
  restore: [['write'], ['start']],
  failover: [['lock'], ['takeover']],
} as const satisfies Record<string, ProbeStep[][]>;
export type VmwareUse = keyof typeof needs;

export const offers = (report: ProbeReport | undefined, use: VmwareUse): boolean =>
  needs[use].every((steps) => steps.some((step) => hasPassed(report, step)));
