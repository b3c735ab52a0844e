import { printable } from '../../../../contract/printable.ts';
import type { Mail } from '../../../ports/messenger.ts';

/** RFC 5322 allows 998 bytes in a line, and some mail systems refuse a message with more. */
const longestLine = 900;
/** RFC 2047 allows 76 characters in a line with an encoded word. In base64, this many bytes fit after `Subject: `. */
const wordBytes = 39;

/** The message as `sendmail` takes it. `sevenBit`: for a server that may take nothing but ASCII. */
export function formatMail({ to, from, subject, text }: Mail, { sevenBit = false } = {}): string {
  const recipients = to.join(', ');
  const body = printable(text);
  const fits =
    body.split('\n').every((line) => Buffer.byteLength(line) <= longestLine) &&
    !(sevenBit && /\P{ASCII}/u.test(body));
  return [
    ...(from === undefined ? [] : [`From: ${from}`]),
    `To: ${recipients.length <= longestLine ? recipients : to.join(',\n ')}`,
    `Subject: ${headerText(subject)}`,
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=utf-8',
    `Content-Transfer-Encoding: ${fits ? (sevenBit ? '7bit' : '8bit') : 'base64'}`,
    'Auto-Submitted: auto-generated',
    '',
    fits ? body : base64(body.replaceAll('\n', '\r\n')).replace(/.{1,76}/g, '$&\n'),
  ].join('\n');
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** Headers must be ASCII. Anything else, and text that looks encoded itself, is encoded according to RFC 2047. */
function headerText(given: string): string {
  const text = printable(given.replace(/[\r\n]+/g, ' '));
  if (/^[ -~]*$/.test(text) && !text.includes('=?') && text.length <= longestLine) return text;
  const words: string[] = [];
  let word = '';
  // Each word must hold whole characters.
  for (const character of text) {
    if (Buffer.byteLength(word + character) > wordBytes) {
      words.push(word);
      word = '';
    }
    word += character;
  }
  return [...words, word].map((each) => `=?UTF-8?B?${base64(each)}?=`).join('\n ');
}
