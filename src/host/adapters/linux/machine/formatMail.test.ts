import { expect, it } from 'vitest';
import { formatMail } from './formatMail.ts';

const to = ['a@b.net'];

it.each([`[lab] ${'größe 😀 '.repeat(30)}`, '=?UTF-8?B?QQ==?=', 'x'.repeat(2000)])(
  'encodes the subject %# in words that RFC 2047 allows',
  (subject) => {
    const [header = ''] = /^Subject: .*(\n .*)*/m.exec(formatMail({ to, subject, text: '' })) ?? [];
    for (const line of header.split('\n')) expect(line.length).toBeLessThanOrEqual(76);
    const words = [...header.matchAll(/=\?UTF-8\?B\?(.*?)\?=/g)];
    expect(words.map(([, word = '']) => Buffer.from(word, 'base64').toString()).join('')).toBe(subject);
  },
);

it('has no line that a mail system may refuse, and no escape sequence', () => {
  const many = Array.from({ length: 20 }, (_, index) => `${'a'.repeat(200)}${index}@b.net`);
  const mail = formatMail({ to: many, subject: 'a\r\nBcc: c@d.net', text: `${'ü'.repeat(600)}\u001b\n` });
  for (const line of mail.split('\n')) expect(Buffer.byteLength(line)).toBeLessThanOrEqual(998);
  const [head = '', body = ''] = mail.split('\n\n');
  expect(head).toContain('\nSubject: a Bcc: c@d.net\n');
  expect(head).toContain('Content-Transfer-Encoding: base64');
  expect(Buffer.from(body, 'base64').toString()).toBe(`${'ü'.repeat(600)}\\u001b\r\n`);
});
