import type { Messenger } from '../../host/ports/messenger.ts';

/** An embedded host sends no messages. They are reported as events instead. */
export const embeddedMessenger = (tell: (text: string) => void): Messenger => ({
  mail: async ({ to, subject }) => tell(`e-mail to ${to.join(', ')}: ${subject}`),
  post: async (url, body) => {
    const what = typeof body === 'object' && 'kind' in body ? String(body.kind) : 'a message';
    tell(`webhook at ${new URL(url).origin}: ${what}`);
  },
  ping: async (url) => tell(`ping at ${new URL(url).origin}`),
});
