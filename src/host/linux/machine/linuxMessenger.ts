import { unescape } from 'node:querystring';
import { MinimeError } from '../../../contract/errors.ts';
import { timeLimit } from '../../../util/time.ts';
import type { Messenger } from '../../ports/messenger.ts';
import type { Runner } from '../../ports/runner.ts';
import { formatMail } from './formatMail.ts';
import { serverReason } from './serverReason.ts';

const mailTimeoutMs = 20_000;
const postTimeoutMs = 10_000;

/**
 * Sends e-mail through an SMTP server or the host's `sendmail`, which all mail systems provide, and webhooks through
 * Node's `fetch`.
 */
export const linuxMessenger = (runner: Runner): Messenger => ({
  async mail(mail, server) {
    if (server !== undefined) {
      // Most processes never send a mail, and should not pay for loading the client.
      const { sendBySmtp } = await import('./smtp.ts');
      return await sendBySmtp(mail, server, mailTimeoutMs);
    }
    const from = mail.from === undefined ? [] : ['-f', mail.from];
    await runner.must(['sendmail', '-i', ...from, '--', ...mail.to], {
      timeoutMs: mailTimeoutMs,
      input: formatMail(mail),
    });
  },
  async post(url, body) {
    const isText = typeof body === 'string';
    const { ok, status, said } = await request(url, {
      method: 'POST',
      headers: { 'content-type': isText ? 'text/plain; charset=utf-8' : 'application/json' },
      body: isText ? body : JSON.stringify(body),
    });
    if (!ok) throw refused(url, `the notification: HTTP status ${status}`, said);
  },
  async ping(url) {
    const { ok, status, said } = await request(url, { method: 'GET' });
    if (!ok) throw refused(url, `the ping: HTTP status ${status}`, said);
    // Healthchecks answers with status 200 even then.
    if (/^OK \((?:not found|rate limited)\)/.test(said)) throw refused(url, 'the ping', said);
  },
});

interface Answer {
  ok: boolean;
  status: number;
  /** Empty if the server says nothing, breaks off, or has accepted a POST. */
  said: string;
}

async function request(url: string, init: RequestInit): Promise<Answer> {
  const { host } = new URL(url);
  const late = new AbortController();
  const limit = timeLimit(postTimeoutMs, () => late.abort(tooLate(host)));
  try {
    const answer = await fetch(url, { ...init, redirect: 'manual', signal: late.signal });
    const { ok, status } = answer;
    if (!ok || init.method === 'GET') return { ok, status, said: await reasonIn(answer, url) };
    await answer.body?.cancel();
    return { ok, status, said: '' };
  } catch (error) {
    throw late.signal.aborted ? late.signal.reason : unreachable(host, error);
  } finally {
    limit.cancel();
  }
}

const refused = (url: string, what: string, said: string): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: `${new URL(url).host} did not take ${what}.`,
    ...(said === '' ? {} : { cause: `It answered: ${said}` }),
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

async function reasonIn(answer: Response, url: string): Promise<string> {
  const text = await beginningOf(answer).catch(() => '');
  const isPage = answer.headers.get('content-type')?.includes('html') === true;
  return serverReason(isPage ? text.replace(/<[^<>]*>/g, ' ') : text, secretsIn(url));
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

function secretsIn(url: string): string[] {
  const { pathname, search } = new URL(url);
  const parts = `${pathname}${search}`.split(/[/?&=]/).filter((part) => part.length >= shortestSecret);
  return [`${pathname}${search}`, pathname, ...parts]
    .filter((part) => part !== '/')
    .flatMap((part) => [part, unescape(part)]);
}
