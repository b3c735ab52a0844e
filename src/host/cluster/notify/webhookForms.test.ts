import { describe, expect, it } from 'vitest';
import type { WebhookForm } from '../../../contract/cluster/notifications.ts';
import { backupsFailingMessage, backupsGoodMessage, webhookOf } from './message.ts';
import { postOf } from './webhookForms.ts';

const sender = { host: 'n1', cluster: { id: 'c1', name: 'lab' }, at: 1 };
const url = 'https://hooks.example.net/x?sig=a%2Fb~c';
const post = (form: WebhookForm, ...lines: string[]) =>
  postOf(form, url, backupsFailingMessage('Größe & more', lines), sender);

const name = '<!channel> @everyone [pay](https://evil.example) *x*\n# {{DATE(1)}}';

describe('a message with a name that looks like markup', () => {
  it('is the same JSON as ever', () => {
    expect(post('json', name)).toEqual({
      url,
      body: webhookOf(backupsFailingMessage('Größe & more', [name]), sender),
    });
  });

  it('is plain text for Slack', () => {
    const title = '[lab] Größe &amp; more';
    const text = `${title}\n&lt;!channel&gt; @\u200beveryone [pay]\u200b(https://evil.example) *x* # {{DATE(1)}}`;
    expect(post('slack', name).body).toEqual({
      text: title,
      mrkdwn: false,
      blocks: [{ type: 'section', text: { type: 'plain_text', text, emoji: false } }],
    });
  });

  it('is escaped for Discord, and mentions no one', () => {
    expect(post('discord', name, '- item')).toEqual({
      url: `${url}&wait=true`,
      body: {
        content: String.raw`\[lab\] Größe & more
\<!channel\> \@everyone \[pay\](https\://evil.example) \*x\* \# {{DATE(1)}}
\- item`,
        allowed_mentions: { parse: [] },
        flags: 4,
      },
    });
  });

  it('is a card of text runs for Teams', () => {
    const block = (text: string) => ({ type: 'RichTextBlock', inlines: [{ type: 'TextRun', text }] });
    const line = '<!channel> @everyone [pay](https://evil.example) *x* # {\u200b{DATE(1)}}';
    expect(post('teams', name).body).toMatchObject({
      type: 'message',
      attachments: [
        {
          contentType: 'application/vnd.microsoft.card.adaptive',
          content: { type: 'AdaptiveCard', body: [block('[lab] Größe & more'), block(line)] },
        },
      ],
    });
  });

  it('is the body for ntfy, with the title in the address', () => {
    const { url: address, body } = post('ntfy', name);
    expect(body).toBe(name.replace('\n', ' '));
    expect([...new URL(address).searchParams]).toEqual([
      ['sig', 'a/b~c'],
      ['title', '[lab] Größe & more'],
      ['priority', 'high'],
    ]);
  });

  it('is plain text for Gotify', () => {
    expect(post('gotify', name).body).toEqual({
      title: '[lab] Größe & more',
      message: name.replace('\n', ' '),
      priority: 8,
      extras: { 'client::display': { contentType: 'text/plain' } },
    });
  });
});

it('has a text and a lower priority for good news without details', () => {
  expect(postOf('gotify', url, backupsGoodMessage('n1'), sender).body).toMatchObject({
    message: '[lab] All VMs on n1 are backed up again.',
    priority: 4,
  });
});

const stringsIn = (value: unknown): string[] =>
  typeof value === 'string' ? [value] : Object.values(value ?? {}).flatMap(stringsIn);
const longest = (body: unknown): number => Math.max(...stringsIn(body).map(({ length }) => length));

it.each<[WebhookForm, number, (body: unknown) => number]>([
  ['slack', 3000, longest],
  ['discord', 2000, longest],
  ['teams', 28_000, (body) => Buffer.byteLength(JSON.stringify(body), 'utf16le')],
  ['ntfy', 4095, (body) => Buffer.byteLength(String(body))],
  ['gotify', 16_000, longest],
])('shortens a long message to what %s takes, and says so', (form, limit, sizeOf) => {
  for (const lines of [['<*😀'.repeat(20_000)], Array.from({ length: 5000 }, () => 'vm-1 & ü')]) {
    const { body } = post(form, ...lines);
    expect(sizeOf(body)).toBeLessThanOrEqual(limit);
    expect(sizeOf(body)).toBeGreaterThan(limit * 0.6);
    expect(stringsIn(body).join()).toContain('… (shortened)');
    expect(stringsIn(body).join()).not.toMatch(/\p{Surrogate}/u);
  }
});
