import { z } from 'zod';
import { changePreviewSchema, clusterChangeSchema, newHostSchema } from '../../deployment/change.ts';
import {
  deploymentPlanSchema,
  deploymentSpecSchema,
  fenceAgentSchema,
  hostFactsSchema,
  planStepSchema,
  sharedFolderSchema,
} from '../../deployment/deployment.ts';
import { errorInfoSchema } from '../../errors.ts';
import { findingSchema } from '../../finding.ts';
import { clusterId, nothing, operationStarted } from './shapes.ts';

const portOfHost = z.object({ hostId: z.string(), port: z.string().startsWith('/dev/') });

/** Calls about the deployment of clusters. */
export const deployCalls = {
  /**
   * Hardware and storage of the chosen hosts, from which the wizard suggests settings. The hosts must be
   * connected.
   */
  'deploy.facts': {
    input: z.object({ hostIds: z.array(z.string()).min(1) }),
    output: z.object({
      hosts: z.array(hostFactsSchema),
      /** The most suitable ones for VM disks first. */
      sharedFolders: z.array(sharedFolderSchema),
      errors: z.array(errorInfoSchema),
    }),
  },
  'deploy.fenceAgent': {
    input: z.object({ hostId: z.string(), agent: z.string() }),
    output: fenceAgentSchema,
  },
  /** Returns once the agent is installed on all these hosts, which can take several minutes. */
  'deploy.installFenceAgent': {
    input: z.object({ hostIds: z.array(z.string()).min(1), agent: z.string() }),
    output: nothing,
  },
  /** Sends a line of text through each of these serial ports for five seconds, and returns the pairs that hear each other. */
  'deploy.findCables': {
    input: z.object({ ports: z.array(portOfHost).min(2).max(256) }),
    output: z.object({ cables: z.array(z.array(portOfHost).length(2)) }),
  },
  /** Checks everything on all hosts. The findings of the operation are the result. */
  'deploy.preflight': { input: deploymentSpecSchema, output: operationStarted },
  'deploy.plan': { input: deploymentSpecSchema, output: deploymentPlanSchema },
  /**
   * Checks, deploys and verifies. Devices named in the specification may be erased if they hold no data. With
   * `planId`, only the reviewed plan is carried out: rejects with `conflict` if the hosts have changed since
   * the review.
   */
  'deploy.run': {
    input: z.object({ spec: deploymentSpecSchema, planId: z.string().optional() }),
    output: operationStarted,
  },
  /** What the admin should know before `deploy.alone`, such as where Node.js comes from. Installs nothing. */
  'deploy.reviewAlone': {
    input: z.object({ hostId: z.string() }),
    output: z.object({ findings: z.array(findingSchema) }),
  },
  /** Makes a host without a cluster a single host: it gets the host program, and nothing that could reset it. */
  'deploy.alone': { input: z.object({ hostId: z.string() }), output: operationStarted },
  /** Removes a cluster from all hosts but `node`, which continues alone. `confirm`: the cluster's name as typed by the admin. */
  'deploy.shrink': {
    input: clusterId.extend({ node: z.string(), confirm: z.string() }),
    output: operationStarted,
  },
  'deploy.verify': { input: clusterId, output: operationStarted },
  'deploy.fenceTest': {
    input: clusterId.extend({ target: z.string(), confirm: z.string() }),
    output: operationStarted,
  },
  /** Has the watchdog of `target` reset it. `confirm`: its name as typed by the admin. */
  'deploy.watchdogTest': {
    input: clusterId.extend({ target: z.string(), confirm: z.string() }),
    output: operationStarted,
  },
  /** `confirm`: the cluster's name as typed by the admin. */
  'deploy.removeCluster': { input: clusterId.extend({ confirm: z.string() }), output: operationStarted },
  /** The choices that a change starts from, without passwords. `unfinished`: the title of a change that has begun. */
  'deploy.choices': {
    input: clusterId,
    output: z.object({ spec: deploymentSpecSchema, unfinished: z.string().optional() }),
  },
  /** What `deploy.change` would do. Rejects if the change is impossible, or a host that it needs is away. */
  'deploy.previewChange': {
    input: clusterId.extend({ change: clusterChangeSchema }),
    output: changePreviewSchema,
  },
  /**
   * Changes the hosts, the witness or the fencing while all VMs keep running. An empty `change` finishes one
   * that was interrupted. `reviewed` is the ID of the preview, and `confirm` the name that it asks for.
   */
  'deploy.change': {
    input: clusterId.extend({
      change: clusterChangeSchema,
      reviewed: z.string(),
      confirm: z.string().optional(),
    }),
    output: operationStarted,
  },
  /** A change that only adds a host, without a preview. */
  'deploy.addHost': { input: clusterId.extend(newHostSchema.shape), output: operationStarted },
  /** A change that only removes a host, without a preview. */
  'deploy.removeHost': {
    input: clusterId.extend({ node: z.string(), confirm: z.string() }),
    output: operationStarted,
  },
  /**
   * What an update of the host program would change in keys, addresses and fencing. Usually there are no such
   * steps.
   */
  'deploy.reviewUpdate': {
    input: clusterId,
    output: z.object({ id: z.string(), steps: z.array(planStepSchema) }),
  },
  /** `reviewed`: ID of the review that the admin approved. Required if it had steps. */
  'deploy.updateHostProgram': {
    input: clusterId.extend({ reviewed: z.string().optional() }),
    output: operationStarted,
  },
} as const;
