import { unescape } from 'node:querystring';
import { MinimeError } from '../../../contract/errors.ts';
import { limits } from '../../../contract/limits.ts';
import { printable } from '../../../contract/printable.ts';
import { timeLimit } from '../../../util/time.ts';
import type { Messenger } from '../../ports/messenger.ts';
import type { Runner } from '../../ports/runner.ts';
import { formatMail } from './formatMail.ts';

const mailTimeoutMs = 20_000;
const postTimeoutMs = 10_000;

/**
 * Sends e-mail through the host's `sendmail`, which all mail systems provide, and webhooks through Node's
 * `fetch`.
 */
export const linuxMessenger = (runner: Runner): Messenger => ({
  async mail(mail) {
    const from = mail.from === undefined ? [] : ['-f', mail.from];
    await runner.must(['sendmail', '-i', ...from, '--', ...mail.to], {
      timeoutMs: mailTimeoutMs,
      input: formatMail(mail),
    });
  },
  async post(url, body) {
    const { host } = new URL(url);
    const late = new AbortController();
    const limit = timeLimit(postTimeoutMs, () => late.abort(tooLate(host)));
    let answer: Response;
    let reason = '';
    try {
      answer = await fetch(url, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
        redirect: 'manual',
        signal: late.signal,
      });
      if (answer.ok) await answer.body?.cancel();
      else reason = await refusalReason(answer, url);
    } catch (error) {
      throw late.signal.aborted ? late.signal.reason : unreachable(host, error);
    } finally {
      limit.cancel();
    }
    if (!answer.ok) {
      throw new MinimeError({
        kind: 'tool-failed',
        message: `${host} did not take the notification: HTTP status ${answer.status}.`,
        ...(reason === '' ? {} : { cause: `It answered: ${reason}` }),
      });
    }
  },
});

const tooLate = (host: string): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `${host} did not answer within ${postTimeoutMs / 1000} s.`,
  });

/** The reason is in `cause`. Names only the server, not the rest of the address. */
function unreachable(host: string, error: unknown): MinimeError {
  const { code } = ((error as Error).cause ?? {}) as { code?: unknown };
  return new MinimeError({
    kind: 'unreachable',
    message: `${host} cannot be reached.`,
    ...(typeof code === 'string' ? { cause: code } : {}),
  });
}

/** Far more than is shown, so that the address is found whole in a page that repeats it. */
const readBytes = 16 * 1024;
/** Shorter parts of an address are words such as `hooks`, and no token. */
const shortestSecret = 6;

/**
 * What a server says about a webhook that it refuses, as one short line. Empty if it says nothing, or breaks off. The
 * history shows it to every account, so it is without the secret parts of `url`, which many servers repeat.
 */
async function refusalReason(answer: Response, url: string): Promise<string> {
  let text = await beginningOf(answer).catch(() => '');
  if (answer.headers.get('content-type')?.includes('html') === true) text = text.replace(/<[^<>]*>/g, ' ');
  for (const secret of secretsIn(url)) text = text.replaceAll(secret, '…');
  const line = Buffer.from(printable(text.replace(/\s+/g, ' ').trim()));
  const { value: most } = limits.webhookReason;
  return line.length <= most ? line.toString() : `${line.toString('utf8', 0, most).replace(/\uFFFD$/, '')}…`;
}

async function beginningOf({ body }: Response): Promise<string> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  // Leaving the loop cancels the rest.
  for await (const chunk of (body ?? []) as AsyncIterable<Uint8Array>) {
    chunks.push(chunk);
    size += chunk.length;
    if (size >= readBytes) break;
  }
  return Buffer.concat(chunks).toString('utf8', 0, readBytes);
}

/** The longest first. */
function secretsIn(url: string): string[] {
  const { pathname, search } = new URL(url);
  const parts = `${pathname}${search}`.split(/[/?&=]/).filter((part) => part.length >= shortestSecret);
  return [`${pathname}${search}`, pathname, ...parts]
    .filter((part) => part !== '/')
    .flatMap((part) => [part, unescape(part)])
    .sort((one, other) => other.length - one.length);
}
