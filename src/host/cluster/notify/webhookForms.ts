import type { NotificationKind, WebhookForm } from '../../../contract/cluster/notifications.ts';
import { printable } from '../../../contract/printable.ts';
import type { PostBody } from '../../ports/messenger.ts';
import { chatLine, type Message, type Sender, webhookOf } from './message.ts';

export interface Post {
  url: string;
  body: PostBody;
}

/** What to post, and where, so that the service shows the message as plain text, within its limits. Pure. */
export function postOf(form: WebhookForm, url: string, message: Message, sender: Sender): Post {
  if (form === 'json') return { url, body: webhookOf(message, sender) };
  const title = shortened(oneLine(`[${sender.cluster.name}] ${message.title}`), (text) => text.length <= 250);
  const details = message.lines.map(oneLine).join('\n');
  return forms[form](url, {
    title,
    // ntfy and Gotify need a text beside the title.
    details: details === '' ? title : details,
    whole: details === '' ? title : `${title}\n${details}`,
    isUrgent: !calmKinds.has(message.kind),
  });
}

interface Content {
  title: string;
  details: string;
  /** Title and details. */
  whole: string;
  isUrgent: boolean;
}

const calmKinds: ReadonlySet<NotificationKind> = new Set([
  'vms-run-again',
  'backups-good-again',
  'backup-summary',
  'witness-back',
  'test',
]);

const forms: Record<Exclude<WebhookForm, 'json'>, (url: string, content: Content) => Post> = {
  /** A section holds 3000 characters. The outer `text` is what a phone shows. */
  slack(url, { title, whole }) {
    const escaped = (text: string): string => text.split('\n').map(chatLine).join('\n');
    const text = escaped(shortened(whole, (part) => escaped(part).length <= 3000));
    const blocks = [{ type: 'section', text: { type: 'plain_text', text, emoji: false } }];
    return { url, body: { text: chatLine(title), mrkdwn: false, blocks } };
  },

  /** 2000 characters of Markdown. Without `wait`, Discord reports success for a message that it then drops. */
  discord(url, { whole }) {
    const escaped = (text: string): string => text.replace(/[\\*_~`|<>[\]@#]|:(?=\/\/)|(?<=^ *)-/gm, '\\$&');
    const content = escaped(shortened(whole, (part) => escaped(part).length <= 2000));
    const suppressEmbeds = 4;
    return {
      url: withQuery(url, { wait: 'true' }),
      body: { content, allowed_mentions: { parse: [] }, flags: suppressEmbeds },
    };
  },

  /** Workflows take only Adaptive Cards, of up to 28 KB, which Teams may count in UTF-16. A `TextRun` knows no Markdown. */
  teams(url, { whole }) {
    const fits = (part: string): boolean => Buffer.byteLength(JSON.stringify(cardOf(part))) <= 14_000;
    return { url, body: cardOf(shortened(whole, fits)) };
  },

  /** ntfy turns a body of 4096 bytes or more into an attachment. */
  ntfy: (url, { title, details, isUrgent }) => ({
    url: withQuery(url, { title, priority: isUrgent ? 'high' : 'default' }),
    body: shortened(details, (part) => Buffer.byteLength(part) < 4096),
  }),

  /** Gotify states no limit. Its app makes a sound from priority 4, and interrupts from 8. */
  gotify: (url, { title, details, isUrgent }) => ({
    url,
    body: {
      title,
      message: shortened(details, (part) => part.length <= 16_000),
      priority: isUrgent ? 8 : 4,
      extras: { 'client::display': { contentType: 'text/plain' } },
    },
  }),
};

function cardOf(text: string): object {
  const body = text.split('\n').map((line, index) => ({
    type: 'RichTextBlock',
    // Two braces would begin a date function.
    inlines: [
      {
        type: 'TextRun',
        text: line.replace(/\{(?=\{)/g, '{\u200b'),
        ...(index === 0 ? { weight: 'Bolder' } : {}),
      },
    ],
  }));
  const content = { type: 'AdaptiveCard', version: '1.2', body };
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }],
  };
}

const oneLine = (text: string): string => printable(text.replace(/[\r\n]+/g, ' '));

/** Leaves the admin's own parameters as they were typed: they may be signed. */
function withQuery(url: string, parameters: Record<string, string>): string {
  const address = new URL(url);
  const added = Object.entries(parameters).filter(([name]) => !address.searchParams.has(name));
  address.search = [address.search.slice(1), new URLSearchParams(added).toString()].filter(Boolean).join('&');
  return address.href;
}

/** The text if it fits, otherwise its longest beginning that fits with a mark. Never splits a code point. */
function shortened(text: string, fits: (text: string) => boolean): string {
  if (fits(text)) return text;
  const characters = Array.from(text);
  const first = (count: number): string => `${characters.slice(0, count).join('')}… (shortened)`;
  let [fitting, tooMany] = [0, characters.length];
  while (tooMany - fitting > 1) {
    const middle = Math.floor((fitting + tooMany) / 2);
    if (fits(first(middle))) fitting = middle;
    else tooMany = middle;
  }
  return first(fitting);
}
