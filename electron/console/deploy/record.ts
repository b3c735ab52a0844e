import { z } from 'zod';
import { clusterChangeSchema } from '../../../src/contract/deployment/change.ts';
import {
  type DeploymentSpec,
  deploymentSpecSchema,
  nodeNameSchema,
  quorumDiskChoiceSchema,
} from '../../../src/contract/deployment/deployment.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';

/**
 * The choices made at deployment, 0600 on every host. Adding and removing hosts starts from them. May contain
 * passwords of fence agents.
 */
export const recordPath = `${hostPaths.config}/deployment.json`;

/** A machine is found again by its machine ID, since inventory IDs are only valid in one console. */
const machineId = z.string();

/** A change of a running cluster that has begun. It holds all that another console needs to finish it. */
const intentSchema = z.object({
  /** Rises with each write. The hosts may differ after an interruption, and the highest counts. */
  number: z.number().int(),
  title: z.string(),
  /** What the admin asked for last. The same request continues the change, and any other builds on it. */
  request: clusterChangeSchema,
  before: deploymentSpecSchema,
  after: deploymentSpecSchema,
  /** True if the engine has to stop for the change. */
  pauses: z.boolean(),
  joining: z.array(z.object({ nodeName: nodeNameSchema, machineId })),
  leaving: z.array(
    z.object({
      nodeName: nodeNameSchema,
      /** Absent unless the host was reached. */
      machineId: machineId.optional(),
      /** The choice that names its quorum disk. */
      quorumDisks: quorumDiskChoiceSchema,
      /** Set if its quorum disk may hold the only definitions of VMs. */
      keepsDisk: z.literal(true).optional(),
      hasLeft: z.literal(true).optional(),
    }),
  ),
  /** The machine that signs the keys of the hosts. Absent if no host needs a new one. */
  witness: machineId.optional(),
  formerWitnesses: z.array(z.object({ address: z.string(), machineId: machineId.optional() })),
  /** Set once all hosts of `after` have its files, and know all that the others know. */
  isConfigured: z.literal(true).optional(),
});
export type Intent = z.infer<typeof intentSchema>;

/** Why nothing else may be done with the cluster. */
export const unfinished = ({ title }: Intent): { message: string; cause: string; remedy: string } => ({
  message: 'A change of this cluster has not ended.',
  cause: `“${title}” is in progress, or was interrupted.`,
  remedy: 'Choose “Finish the change” on the Overview, then try again.',
});

export const deploymentRecordSchema = z.object({
  format: z.literal(1),
  clusterId: z.string(),
  /** Corosync's node ids by node name. An id is never reused for another host. */
  nodeIds: z.record(z.string(), z.number().int().positive()),
  spec: deploymentSpecSchema,
  change: intentSchema.optional(),
});
export type DeploymentRecord = z.infer<typeof deploymentRecordSchema>;

export function formatRecord(record: DeploymentRecord): string {
  return `${JSON.stringify({ ...record, spec: withoutInventory(record.spec) }, null, 2)}\n`;
}

/** Inventory ids are only valid in the console that assigned them. */
export function withoutInventory(spec: DeploymentSpec): DeploymentSpec {
  return {
    ...spec,
    ...(spec.witness && { witness: { ...spec.witness, hostId: '' } }),
    hosts: spec.hosts.map((host) => ({ ...host, hostId: '' })),
  };
}

/**
 * Hosts that have an id keep it. New hosts get ids above all those ever used, so that a new host is never
 * mistaken for a removed one.
 */
export function assignNodeIds(
  names: readonly string[],
  known: Readonly<Record<string, number>>,
): Record<string, number> {
  let last = Math.max(0, ...Object.values(known));
  return Object.fromEntries(
    names.map((name) => {
      const id = known[name] ?? ++last;
      return [name, id];
    }),
  );
}
