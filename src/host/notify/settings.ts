import { z } from 'zod';
import {
  emailSettingsSchema,
  type NotificationSettings,
  type NotificationView,
  webhookUrlSchema,
} from '../../contract/cluster/notifications.ts';
import { MinimeError } from '../../contract/errors.ts';
import type { Finding } from '../../contract/finding.ts';
import { newerRemedy } from '../../contract/stored/stored.ts';
import { noteEvent } from '../history/note.ts';
import type { Host } from '../host.ts';
import { parseJson } from '../util/json.ts';
import { Revisions } from '../util/revisions.ts';
import { newerText, nextText } from '../util/storedFile.ts';
import { seal, unseal } from './seal.ts';

const revisions = new Revisions('notifications');

const what = 'The document with the notification settings';

const keptSchema = z.object({
  email: emailSettingsSchema.nullable(),
  webhook: z.object({ url: webhookUrlSchema }).nullable(),
  editedAt: z.number(),
  editedBy: z.string(),
});
type Kept = z.infer<typeof keptSchema>;

export type Channels = Pick<Kept, 'email' | 'webhook'>;
const noChannels = { email: null, webhook: null } satisfies Channels;

interface InForce {
  revision: number;
  /** Undefined if there are no settings, or if they cannot be read. */
  kept: Kept | undefined;
  /** As it is stored, but unsealed. */
  text: string | undefined;
}

async function readInForce(host: Host): Promise<InForce> {
  const { revision, text: sealed } = await revisions.read(host.engine);
  const text = sealed === undefined ? undefined : unseal(sealed, await host.clusterKey());
  return {
    revision,
    text,
    kept: text === undefined ? undefined : keptSchema.safeParse(parseJson(text)).data,
  };
}

/** The configured channels, if any. Rejects with `unreachable` while the engine is down. */
export async function readChannels(host: Host): Promise<Channels> {
  return (await readInForce(host)).kept ?? noChannels;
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
    return { view: { revision, ...noChannels }, problems: revision === 0 ? [] : [problem] };
  }
  const { email, webhook, editedAt, editedBy } = kept;
  return {
    view: {
      revision,
      email,
      webhook: webhook === null ? null : { server: serverOf(webhook.url) },
      editedAt,
      editedBy,
    },
    problems: [],
  };
}

/** The part of a URL that is not secret. */
export const serverOf = (url: string): string => new URL(url).origin;

/** Rejects with `conflict` if another edit came first. */
export async function setNotifications(
  host: Host,
  settings: NotificationSettings,
  { revision, by }: { revision: number; by: string },
): Promise<number> {
  const before = await readInForce(host);
  if (before.revision !== revision) throw overtaken(before.kept?.editedBy);
  const webhook = settings.webhook === 'keep' ? (before.kept?.webhook ?? null) : settings.webhook;
  const kept: Kept = { email: settings.email, webhook, editedAt: host.clock.now(), editedBy: by };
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

function wordsOf({ email, webhook }: Channels): string {
  const ways = [
    ...(email === null ? [] : [`e-mail to ${email.to.join(', ')}`]),
    ...(webhook === null ? [] : [`webhook at ${serverOf(webhook.url)}`]),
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
