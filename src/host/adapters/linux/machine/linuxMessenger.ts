import type { Messenger } from '../../../ports/messenger.ts';
import type { Runner } from '../../../ports/runner.ts';
import { formatMail } from './formatMail.ts';

const mailTimeoutMs = 20_000;

/**
 * Sends e-mail through an SMTP server or the host's `sendmail`, which all mail systems provide, and calls webhooks.
 */
export const linuxMessenger = (runner: Runner, version: string): Messenger => ({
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
  post: async (...all) => await (await import('./webhooks.ts')).webhooks(version).post(...all),
  ping: async (...all) => await (await import('./webhooks.ts')).webhooks(version).ping(...all),
});
