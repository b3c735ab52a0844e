import { z } from 'zod';
import { failoverSummarySchema } from './failover.ts';

/**
 * How hosts notify admins of failovers while no console is open. The settings belong to the cluster. A
 * webhook URL is a secret, since anyone who has it can post: it is never sent back to a console, and is
 * stored in the CIB encrypted with the cluster key. So are the ping URL and the password of the mail server.
 */

/** What RFC 5322 allows without quotes, except what `sendmail` may take for a program or a file. */
const mailAddress = z
  .string()
  .trim()
  .max(254)
  .regex(/^(?!\/)[\w.%+=!#$&'*/?^{}~-]+@[A-Za-z0-9.-]+$/, 'This is not an e-mail address.')
  .refine((value) => !value.startsWith('-'), 'An address cannot begin with a hyphen.');

/** Node and browsers both have it. */
declare const URL: new (url: string) => { port: string };

function isUsableUrl(url: string): boolean {
  try {
    return new URL(url).port !== '0';
  } catch {
    return false;
  }
}

/** False for a name or address that no server can have, such as 192.168.1.300. */
export const isServerName = (host: string): boolean =>
  !host.includes('..') && isUsableUrl(`http://${host.includes(':') ? `[${host}]` : host}`);

/** Accepts only http and https, without a user or password before the server name. */
export const webhookUrlSchema = z
  .string()
  .trim()
  .max(2000)
  .regex(
    /^https?:\/\/(?:[A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\])(?::\d{1,5})?(?:[/?#]\S*)?$/,
    'Enter an address that begins with https:// or http://, without user and password.',
  )
  .refine(isUsableUrl, 'The server or the port in this address is not valid.');

export const emailSettingsSchema = z.object({
  /** Addresses of the recipients. */
  to: z.array(mailAddress).min(1).max(20),
  /** Sender address. Absent to use the default of the host's mail system. */
  from: mailAddress.optional(),
});

const portRange = 'Enter a port from 1 to 65535.';
const oneLine = /^\P{Cc}*$/u;

export const smtpSecurities = ['starttls', 'tls', 'none'] as const;
export type SmtpSecurity = (typeof smtpSecurities)[number];

export const certificateSchema = z
  .string()
  .trim()
  .max(8000, 'Enter at most 8000 characters.')
  .regex(
    /^(?:-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*)+$/,
    'Enter only the lines from -----BEGIN CERTIFICATE----- to -----END CERTIFICATE-----.',
  );

export const certificatesSchema = z.object({
  /** In PEM: the certificate of the webhook's server, or that of its CA. */
  webhook: certificateSchema.optional(),
  /** The same for the ping. */
  ping: certificateSchema.optional(),
});

const smtpServerSchema = z.object({
  /** Name or IP address of the mail server. */
  host: z
    .string()
    .trim()
    .max(253)
    .regex(
      /^(?:[A-Za-z0-9][A-Za-z0-9.-]*|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)$/,
      'Enter the name or address of the server, e.g. smtp.example.net.',
    ),
  /** Its TCP port. */
  port: z.int(portRange).min(1, portRange).max(65_535, portRange),
  /** `starttls` and `tls` send nothing unless the connection is encrypted and the certificate is valid. */
  security: z.enum(smtpSecurities),
  /** The user to log in as. Absent if the server takes mail without a login. */
  user: z.string().trim().min(1).max(254).regex(oneLine, 'Enter the user in one line.').optional(),
  /** In PEM: the server's own certificate or that of its CA, trusted in place of the public CAs. */
  certificate: certificateSchema.optional(),
});
type SmtpServer = z.infer<typeof smtpServerSchema>;

/** Without `password`, a host keeps the one that it has, if `isSameLogin`. */
export const smtpSettingsSchema = smtpServerSchema
  .extend({
    password: z.string().min(1).max(1000).regex(oneLine, 'Enter the password in one line.').optional(),
  })
  .refine(({ user, security }) => user === undefined || security !== 'none', {
    path: ['user'],
    error: 'A login needs STARTTLS or TLS: the password would be sent in the clear.',
  });
export type SmtpSettings = z.infer<typeof smtpSettingsSchema>;

/** A stored password goes only to the server that it was entered for. Otherwise an edit could reveal it. */
export const isSameLogin = (one: SmtpServer, other: SmtpServer | null | undefined): boolean =>
  (['host', 'port', 'user', 'certificate'] as const).every((field) => one[field] === other?.[field]);

/** `json` is `webhookBodySchema`. The others are what these services expect. */
export const webhookForms = ['json', 'slack', 'discord', 'teams', 'ntfy', 'gotify'] as const;
export type WebhookForm = (typeof webhookForms)[number];

export const summaryTimeSchema = z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'Enter a time like 08:00.');

const secretUrlSchema = z.union([z.object({ url: webhookUrlSchema }), z.literal('keep')]).nullable();

/**
 * The settings as an admin submits them. `keep` leaves an address unchanged. So does an absent field, which an earlier
 * console does not know.
 */
export const notificationSettingsSchema = z.object({
  email: emailSettingsSchema.nullable(),
  smtp: smtpSettingsSchema.nullable().optional(),
  webhook: secretUrlSchema,
  webhookForm: z.enum(webhookForms).optional(),
  ping: secretUrlSchema.optional(),
  certificates: certificatesSchema.optional(),
  summaryAt: summaryTimeSchema.nullable().optional(),
});
export type NotificationSettings = z.infer<typeof notificationSettingsSchema>;

/** True if hosts up to 0.3.0 would send nothing with these settings: they know fewer characters, and no such certificates. */
export const needsUpdatedHosts = ({ email, certificates }: NotificationSettings): boolean =>
  (certificates?.webhook ?? certificates?.ping) !== undefined ||
  [...(email?.to ?? []), email?.from ?? ''].some((address) => /[^\w.%+=@-]/.test(address));

/** The settings as hosts report them. */
export const notificationViewSchema = z.object({
  /** Number of edits. 0 if no one has edited the settings yet. */
  revision: z.number().int().nonnegative(),
  /** Null if no e-mail is sent. */
  email: emailSettingsSchema.nullable(),
  /** `server`: scheme and host name of the webhook. The rest of the URL is not shown. */
  webhook: z.object({ server: z.string() }).nullable(),
  /** The mail server, without its password. Null: each host's `sendmail`. Absent from hosts before 0.3.0. */
  smtp: smtpServerSchema.nullable().optional(),
  /** The form in which messages are posted to the webhook. */
  webhookForm: z.enum(webhookForms).optional(),
  /** `server`: scheme and host name of the address that is called while all is well. Null if there is none. */
  ping: z.object({ server: z.string() }).nullable().optional(),
  /** Trusted in place of the public CAs. Absent from hosts up to 0.3.0. */
  certificates: certificatesSchema.optional(),
  /** Time of day, on the hosts, of the summary of backups. Null if none is sent. */
  summaryAt: summaryTimeSchema.nullable().optional(),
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
  /** VMs that should run are down, or would stay down after a failure. The text says whether the hosts keep trying. */
  'vms-down',
  /** All VMs that were reported as down are running. */
  'vms-run-again',
  /** Minime no longer waits for the VMs that were reported as down, but not all of them are seen running. */
  'vms-left-off',
  /** A VM runs on two hosts at the same time. */
  'vm-runs-twice',
  /** A host has an outdated copy of a VM, or a restore has failed or was interrupted. */
  'vm-copies',
  /** VMs of a host were paused by a fault, e.g. full storage. */
  'vms-paused',
  /** The system disk of a host is full, nearly full, or read-only. */
  'system-disk',
  /** VMs are not backed up as scheduled. */
  'backups-failing',
  /** All VMs are backed up as scheduled again. */
  'backups-good-again',
  /** The daily summary of backups, if it is turned on. */
  'backup-summary',
  /** A VMware host, one of its VMs or a move to KVM has a problem. */
  'vmware',
  /** The witness has given a host no vote for three minutes. */
  'witness-lost',
  /** The witness votes again. */
  'witness-back',
  /** An update of all hosts has stopped at a failure. */
  'update-stopped',
  /** A guest hangs, has reported a panic, or was stopped by its watchdog. */
  'guest-dead',
  /** A guest that hung works again without a restart. */
  'guest-back',
  /** A network of running VMs has no carrier on its uplink. */
  'uplink-lost',
  /** That uplink has a carrier again, or its VMs have left. */
  'uplink-back',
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

export const deliveriesSchema = z.object({
  email: deliverySchema,
  webhook: deliverySchema,
  /** Only of a test, and only if there is an address to call. */
  ping: deliverySchema.optional(),
});
export type Deliveries = z.infer<typeof deliveriesSchema>;
