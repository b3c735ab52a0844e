import { z } from 'zod';
import { readinessSchema } from '../cluster/plan.ts';
import { errorInfoSchema } from '../errors.ts';
import { findingSchema } from '../finding.ts';
import { knownSectionsSchema, sectionNames } from '../host-api/hostState.ts';
import { backupCalls } from './calls/backupCalls.ts';
import { clusterCalls } from './calls/clusterCalls.ts';
import { deployCalls } from './calls/deployCalls.ts';
import { hostCalls } from './calls/hostCalls.ts';
import { clusterId, hostId, nothing, operationStarted } from './calls/shapes.ts';
import { updateCalls } from './calls/updateCalls.ts';
import { vaultCalls, watchedVaultSchema } from './calls/vaultCalls.ts';
import { vmCalls } from './calls/vmCalls.ts';
import { foundEsxiSchema, vmwareCalls } from './calls/vmwareCalls.ts';
import { embeddedActionSchema, embeddedOptionsSchema, embeddedSiteSchema } from './embedded.ts';
import { connectionSchema, hostEntrySchema, promptSchema, settingsSchema } from './inventory.ts';
import { operationSchema, operationStepSchema } from './operation.ts';
import type { StreamReply, StreamRequest } from './stream.ts';

/**
 * The interface between the renderer and the console core: calls and pushed events, the same for both shells.
 */

/** One host as the core knows it. Each section is the last one received; `at` shows how old it is. */
export const hostViewSchema = z.object({
  entry: hostEntrySchema,
  connection: connectionSchema,
  /** When the core last received anything from vmcl on this host, by the core's clock. Null if never. */
  lastHeardAt: z.number().nullable(),
  sections: knownSectionsSchema,
});
export type HostView = z.infer<typeof hostViewSchema>;

export const appInfoSchema = z.object({
  version: z.string(),
  shell: z.enum(['electron', 'web']),
  /** Where secrets can be stored. `memory`: only until Minime is closed. */
  secretStorage: z.enum(['system-keyring', 'passphrase-file', 'memory']),
  /** Problems found at start-up, such as a damaged settings file that was set aside. */
  notices: z.array(findingSchema),
});

/** For each host of the cluster, the plan if it failed now. */
export const clusterReadinessSchema = z.object({
  clusterId: z.string(),
  /** When this was calculated, by the core's clock. */
  at: z.number(),
  /** The Linux hosts, then the protected ESXi hosts that answer. */
  hosts: z.array(readinessSchema),
  /** UUIDs of the VMs that start on KVM if no ESXi host takes them. */
  toKvm: z.array(z.string()).optional(),
  /** Problems that affect the result: contradictions in the policy, hosts with missing or old figures … */
  problems: z.array(findingSchema),
});
export type ClusterReadiness = z.infer<typeof clusterReadinessSchema>;

export const snapshotSchema = z.object({
  /** Sequence number of the last event (see `ConsoleEvent`) that this snapshot includes. */
  sequence: z.number().int().nonnegative(),
  app: appInfoSchema,
  settings: settingsSchema,
  hosts: z.array(hostViewSchema),
  prompts: z.array(promptSchema),
  operations: z.array(operationSchema),
  readiness: z.array(clusterReadinessSchema),
  /** Null if there is no embedded cluster. */
  embedded: embeddedSiteSchema.nullable(),
  foundEsxi: z.array(foundEsxiSchema).optional(),
  watchedVaults: z.array(watchedVaultSchema).optional(),
});
export type Snapshot = z.infer<typeof snapshotSchema>;

/** Input and output of each call. A call that fails returns an `ErrorInfo` instead. */
export const consoleCalls = {
  /** The complete state. Later events keep it up to date. */
  snapshot: { input: nothing, output: snapshotSchema },
  'settings.set': { input: settingsSchema.partial(), output: settingsSchema },
  /**
   * Creates the embedded cluster, or restarts an existing one in state `failed`. Its hosts are added to the
   * inventory and connected. Returns as soon as this has begun. Rejects with `conflict` if there already is
   * one in another state.
   */
  'embedded.start': { input: embeddedOptionsSchema, output: nothing },
  /**
   * Stops the embedded cluster, removes its hosts from the inventory and deletes its folder. Returns once
   * nothing is left.
   */
  'embedded.remove': { input: nothing, output: nothing },
  /**
   * Carries out an action on the embedded cluster. Returns once it is done, which can be before its effects
   * show.
   */
  'embedded.act': { input: z.object({ action: embeddedActionSchema }), output: nothing },
  'operations.cancel': { input: z.object({ operationId: z.string() }), output: nothing },
  'operations.dismiss': { input: z.object({ operationId: z.string() }), output: nothing },
  /**
   * Saves versions, state and logs of all hosts, without secrets, in the admin's download folder. The first step of
   * the operation shows the file name.
   */
  'support.save': { input: nothing, output: operationStarted },
  ...hostCalls,
  ...deployCalls,
  ...clusterCalls,
  ...updateCalls,
  ...vmCalls,
  ...backupCalls,
  ...vaultCalls,
  ...vmwareCalls,
} as const;

/** Events only report state. They never trigger actions. */
export const consoleEvents = {
  'settings.changed': settingsSchema,
  'host.added': hostViewSchema,
  'host.removed': hostId,
  /** The inventory entry of a host has changed. */
  'host.entry': hostEntrySchema,
  'host.connection': hostId.extend({ connection: connectionSchema, lastHeardAt: z.number().nullable() }),
  'host.section': hostId.extend({ section: z.enum(sectionNames), at: z.number(), data: z.unknown() }),
  'prompt.opened': promptSchema,
  'prompt.closed': z.object({ promptId: z.string() }),
  'operation.changed': operationSchema,
  'operation.step': z.object({ operationId: z.string(), step: operationStepSchema }),
  'operation.removed': z.object({ operationId: z.string() }),
  /** Recalculated when load, VMs, policy or membership change, at most once a second per cluster. */
  'cluster.readiness': clusterReadinessSchema,
  'cluster.readinessRemoved': clusterId,
  'vault.watched': z.object({ vaults: z.array(watchedVaultSchema) }),
  /** The complete state, after every change. Null if the embedded cluster was removed. */
  'embedded.changed': z.object({ site: embeddedSiteSchema.nullable() }),
  /** All ESXi hosts that wait for their cluster, after every change. */
  'vmware.found': z.object({ hosts: z.array(foundEsxiSchema) }),
} as const;

export type ConsoleCallName = keyof typeof consoleCalls;
export type CallInput<K extends ConsoleCallName> = z.input<(typeof consoleCalls)[K]['input']>;
export type CallOutput<K extends ConsoleCallName> = z.infer<(typeof consoleCalls)[K]['output']>;
export type ConsoleEventName = keyof typeof consoleEvents;
export type ConsoleEventData<K extends ConsoleEventName> = z.infer<(typeof consoleEvents)[K]>;
/**
 * `sequence` counts events from 1 since the core started. A call's result and an event can arrive in either
 * order, so after taking a snapshot, ignore the events that it already includes.
 */
export type ConsoleEvent = {
  [K in ConsoleEventName]: { sequence: number; name: K; data: ConsoleEventData<K> };
}[ConsoleEventName];

/** The result of a call as both shells transmit it. */
export type CallResult<T> = { ok: true; value: T } | { ok: false; error: z.infer<typeof errorInfoSchema> };

/** The interface that the preload script or the web client provides to the renderer as `window.minime`. */
export interface ConsoleBridge {
  call<K extends ConsoleCallName>(name: K, input: CallInput<K>): Promise<CallResult<CallOutput<K>>>;
  /** Returns a function that unsubscribes. */
  onEvent(listener: (event: ConsoleEvent) => void): () => void;
  /**
   * Reports whether renderer and core are connected, since the socket of a web shell can break. `end`: why
   * they will not reconnect.
   */
  onLink(listener: (connected: boolean, end?: z.infer<typeof errorInfoSchema>) => void): () => void;
  /**
   * Sends a message for any stream of this page (`stream.ts`). If the connection breaks, all streams end, and
   * only `onLink` reports it.
   */
  sendToStream(request: StreamRequest): void;
  onStream(listener: (reply: StreamReply) => void): () => void;
}
