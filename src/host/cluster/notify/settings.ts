import { join } from 'node:path';
import { z } from 'zod';
import {
  isSameLogin,
  type NotificationSettings,
  type NotificationView,
  type SmtpSettings,
  webhookUrlSchema,
} from '../../../contract/cluster/notifications.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { newerRemedy } from '../../../contract/stored/stored.ts';
import type { Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { readIfExists } from '../../util/filesIfThere.ts';
import { findingOf } from '../../util/findingOf.ts';
import { parseJson } from '../../util/json.ts';
import { type Revision, Revisions } from '../../util/revisions.ts';
import { newerText, nextText } from '../../util/storedFile.ts';
import { noteEvent } from '../history/note.ts';
import { allChannels, type Channels, channelNames, channelsSchema, faultOf, settingsOf } from './channels.ts';
import { seal, unseal } from './seal.ts';

const revisions = new Revisions('notifications');

const what = 'The document with the notification settings';

const keptSchema = channelsSchema.extend({ editedAt: z.number(), editedBy: z.string() });
type Kept = z.infer<typeof keptSchema>;

const noChannels = { email: null, webhook: null } satisfies Channels;

interface InForce {
  revision: number;
  /** Undefined if there are no settings, or if they cannot be read. */
  kept: Kept | undefined;
  /** As it is stored, but unsealed. */
  text: string | undefined;
}

async function readInForce(host: Host): Promise<InForce> {
  return await opened(host, await revisions.read(host.engine));
}

async function opened(host: Host, { revision, text: sealed }: Revision): Promise<InForce> {
  const text = sealed === undefined ? undefined : unseal(sealed, await host.clusterKey());
  return {
    revision,
    text,
    kept: text === undefined ? undefined : keptSchema.safeParse(parseJson(text)).data,
  };
}

/** The settings as they are in the CIB, still sealed. Empty if there are none. */
const cachePathOf = ({ paths }: Host): string => join(paths.state, 'notifications.sealed');

/** Caches the settings on this host, for when it has no cluster engine. Rejects while it has none. */
export async function cacheChannels(host: Host): Promise<void> {
  const { text = '' } = await revisions.read(host.engine);
  if (text !== (await readIfExists(cachePathOf(host)))) await writeAtomically(cachePathOf(host), text);
}

/** The configured channels, if any. Rejects if the engine is down, and this host has no copy of the settings. */
export async function readChannels(host: Host): Promise<Channels> {
  const found = await revisions.read(host.engine).catch(async (error: unknown): Promise<Revision> => {
    const text = await readIfExists(cachePathOf(host));
    if (text === undefined) throw error;
    return { revision: 0, text };
  });
  return (await opened(host, found)).kept ?? noChannels;
}

/** The settings without secrets, and their problems. */
export async function viewNotifications(
  host: Host,
): Promise<{ view: NotificationView; problems: Finding[] }> {
  const { revision, kept, text } = await readInForce(host);
  if (kept === undefined) {
    const newer = newerText(text, keptSchema, what);
    const problem =
      newer === undefined ? unreadable : { ...unreadable, cause: newer.message, remedy: newerRemedy };
    return { view: { revision, ...shown(noChannels) }, problems: revision === 0 ? [] : [problem] };
  }
  const { editedAt, editedBy } = kept;
  const problems = allChannels.flatMap((channel) => {
    const fault = faultOf(kept, channel);
    return fault === undefined
      ? []
      : findingOf(fault, { id: 'notifications-invalid', severity: 'error', subject: channelNames[channel] });
  });
  return { view: { revision, ...shown(kept), editedAt, editedBy }, problems };
}

function shown({
  email,
  smtp,
  webhook,
  webhookForm,
  ping,
  certificates = {},
  summaryAt,
}: Channels): Omit<NotificationView, 'revision'> {
  return {
    email,
    smtp: smtp === undefined ? null : withoutPassword(smtp),
    webhook: webhook === null ? null : { server: serverOf(webhook.url) },
    webhookForm: webhookForm ?? 'json',
    ping: ping === undefined ? null : { server: serverOf(ping.url) },
    certificates,
    summaryAt: summaryAt ?? null,
  };
}

function withoutPassword(smtp: SmtpSettings): Omit<SmtpSettings, 'password'> {
  const { password: _, ...server } = smtp;
  return server;
}

/** The part of a URL that is not secret. */
export const serverOf = (url: string): string =>
  webhookUrlSchema.safeParse(url).success
    ? new URL(url).origin
    : (/^https?:\/\/[\w.:[\]-]*/.exec(url)?.[0] ?? '');

/** Rejects with `conflict` if another edit came first. */
export async function setNotifications(
  host: Host,
  settings: NotificationSettings,
  { revision, by }: { revision: number; by: string },
): Promise<number> {
  const before = await readInForce(host);
  if (before.revision !== revision) throw overtaken(before.kept?.editedBy);
  const kept: Kept = {
    ...edited(before.kept ?? noChannels, settings),
    editedAt: host.clock.now(),
    editedBy: by,
  };
  for (const channel of allChannels) {
    const fault = faultOf(kept, channel);
    // A fault that is stored already must not block the edit of another channel.
    if (fault !== undefined && settingsOf(kept, channel) !== settingsOf(before.kept ?? noChannels, channel))
      throw fault;
  }
  const text = seal(nextText(before.text, keptSchema, kept, what), await host.clusterKey());
  const next = await revisions.replace(host.engine, revision, text);
  if (next === undefined) throw overtaken(undefined);
  await noteEvent(host, {
    kind: 'notifications-changed',
    severity: 'info',
    by,
    text: `Notifications by the hosts were changed: ${wordsOf(kept)}.`,
  });
  return next;
}

function edited(before: Channels, settings: NotificationSettings): Channels {
  const { email, webhook, ping = 'keep', smtp = before.smtp, summaryAt = before.summaryAt } = settings;
  return {
    email,
    smtp: email === null || smtp === null || smtp === undefined ? undefined : withPassword(smtp, before.smtp),
    webhook: webhook === 'keep' ? before.webhook : webhook,
    webhookForm: settings.webhookForm ?? (webhook === 'keep' ? before.webhookForm : undefined),
    ping: ping === 'keep' ? before.ping : (ping ?? undefined),
    certificates:
      settings.certificates ??
      (before.certificates && {
        webhook: webhook === 'keep' ? before.certificates.webhook : undefined,
        ping: ping === 'keep' ? before.certificates.ping : undefined,
      }),
    summaryAt: summaryAt ?? undefined,
  };
}

function withPassword(smtp: SmtpSettings, before: SmtpSettings | undefined): SmtpSettings {
  if (smtp.user === undefined) return withoutPassword(smtp);
  const password = smtp.password ?? (isSameLogin(smtp, before) ? before?.password : undefined);
  if (password !== undefined) return { ...smtp, password };
  throw new MinimeError({
    kind: 'invalid-input',
    message: `The password of ${smtp.user} at ${smtp.host} is missing.`,
    cause: 'A stored password is kept only while server, port, user and certificate stay the same.',
    remedy: 'Enter the password.',
  });
}

function wordsOf({ email, smtp, webhook, ping, summaryAt }: Channels): string {
  const through = smtp === undefined ? '' : ` through ${smtp.host}`;
  const ways = [
    ...(email === null ? [] : [`e-mail to ${email.to.join(', ')}${through}`]),
    ...(webhook === null ? [] : [`webhook at ${serverOf(webhook.url)}`]),
    ...(ping === undefined ? [] : [`ping at ${serverOf(ping.url)}`]),
    ...(summaryAt === undefined ? [] : [`summary of backups at ${summaryAt}`]),
  ];
  return ways.length === 0 ? 'none are sent' : ways.join('; ');
}

const overtaken = (by: string | undefined): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The notifications were changed${by === undefined ? '' : ` by ${by}`} in the meantime.`,
    remedy: 'Check the current settings, then edit again.',
  });

const unreadable: Finding = {
  id: 'notifications-unreadable',
  severity: 'error',
  title: 'The notification settings cannot be read: no notifications are sent.',
  cause: 'The settings were sealed with another cluster key, or by a newer Minime.',
  remedy: 'Set the notifications again.',
};
