import type { Mail, Messenger } from '../../host/ports/messenger.ts';

/** An embedded host sends no messages. They are reported as events instead. */
export const embeddedMessenger = (tell: (text: string) => void, onMail: (mail: Mail) => void): Messenger => ({
  mail: async (mail) => {
    tell(`e-mail to ${mail.to.join(', ')}: ${mail.subject}`);
    onMail(mail);
  },
  post: async (url, body) => {
    const what = typeof body === 'object' && 'kind' in body ? String(body.kind) : 'a message';
    tell(`webhook at ${new URL(url).origin}: ${what}`);
  },
  ping: async (url) => tell(`ping at ${new URL(url).origin}`),
});
