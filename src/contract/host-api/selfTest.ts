import { z } from 'zod';

/** The steps of a host's self-test in their order, with their titles. */
export const selfTestSteps = {
  start: 'Start a tiny VM',
  backup: 'Back it up',
  increment: 'Back up its changes',
  restore: 'Restore and compare',
  'test-boot': 'Test boot',
  'run-from-backup': 'Run from the backup',
  migration: 'Live migration',
  'replica-move': 'Move with a local disk',
  heartbeats: 'Heartbeats',
} as const;
export type SelfTestStep = keyof typeof selfTestSteps;

/** A newer host may have more steps. */
export const stepTitle = (step: string): string =>
  Object.hasOwn(selfTestSteps, step) ? selfTestSteps[step as SelfTestStep] : step;

const stepResultSchema = z.object({
  /** `start`, `backup`, `increment`, `restore`, `test-boot`, `run-from-backup`; in a cluster also `migration`, `replica-move` and `heartbeats`. */
  step: z.string(),
  /** `skipped` proves nothing, and `cause` says why. */
  outcome: z.enum(['passed', 'failed', 'skipped']),
  /** How long it took. */
  milliseconds: z.number(),
  /** Why it did not pass. */
  cause: z.string().optional(),
  /** What to do about it. */
  remedy: z.string().optional(),
});

/** Output of `vmcl self-test --json`. Admins send it to others, so it has no names, addresses or secrets. */
export const selfTestReportSchema = z.object({
  /** When the test ended. */
  at: z.number(),
  /** Versions, and the state of KVM, SELinux, AppArmor and FIPS mode. */
  system: z.record(z.string(), z.string()),
  /** In their order. */
  steps: z.array(stepResultSchema),
  /** What SELinux or AppArmor denied meanwhile. */
  denials: z.array(z.string()),
});

export const selfTestStateSchema = z.object({
  /** The step that runs now. */
  step: z.string().optional(),
  /** Why the last attempt ended without a report. */
  interrupted: z.string().optional(),
  /** The last report, as `vmcl self-test --json` prints it. */
  report: selfTestReportSchema.optional(),
});

/** What the definition of a test VM may ask of a host. */
export const vmAbilitiesSchema = z.object({
  machines: z.array(z.string().max(100)).max(1000),
  hasKvm: z.boolean(),
});

export type StepResult = z.infer<typeof stepResultSchema>;
export type SelfTestReport = z.infer<typeof selfTestReportSchema>;
export type SelfTestState = z.infer<typeof selfTestStateSchema>;
export type VmAbilities = z.infer<typeof vmAbilitiesSchema>;

export function verdictOf({ steps }: SelfTestReport): 'passed' | 'failed' | 'incomplete' {
  if (steps.some(({ outcome }) => outcome === 'failed')) return 'failed';
  return steps.every(({ outcome }) => outcome === 'passed') ? 'passed' : 'incomplete';
}

export function reportText(report: SelfTestReport): string {
  const linesOf = ({ step, outcome, milliseconds, cause, remedy }: StepResult): string[] => [
    `${outcome.padEnd(9)}${stepTitle(step)} (${(milliseconds / 1000).toFixed(1)} s)`,
    ...[cause, remedy].flatMap((text) => (text === undefined ? [] : `${' '.repeat(9)}${text}`)),
  ];
  return [
    ...Object.entries(report.system).map(([what, value]) => `${what}: ${value}`),
    '',
    ...report.steps.flatMap(linesOf),
    '',
    ...(report.denials.length === 0 ? ['No denial was logged.'] : report.denials),
    `Self-test ${verdictOf(report)}.`,
  ].join('\n');
}
