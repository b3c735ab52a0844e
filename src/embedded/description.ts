import { createHash } from 'node:crypto';
import { z } from 'zod';
import { GiB } from '../util/units.ts';

const name = z.string().regex(/^[a-z0-9-]+$/);

/**
 * Hosts and VMs of an embedded cluster. Memory in GiB, CPU in percent: of one core for VMs, of all cores for
 * hosts.
 */
export const clusterDescriptionSchema = z.object({
  name: z.string().default('embedded'),
  /** Determines how the load changes. */
  seed: z.number().int().default(1),
  /** True if its hosts come without high availability, so that it can be deployed. */
  bare: z.boolean().default(false),
  /** Its one host shows itself as a single host. */
  alone: z.boolean().optional(),
  /** Its first host is a real single host, without the engine. The others have no Minime. */
  single: z.boolean().optional(),
  /** A majority of its hosts keeps the quorum disks, and they are fenced by their watchdogs. */
  sharesNothing: z.boolean().optional(),
  /** Counts while there are two hosts. */
  witness: z.boolean().optional(),
  /** Hosts that have no Minime until they are added. */
  spare: z.array(name).optional(),
  /** In Pacemaker's order of preference. */
  hosts: z.array(
    z.object({
      name,
      memory: z.number().positive().default(16),
      cores: z.number().int().positive().default(8),
      cpu: z.number().nonnegative().default(5),
    }),
  ),
  vms: z.array(
    z.object({
      name,
      host: name,
      memory: z.number().positive().default(1),
      vcpus: z.number().int().positive().default(1),
      cpu: z.number().nonnegative().default(10),
      /** Seconds until the guest agent answers. Null if there is none. */
      agent: z.number().nonnegative().nullable().default(null),
      /** Its disk is on its host, not on the shared storage. */
      local: z.boolean().optional(),
      autostart: z.boolean().default(false),
      running: z.boolean().default(true),
    }),
  ),
});
export type ClusterDescription = z.infer<typeof clusterDescriptionSchema>;

export const bytesOf = (gibibytes: number): number => Math.round(gibibytes * GiB);

/** The same name always gives the same UUID. */
export function uuidOf(vm: string): string {
  const hex = createHash('sha256').update(vm).digest('hex');
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20, 32)}`;
}
