import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { findingSchema } from '../finding.ts';

/** How the admin's machine reaches a host. Contains no secrets. */
export const hostAddressSchema = z.object({
  /** Host name, IP address, or a Host alias of ~/.ssh/config. */
  address: z
    .string()
    .trim()
    .min(1, 'Enter a host name or an IP address.')
    .max(253)
    .regex(/^[A-Za-z0-9_.:%-]+$/, 'An address can contain only letters, digits and . : - _ %.')
    .refine((value) => !value.startsWith('-'), 'An address cannot begin with a hyphen.'),
  port: z.number().int().min(1).max(65535).optional(),
  user: z
    .string()
    .regex(/^[A-Za-z0-9_.@\\-]+$/, 'This user name holds a character that is not allowed.')
    .max(64)
    .optional(),
  /** Additional private key file, tried before those of ~/.ssh/config and the SSH agent. */
  identityFile: z.string().optional(),
  /**
   * Set if Minime only looks at this host. The account then needs no root access, except for one command
   * (`viewCommand`) that the host itself keeps from changing anything.
   */
  readOnly: z.literal(true).optional(),
});

/** What a host last reported about itself, so that it can be identified while it is unreachable. */
export const lastKnownSchema = z.object({
  nodeName: z.string(),
  /** Absent if it did not belong to a cluster that Minime deployed. */
  cluster: z.object({ id: z.string(), name: z.string(), alone: z.literal(true).optional() }).optional(),
});
export type LastKnown = z.infer<typeof lastKnownSchema>;

/**
 * Which machine a cluster member is. Stored at deployment, or when the admin confirms the host. A host that
 * later reports a different identity is not trusted.
 */
export const memberIdentitySchema = z.object({
  clusterId: z.string(),
  nodeName: z.string(),
  machineId: z.string(),
  /** `TYPE SHA256:…`. Absent if the host was not connected over SSH when this was stored. */
  hostKey: z.string().optional(),
});
export type MemberIdentity = z.infer<typeof memberIdentitySchema>;

export const hostEntrySchema = hostAddressSchema.extend({
  id: z.string(),
  addedAt: z.number(),
  /** Set for hosts of the embedded cluster; see `EmbeddedSite`. */
  embedded: z.literal(true).optional(),
  /** Absent if it has never reported anything. */
  lastKnown: lastKnownSchema.optional(),
  /** Absent if the host was neither deployed nor confirmed from this console. */
  pinned: memberIdentitySchema.optional(),
});

/**
 * States of a connection. `awaiting-admin`: waits for an answer to a prompt (host key, password …). `bare`:
 * logged in, but vmcl is not installed on the host. `version-mismatch`: vmcl uses another protocol version, or has no usable Node.
 * `online`: `vmcl serve` is running.
 */
export const connectionStates = [
  'disconnected',
  'connecting',
  'awaiting-admin',
  'bare',
  'version-mismatch',
  'online',
  'reconnecting',
  'failed',
] as const;

export const connectionSchema = z.object({
  state: z.enum(connectionStates),
  since: z.number(),
  /** Why it is not online. Set for `reconnecting`, `failed` and `version-mismatch`. */
  error: errorInfoSchema.optional(),
  /** For `reconnecting`: the number of attempts so far, and when the next one starts. */
  attempt: z.number().int().optional(),
  nextAttemptAt: z.number().optional(),
  vmclVersion: z.string().optional(),
  /**
   * How the host's program compares with this console's. `different`: it or one of its files has other content,
   * whatever the version. `newer`: it has a higher version or protocol. Absent if it is the same, or was not compared.
   */
  program: z.enum(['different', 'newer']).optional(),
  /**
   * How far the clock of the host is ahead of this machine's, in milliseconds; negative if it is behind. Absent
   * if they agree to within seconds.
   */
  clockAheadMs: z.number().optional(),
  /** Problems of a working connection, such as a section that cannot be parsed. */
  problems: z.array(findingSchema).optional(),
  /** The SSH host key that was verified at login: `TYPE SHA256:…`. */
  hostKey: z.string().optional(),
  /**
   * Whether the host proved to another member that it has the cluster key. Absent if no member could check
   * it.
   */
  proof: z.object({ by: z.string(), genuine: z.boolean() }).optional(),
  /** How Minime gets root rights on this host. */
  privilege: z.enum(['root', 'sudo', 'sudo-password', 'none']).optional(),
});

export type HostAddress = z.infer<typeof hostAddressSchema>;
export type HostEntry = z.infer<typeof hostEntrySchema>;
export type Connection = z.infer<typeof connectionSchema>;
export type ConnectionState = (typeof connectionStates)[number];

/** A question that only the admin can answer. Answers go to the core once and are never sent back. */
export const promptSchema = z.discriminatedUnion('kind', [
  z.object({
    id: z.string(),
    hostId: z.string(),
    host: z.string(),
    kind: z.literal('host-key'),
    keyType: z.string(),
    /** `SHA256:…`, as ssh-keygen -l prints it. */
    fingerprint: z.string(),
    /** Why this is asked although `known_hosts` has an entry for the host. */
    note: z.string().optional(),
  }),
  z.object({
    id: z.string(),
    hostId: z.string(),
    host: z.string(),
    kind: z.literal('secret'),
    purpose: z.enum(['password', 'passphrase', 'keyboard-interactive', 'sudo']),
    /** Questions of the SSH server or key, shown verbatim. If `echo` is false, the input is hidden. */
    questions: z.array(z.object({ text: z.string(), echo: z.boolean() })),
    /** Present if an earlier answer was wrong. */
    problem: z.string().optional(),
    user: z.string().optional(),
    keyFile: z.string().optional(),
    /** True if the answer can be kept in encrypted storage. */
    canRemember: z.boolean(),
  }),
]);

export const promptAnswerSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('host-key'), accept: z.boolean() }),
  z.object({ kind: z.literal('secret'), answers: z.array(z.string()), remember: z.boolean() }),
  z.object({ kind: z.literal('cancel') }),
]);

export type Prompt = z.infer<typeof promptSchema>;
export type PromptAnswer = z.infer<typeof promptAnswerSchema>;

export const settingsSchema = z.object({
  theme: z.enum(['system', 'light', 'dark']),
  /**
   * Whether to show desktop notifications when failovers begin and end. Absent means yes, if the desktop
   * permits it.
   */
  desktopNotifications: z.boolean().optional(),
  /** Set once the tour was taken or declined. Until then it is offered. */
  tourSeen: z.boolean().optional(),
  /** What the admin chose on the first screen. Its steps are shown until this is emptied. */
  goal: z.string().max(40).optional(),
  /** Columns that are hidden in the list of VMs. */
  hiddenVmColumns: z.array(z.string()).optional(),
});
export type Settings = z.infer<typeof settingsSchema>;
