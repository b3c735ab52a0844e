import { MinimeError } from '../../../contract/errors.ts';
import { timeLimit } from '../../../util/time.ts';
import type { Messenger } from '../../ports/messenger.ts';
import type { Runner } from '../../ports/runner.ts';
import { formatMail } from './formatMail.ts';
import { refusalReason } from './refusalReason.ts';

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
