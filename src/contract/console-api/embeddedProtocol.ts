import { z } from 'zod';
import {
  embeddedActionSchema,
  embeddedHostSchema,
  embeddedOptionsSchema,
  embeddedSiteSchema,
} from './embedded.ts';

/**
 * Protocol between the console core and its child process that runs the embedded hosts: JSON-RPC over a
 * message port. It only controls the simulation. The console manages the hosts themselves over SSH, like real
 * ones.
 */

const nothing = z.object({});

/**
 * The state of the embedded cluster as the child process reports it. The console adds the remaining fields.
 */
export const embeddedReportSchema = embeddedSiteSchema
  .pick({ speed: true, bare: true, clusters: true, vms: true, esxiHosts: true, faults: true })
  .extend({
    /**
     * True once setup is complete. Until then, a host that dies would take VMs with it that no quorum disk
     * has yet.
     */
    ready: z.boolean(),
    hosts: z.array(embeddedHostSchema.omit({ hostId: true })),
  });
export type EmbeddedReport = z.infer<typeof embeddedReportSchema>;

/** How to connect to a host while it is on. `hostKey`: type and key, as in `known_hosts`. */
export const embeddedServerSchema = z.object({
  name: z.string(),
  port: z.number().int(),
  hostKey: z.string(),
});
export type EmbeddedServer = z.infer<typeof embeddedServerSchema>;

export const embeddedProgramCalls = {
  /**
   * Starts the cluster that is in the folder, or creates one with these options if the folder is empty.
   * Returns before any host is up.
   */
  start: {
    params: z.object({
      folder: z.string(),
      version: z.string(),
      /** The only key that may log in: type and key. */
      authorizedKey: z.string(),
      options: embeddedOptionsSchema,
    }),
    result: embeddedReportSchema,
  },
  act: { params: z.object({ action: embeddedActionSchema }), result: nothing },
  /** Saves everything and exits. */
  stop: { params: nothing, result: nothing },
} as const;

export const embeddedProgramEvents = {
  report: embeddedReportSchema,
  /** A host accepts connections from now on, at this port. */
  server: embeddedServerSchema,
  log: z.object({ level: z.enum(['info', 'warn', 'error']), message: z.string(), fields: z.unknown() }),
} as const;

export type EmbeddedProgramCall = keyof typeof embeddedProgramCalls;
export type EmbeddedProgramParams<K extends EmbeddedProgramCall> = z.infer<
  (typeof embeddedProgramCalls)[K]['params']
>;
export type EmbeddedProgramResult<K extends EmbeddedProgramCall> = z.infer<
  (typeof embeddedProgramCalls)[K]['result']
>;
