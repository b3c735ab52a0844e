import { z } from 'zod';
import {
  certificatesSchema,
  emailSettingsSchema,
  isServerName,
  smtpSettingsSchema,
  summaryTimeSchema,
  webhookForms,
  webhookUrlSchema,
} from '../../../contract/cluster/notifications.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { certificatesIn } from '../../../network/certificates.ts';

/** Earlier releases have stored addresses that cannot be used. That must cost only their own channel: see `faultOf`. */
const addressSchema = z.object({ url: z.string() });

export const channelsSchema = z.object({
  email: emailSettingsSchema.nullable(),
  webhook: addressSchema.nullable(),
  // Earlier releases ignore the rest: they use sendmail, and post JSON.
  smtp: smtpSettingsSchema.optional(),
  webhookForm: z.enum(webhookForms).optional(),
  ping: addressSchema.optional(),
  certificates: certificatesSchema.optional(),
  summaryAt: summaryTimeSchema.optional(),
});
export type Channels = z.infer<typeof channelsSchema> & { editedAt?: number };

export const messageChannels = ['email', 'webhook'] as const;
export type MessageChannel = (typeof messageChannels)[number];
export const allChannels = [...messageChannels, 'ping'] as const;
export type Channel = (typeof allChannels)[number];

export const channelNames: Readonly<Record<Channel, string>> = {
  email: 'e-mail',
  webhook: 'webhook',
  ping: 'ping',
};

/** All that decides whether a channel works, with its secrets. */
export const settingsOf = (
  { email, smtp, webhook, webhookForm = 'json', ping, certificates }: Channels,
  channel: Channel,
): string =>
  JSON.stringify(
    {
      email: [email, smtp],
      webhook: [webhook, webhookForm, certificates?.webhook],
      ping: [ping, certificates?.ping],
    }[channel],
  );

/** Why a channel cannot work, according to the parsers that will read its settings. */
export function faultOf(channels: Channels, channel: Channel): MinimeError | undefined {
  if (!channels[channel]) return undefined;
  const { smtp, certificates } = channels;
  const fault = (what: string, remedy: string): MinimeError =>
    new MinimeError({
      kind: 'invalid-input',
      message: `The ${what} for the ${channelNames[channel]} is not valid.`,
      remedy,
    });
  const hasAddress =
    channel === 'email'
      ? smtp === undefined || isServerName(smtp.host)
      : webhookUrlSchema.safeParse(channels[channel]?.url).success;
  if (!hasAddress) return fault('server or port', 'Enter the address again under Notifications.');
  try {
    certificatesIn((channel === 'email' ? smtp?.certificate : certificates?.[channel]) ?? '');
    return undefined;
  } catch {
    return fault('certificate', 'Paste it again under Notifications, with all its lines.');
  }
}
