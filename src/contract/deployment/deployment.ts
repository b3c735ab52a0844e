import { z } from 'zod';
import { serialCableSchema } from '../cluster/heartbeats.ts';
import { findingSchema } from '../finding.ts';

/** A node name that Corosync and Pacemaker accept: a single host name label. */
export const nodeNameSchema = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i, 'Use letters, digits and hyphens, at most 63.');

const absolutePath = z
  .string()
  .regex(/^\/[^\0\n]*$/, 'Enter an absolute path.')
  .refine((path) => !path.split('/').includes('..'), 'A path cannot contain "..".');

const devicePath = absolutePath.refine((path) => path.startsWith('/dev/'), 'Enter a device under /dev.');

const agentName = z.string().regex(/^fence_[A-Za-z0-9_]+$/, 'A fence agent is named fence_…');

/** `none` is for test machines without a watchdog: a host that hangs does not reset itself. */
const watchdogChoice = z.union([z.object({ device: devicePath }), z.literal('none')]);

/**
 * Seconds after which the watchdog resets a host that stops feeding it. Absent to use a value that suits the
 * storage.
 */
const watchdogS = z.number().int().min(3).max(60).optional();

export const fencingChoiceSchema = z.discriminatedUnion('method', [
  z.object({
    method: z.literal('sbd-disk'),
    /** One to three poison-pill disks, with the same path on every host. */
    devices: z.array(devicePath).min(1).max(3),
    watchdog: watchdogChoice,
    watchdogS,
  }),
  z.object({ method: z.literal('sbd-watchdog'), watchdog: watchdogChoice, watchdogS }),
  /** No device: a failover waits until an admin confirms that the host is off. */
  z.object({
    method: z.literal('manual'),
    /** The watchdog that fenced until only two votes were left. It fences again once there are three. */
    insteadOf: z.object({ watchdog: watchdogChoice, watchdogS }).optional(),
  }),
  z.object({
    method: z.literal('agent'),
    agent: agentName,
    /**
     * Parameters of the fence agent, named as in its metadata: `shared` by all hosts, and others per node
     * name.
     */
    shared: z.record(z.string(), z.string()),
    perHost: z.record(z.string(), z.record(z.string(), z.string())),
  }),
]);

export const transportSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('knet') }),
  z.object({
    kind: z.literal('udp-multicast'),
    address: z.string(),
    port: z.number().int().min(1).max(65535),
  }),
  z.object({ kind: z.literal('udp-broadcast'), port: z.number().int().min(1).max(65535) }),
]);

export const quorumDiskChoiceSchema = z.discriminatedUnion('kind', [
  /** One device per node name. Every host must see all of them under the same paths. */
  z.object({ kind: z.literal('device'), devices: z.record(z.string(), devicePath) }),
  /** Image files `quorum-<node>.img` in a folder of shared storage. */
  z.object({ kind: z.literal('image'), folder: absolutePath, sizeMiB: z.number().int().min(32).max(4096) }),
  /** Kept by a majority of the hosts, on their own disks. */
  z.object({ kind: z.literal('copies') }),
]);

/** The admin's choices in the wizard. Scripts can deploy with the same document. */
export const deploymentSpecSchema = z.object({
  clusterName: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9_-]{0,31}$/, 'Use up to 32 letters, digits, - and _.'),
  hosts: z
    .array(
      z.object({
        /** ID in the inventory. */
        hostId: z.string(),
        nodeName: nodeNameSchema,
        /** This host's address on each heartbeat link, in link order. */
        linkAddresses: z
          .array(z.union([z.ipv4(), z.ipv6()]))
          .min(1)
          .max(8),
      }),
    )
    .min(2)
    .max(32),
  transport: transportSchema,
  /** Corosync's token timeout in ms, before the time that it adds for each host beyond two. */
  tokenMs: z.number().int().min(500).max(60_000),
  quorumDisks: quorumDiskChoiceSchema,
  fencing: fencingChoiceSchema,
  /** Folders that contain the disks of VMs, verified to be the same on all hosts. */
  sharedFolders: z.array(absolutePath),
  /** A third machine that gives two hosts a third vote. `hostId`: in the inventory. `address`: at which the hosts reach it. */
  witness: z
    .object({
      hostId: z.string(),
      address: z.string().regex(/^[\w.:][\w.:-]{0,252}$/, 'Enter a name or an IP address.'),
    })
    .optional(),
  /** Null-modem cables between pairs of hosts, for one more heartbeat. */
  serialCables: z.array(serialCableSchema).max(64).optional(),
});

export type DeploymentSpec = z.infer<typeof deploymentSpecSchema>;
export type FencingChoice = z.infer<typeof fencingChoiceSchema>;

export type SbdChoice = Extract<FencingChoice, { watchdog: unknown }>;
export const usesSbd = (fencing: FencingChoice): fencing is SbdChoice => 'watchdog' in fencing;

const serialPortSchema = z.object({
  path: z.string(),
  /** Why it cannot carry a heartbeat: "a login console". Absent if it can. */
  usedBy: z.string().optional(),
  /** Set if it carries Minime's heartbeat already. */
  hasHeartbeat: z.literal(true).optional(),
});
export type SerialPort = z.infer<typeof serialPortSchema>;

/** What the wizard needs to know of a host to suggest good defaults. */
export const hostFactsSchema = z.object({
  hostId: z.string(),
  hostname: z.string(),
  distribution: z.object({
    id: z.string(),
    version: z.string(),
    prettyName: z.string(),
    family: z.enum(['debian', 'rhel', 'suse', 'unknown']),
    /** False if deployment has never been tested on this release of this distribution. */
    tested: z.boolean(),
  }),
  addresses: z.array(z.object({ interface: z.string(), address: z.string(), prefix: z.number().int() })),
  blockDevices: z.array(
    z.object({
      path: z.string(),
      size: z.number(),
      /** Stable names, such as those under /dev/disk/by-id. */
      aliases: z.array(z.string()),
      /** What it contains or who uses it. Absent if it is empty and free. */
      content: z.string().optional(),
    }),
  ),
  watchdogs: z.array(z.string()),
  /**
   * Kernel module that provides a watchdog, if deployment has to load it or already did. `softdog` is the
   * kernel's software watchdog.
   */
  watchdogDriver: z.string().optional(),
  existingCluster: z.object({ name: z.string().optional(), managedByMinime: z.boolean() }).optional(),
  fenceAgents: z.array(z.string()),
  serialPorts: z.array(serialPortSchema).optional(),
});
export type HostFacts = z.infer<typeof hostFactsSchema>;

/** A folder that all chosen hosts appear to share. This is judged without writing to it. */
export const sharedFolderSchema = z.object({
  path: z.string(),
  /** The network source that is mounted there. */
  source: z.string().optional(),
  /** Number of VMs with a disk there, by the inventory ID of their host. */
  vms: z.record(z.string(), z.number().int()),
  /** Names of the libvirt storage pools there. */
  pools: z.array(z.string()),
});
export type SharedFolder = z.infer<typeof sharedFolderSchema>;

/** The parameters of a fence agent, read from its metadata. */
export const fenceAgentSchema = z.object({
  name: z.string(),
  description: z.string(),
  parameters: z.array(
    z.object({
      name: z.string(),
      description: z.string(),
      required: z.boolean(),
      secret: z.boolean(),
      type: z.enum(['string', 'integer', 'boolean', 'select', 'second']),
      default: z.string().optional(),
      options: z.array(z.string()).optional(),
    }),
  ),
});
export type FenceAgent = z.infer<typeof fenceAgentSchema>;

/** One action of the deployment on one host, in full: the review shows exactly what will be carried out. */
export const planStepSchema = z.object({
  id: z.string(),
  /** Node name. */
  host: z.string(),
  phase: z.enum(['packages', 'files', 'storage', 'engine', 'configuration', 'program']),
  title: z.string(),
  /** True if it overwrites or formats something that cannot be restored. */
  destructive: z.boolean(),
  action: z.discriminatedUnion('kind', [
    z.object({
      kind: z.literal('file'),
      path: z.string(),
      mode: z.string(),
      /** Null if the content is a secret or a program. `summary` then describes it. */
      content: z.string().nullable(),
      summary: z.string().optional(),
      change: z.enum(['new', 'changed', 'same']),
    }),
    z.object({
      kind: z.literal('command'),
      argv: z.array(z.string()),
      /** True if the host is already in the desired state. */
      done: z.boolean(),
    }),
  ]),
});

export const deploymentPlanSchema = z.object({
  /** Hash of the specification and the steps, to ensure that only the reviewed plan is carried out. */
  id: z.string(),
  spec: deploymentSpecSchema,
  steps: z.array(planStepSchema),
  warnings: z.array(findingSchema),
});
export type PlanStep = z.infer<typeof planStepSchema>;
export type DeploymentPlan = z.infer<typeof deploymentPlanSchema>;
