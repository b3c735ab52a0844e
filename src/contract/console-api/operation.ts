import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { findingSchema } from '../finding.ts';
import { powerActions } from '../vm/vmPower.ts';

/**
 * A long-running task of the core. It continues while the renderer is reloaded: the snapshot contains all
 * running and recent operations.
 */
export const operationKinds = [
  'preflight',
  'plan',
  'deploy',
  'verify',
  'fence-test',
  'remove-cluster',
  'add-host',
  'remove-host',
  'update-host-program',
  'sync',
  'drill',
  'download',
  'vm-power',
  'vm-migration',
  'vm-snapshot',
  'host-power',
  'ha-pause',
  'ha-resume',
  'site-stop',
  'update-witness',
] as const;

export const operationStepSchema = z.object({
  id: z.string(),
  /** Node name or address. Null if the step concerns the whole cluster. */
  host: z.string().nullable(),
  title: z.string(),
  /** `unchanged`: nothing had to be done. */
  state: z.enum(['waiting', 'running', 'done', 'unchanged', 'failed', 'cancelled', 'undone']),
  /** Latest progress message. */
  detail: z.string().optional(),
  startedAt: z.number().optional(),
  endedAt: z.number().optional(),
  error: errorInfoSchema.optional(),
});

export const operationSchema = z.object({
  id: z.string(),
  kind: z.enum(operationKinds),
  title: z.string(),
  /** What happens to the VMs. Only for `vm-power`. */
  action: z.enum(powerActions).optional(),
  clusterName: z.string().optional(),
  state: z.enum(['running', 'cancelling', 'done', 'failed', 'cancelled']),
  startedAt: z.number(),
  endedAt: z.number().optional(),
  steps: z.array(operationStepSchema),
  findings: z.array(findingSchema),
  error: errorInfoSchema.optional(),
});

export type OperationKind = (typeof operationKinds)[number];
export type OperationStep = z.infer<typeof operationStepSchema>;
export type Operation = z.infer<typeof operationSchema>;
