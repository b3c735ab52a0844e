import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import type { Datastore } from './vmwareState.ts';

/** What a host proves on a tiny VM of its own, in this order. */
export const probeSteps = {
  write: 'Write a disk and read it back',
  start: 'Register and start a VM',
  enable: 'Switch changed block tracking on',
  snapshot: 'Take and remove snapshots while it runs',
  nfc: 'Read a frozen disk over NFC',
  clone: 'Read a frozen disk from a clone',
  hashes: 'Hash a frozen disk on the host, and read it',
  tracking: 'Tell which blocks have changed',
  chain: 'Read a disk under two snapshots',
  space: 'Report that the free space has changed',
  mark: 'Tell a power-off from a crash',
  off: 'Read its disk while it is off',
  autostart: 'Set and clear its autostart, and save the settings',
  lock: 'Keep a second host from starting it',
  takeover: 'Start it on the second host once it is off',
  remove: 'Remove the VM and its files',
} as const;
export type ProbeStep = keyof typeof probeSteps;

/** Workstation has no NFC, change tracking or autostart, and its free space is measured directly. */
export const stepsOf = (isWorkstation: boolean): ProbeStep[] =>
  (Object.keys(probeSteps) as ProbeStep[]).filter((step) =>
    isWorkstation
      ? !['nfc', 'clone', 'enable', 'tracking', 'space', 'autostart'].includes(step)
      : step !== 'hashes',
  );

/** Locks differ between VMFS, NFS 3 and NFS 4.1, and between servers, so each datastore proves its own. */
const lockProofSchema = z.object({
  /** Its ID. */
  datastore: z.string(),
  /** Its name on this host. */
  name: z.string(),
  /** How it was mounted. */
  type: z.string(),
  /** Its VMs may fail over. Only a try that refutes the locks withdraws that. */
  proved: z.boolean(),
  /** The last try. Absent while it counts as proved only by a probe of release 0.3.0. */
  tried: z
    .object({
      /** Unix milliseconds. */
      at: z.number(),
      /** Of this host. */
      build: z.string(),
      /** The other host. */
      second: z.string(),
      /** What that said when it reloaded the locked VM. */
      reload: z.string().optional(),
      /** Why the try has failed. */
      error: errorInfoSchema.optional(),
      /** Set if the VM ran on both hosts. */
      refuted: z.literal(true).optional(),
      /** How many tries in a row have failed. */
      failures: z.number(),
    })
    .optional(),
});
export type LockProof = z.infer<typeof lockProofSchema>;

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
  /** For each shared datastore that has been tried. Absent in a report of release 0.3.0, whose steps count for all. */
  locks: z.array(lockProofSchema).optional(),
});
export type ProbeReport = z.infer<typeof probeReportSchema>;

export const hasPassed = (report: ProbeReport | undefined, wanted: ProbeStep): boolean =>
  report?.steps.some(({ step, result }) => step === wanted && result === 'passed') === true;

/** False also for a step that an earlier release did not try. */
export const hasFailed = (report: ProbeReport | undefined, wanted: ProbeStep): boolean =>
  report?.steps.some(({ step, result }) => step === wanted && result === 'failed') === true;

/** Each use needs one step out of each of these lists. */
const needs = {
  backup: [['snapshot'], ['nfc', 'clone', 'hashes']],
  restore: [['write'], ['start']],
  failover: [['lock'], ['takeover']],
} as const satisfies Record<string, ProbeStep[][]>;
export type VmwareUse = keyof typeof needs;

/** `failover`: on any datastore. See `provesLocks`. */
export const offers = (report: ProbeReport | undefined, use: VmwareUse): boolean =>
  use === 'failover' && report?.locks !== undefined
    ? report.locks.some(({ proved }) => proved)
    : needs[use].every((steps) => steps.some((step) => hasPassed(report, step)));

export const lockProofOf = (
  report: ProbeReport | undefined,
  { id, type }: Datastore,
): LockProof | undefined => report?.locks?.find((proof) => proof.datastore === id && proof.type === type);

/** Whether VMs on the datastore with this ID may fail over from or to the host, which may no longer list it. */
export const provesLocks = (report: ProbeReport | undefined, id: string): boolean =>
  report?.locks?.some(({ datastore, proved }) => datastore === id && proved) ?? offers(report, 'failover');

export function lockProofText({ name, proved, tried }: LockProof): { verdict: string; details: string } {
  const verdict = `Failover is ${proved ? '' : 'not '}offered on ${name}.`;
  if (tried === undefined) return { verdict, details: 'Its own locks have not been tried yet.' };
  const { second, reload, error } = tried;
  const parts = [
    `The last test of its locks, with ${second}, has ${error === undefined ? 'passed' : 'failed'}.`,
    error?.message,
    error?.cause,
    reload && `Reload of the locked VM: ${reload}`,
  ];
  return { verdict, details: parts.filter(Boolean).join(' ') };
}
