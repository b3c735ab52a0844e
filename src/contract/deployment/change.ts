import { z } from 'zod';
import { findingSchema } from '../finding.ts';
import { deploymentSpecSchema, fencingChoiceSchema, nodeNameSchema } from './deployment.ts';

/** A host that joins a running cluster. */
export const newHostSchema = z.object({
  host: deploymentSpecSchema.shape.hosts.element,
  /** Required if quorum disks are devices, unless the host takes the name of one that it replaces. */
  quorumDiskDevice: z.string().optional(),
  /** Fence agent parameters of this host. Required if an agent does the fencing, with the same exception. */
  fenceParameters: z.record(z.string(), z.string()).optional(),
});
export type NewHost = z.infer<typeof newHostSchema>;

/** What is to change in a running cluster. With `remove` and `add`, a host is replaced. */
export const clusterChangeSchema = z.object({
  /** Node names of the hosts that leave. They may be dead. */
  remove: z.array(nodeNameSchema).max(32).optional(),
  add: newHostSchema.optional(),
  /** Null removes the witness. If absent, two hosts keep theirs. An empty `hostId` keeps the machine. */
  witness: deploymentSpecSchema.shape.witness.unwrap().nullable().optional(),
  /** If absent, the fencing stays. But two hosts without a witness cannot be fenced by their watchdogs. */
  fencing: fencingChoiceSchema.optional(),
});
export type ClusterChange = z.infer<typeof clusterChangeSchema>;

export const changePreviewSchema = z.object({
  /** Ensures that only the previewed change is carried out. */
  id: z.string(),
  title: z.string(),
  /** What will be done, in order. */
  steps: z.array(z.string()),
  /** What happens afterwards if a host fails. */
  protection: z.string(),
  /** The hosts that leave while they work. Their VMs keep running there, without protection. */
  leftAlone: z.array(z.string()).optional(),
  /** An error prevents the change. */
  findings: z.array(findingSchema),
  /** The name that the admin must type, if a host is removed or a device erased. */
  confirm: z.string().optional(),
});
export type ChangePreview = z.infer<typeof changePreviewSchema>;
