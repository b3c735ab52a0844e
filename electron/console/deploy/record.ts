import { z } from 'zod';
import { type DeploymentSpec, deploymentSpecSchema } from '../../../src/contract/deployment/deployment.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';

/**
 * The choices made at deployment, 0600 on every host. Adding and removing hosts starts from them. May contain
 * passwords of fence agents.
 */
export const recordPath = `${hostPaths.config}/deployment.json`;

export const deploymentRecordSchema = z.object({
  format: z.literal(1),
  clusterId: z.string(),
  /** Corosync's node ids by node name. An id is never reused for another host. */
  nodeIds: z.record(z.string(), z.number().int().positive()),
  spec: deploymentSpecSchema,
});
export type DeploymentRecord = z.infer<typeof deploymentRecordSchema>;

export function formatRecord(record: DeploymentRecord): string {
  return `${JSON.stringify({ ...record, spec: withoutInventory(record.spec) }, null, 2)}\n`;
}

/** Inventory ids are only valid in the console that assigned them. */
function withoutInventory(spec: DeploymentSpec): DeploymentSpec {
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
