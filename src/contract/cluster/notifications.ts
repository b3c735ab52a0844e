import { z } from 'zod';
import { failoverSummarySchema } from './failover.ts';

/**
 * How hosts notify admins of failovers while no console is open. The settings belong to the cluster. A
 * webhook URL is a secret, since anyone who has it can post: it is never sent back to a console, and is
 * stored in the CIB encrypted with the cluster key.
 */

const mailAddress = z
  .string()
  .trim()
  .max(254)
  .regex(/^[A-Za-z0-9._%+=-]+@[A-Za-z0-9.-]+$/, 'This is not an e-mail address.')
  .refine((value) => !value.startsWith('-'), 'An address cannot begin with a hyphen.');

/** Accepts only http and https, without a user or password before the server name. */
export const webhookUrlSchema = z
  .string()
  .trim()
  .max(2000)
  .regex(
    /^https?:\/\/(?:[A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\])(?::\d{1,5})?(?:[/?#]\S*)?$/,
    'Enter an address that begins with https:// or http://, without user and password.',
  );

export const emailSettingsSchema = z.object({
  /** Addresses of the recipients. */
  to: z.array(mailAddress).min(1).max(20),
  /** Sender address. Absent to use the default of the host's mail system. */
  from: mailAddress.optional(),
});

/** The settings as an admin submits them. `keep` leaves the webhook unchanged. */
export const notificationSettingsSchema = z.object({
  email: emailSettingsSchema.nullable(),
  webhook: z.union([z.object({ url: webhookUrlSchema }), z.literal('keep')]).nullable(),
});
export type NotificationSettings = z.infer<typeof notificationSettingsSchema>;

/** The settings as hosts report them. */
export const notificationViewSchema = z.object({
  /** Number of edits. 0 if no one has edited the settings yet. */
  revision: z.number().int().nonnegative(),
  /** Null if no e-mail is sent. */
  email: emailSettingsSchema.nullable(),
  /** `server`: scheme and host name of the webhook. The rest of the URL is not shown. */
  webhook: z.object({ server: z.string() }).nullable(),
  /** When the settings were last edited. */
  editedAt: z.number().optional(),
  /** The admin who edited them. */
  editedBy: z.string().optional(),
});
export type NotificationView = z.infer<typeof notificationViewSchema>;

export const notificationKinds = [
  /** A host has begun to restart the VMs of failed hosts. */
  'failover-begun',
  /** Another host took over as owner of the failover. */
  'failover-continued',
  /** VMs wait: for the proof that a failed host is off, for quorum, or for something that a booted host needs. */
  'failover-waits',
  /** A failover has started all VMs that it can start now. */
  'failover-ended',
  /** A lost host could not be fenced, so its VMs are not restarted. */
  'fencing-failed',
  /** VMs that should run cannot be started. The hosts keep trying. */
  'vms-down',
  /** All VMs that were reported as down are running. */
  'vms-run-again',
  /** A VM runs on two hosts at the same time. */
  'vm-runs-twice',
  /** VMs of a host were paused by a fault, e.g. full storage. */
  'vms-paused',
  /** The system disk of a host is full, nearly full, or read-only. */
  'system-disk',
  /** VMs are not backed up as scheduled. */
  'backups-failing',
  /** All VMs are backed up as scheduled again. */
  'backups-good-again',
  /** An admin chose "Send test". */
  'test',
] as const;
export type NotificationKind = (typeof notificationKinds)[number];

/** Body of a webhook request. Slack and Mattermost show `text`, in which `&`, `<` and `>` are escaped as they ask. */
export const webhookBodySchema = z.object({
  /** Version of this format. */
  format: z.literal(1),
  /** The whole message, for people. */
  text: z.string(),
  /** What happened. Programs should go by this, not by the text. */
  kind: z.enum(notificationKinds),
  /** The cluster in which it happened. */
  cluster: z.object({ id: z.string(), name: z.string() }),
  /** The host that sent it. */
  host: z.string(),
  /** When the message was made. */
  at: z.number(),
  /** The failover that it is about, if any. */
  failover: failoverSummarySchema.optional(),
});
export type WebhookBody = z.infer<typeof webhookBodySchema>;

/** Result of sending one message by one method. */
export const deliverySchema = z.discriminatedUnion('state', [
  z.object({ state: z.literal('off') }),
  z.object({ state: z.literal('sent') }),
  z.object({ state: z.literal('failed'), reason: z.string() }),
]);
export type Delivery = z.infer<typeof deliverySchema>;

export const deliveriesSchema = z.object({ email: deliverySchema, webhook: deliverySchema });
export type Deliveries = z.infer<typeof deliveriesSchema>;
