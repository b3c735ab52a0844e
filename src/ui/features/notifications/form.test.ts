import { describe, expect, it } from 'vitest';
import type { NotificationView } from '../../../contract/cluster/notifications.ts';
import { formOf, isEdited, isUnencrypted, type NotificationForm, parseForm, serviceAt } from './form.ts';
import type { SmtpForm } from './smtpForm.ts';

const none: NotificationView = { revision: 0, email: null, webhook: null };
const set: NotificationView = {
  revision: 3,
  email: { to: ['ops@example.net'], from: 'minime@example.net' },
  webhook: { server: 'https://hooks.example.net' },
};
const typed = (part: Partial<NotificationForm>, view = none) => parseForm({ ...formOf(view), ...part }, view);

describe('what the admin types', () => {
  it('is unchanged at first, and equals the current settings', () => {
    expect(isEdited(formOf(set), set)).toBe(false);
    expect(parseForm(formOf(set), set)).toEqual({ settings: { email: set.email, webhook: 'keep' } });
    expect(parseForm(formOf(none), none)).toEqual({ settings: { email: null, webhook: null } });
  });

  it('may separate addresses by commas, semicolons or line breaks', () => {
    expect(typed({ emailOn: true, to: 'a@b.net; c@d.net,\ne@f.net' })).toMatchObject({
      settings: { email: { to: ['a@b.net', 'c@d.net', 'e@f.net'] } },
    });
  });

  it.each<[string, Partial<NotificationForm>, NotificationView, object]>([
    ['no address', { emailOn: true }, none, { to: 'Enter at least one e-mail address.' }],
    ['a wrong one', { emailOn: true, to: 'a@b.net c' }, none, { to: 'c is not an e-mail address.' }],
    [
      'an option',
      { emailOn: true, to: '-oQ/tmp@b.net' },
      none,
      { to: '-oQ/tmp@b.net is not an e-mail address.' },
    ],
    ['a wrong sender', { emailOn: true, to: 'a@b.net', from: 'me' }, none, { from: expect.any(String) }],
    ['no webhook', { webhookOn: true }, none, { url: expect.any(String) }],
    ['a file', { webhookOn: true, url: 'file:///etc/shadow' }, none, { url: expect.any(String) }],
    ['a password', { webhookOn: true, url: 'https://a:b@c.net/' }, set, { url: expect.any(String) }],
  ])('is told to be wrong: %s', (_case, part, view, problems) => {
    expect(typed(part, view)).toEqual({ problems });
  });

  it('replaces a webhook, or removes it', () => {
    expect(typed({ url: ' https://other.net/x ' }, set)).toMatchObject({
      settings: { webhook: { url: 'https://other.net/x' } },
    });
    expect(typed({ webhookOn: false }, set)).toMatchObject({ settings: { webhook: null } });
  });
});

it('warns of a webhook without encryption, whether it is typed or saved', () => {
  const plain = { ...set, webhook: { server: 'http://hooks.example.net' } };
  expect(isUnencrypted(formOf(set), set)).toBe(false);
  expect(isUnencrypted({ ...formOf(set), url: ' http://a.example/x' }, set)).toBe(true);
  expect(isUnencrypted(formOf(plain), plain)).toBe(true);
  expect(isUnencrypted({ ...formOf(plain), url: 'https://a.example/x' }, plain)).toBe(false);
  expect(isUnencrypted({ ...formOf(plain), webhookOn: false }, plain)).toBe(false);
});

describe('with hosts that know mail servers', () => {
  const smtp = { host: 'smtp.example.net', port: 587, security: 'starttls', user: 'anna' } as const;
  const ping = { server: 'https://hc-ping.com' };
  const full: NotificationView = { ...set, smtp, webhookForm: 'ntfy', ping, summaryAt: '07:30' };
  const server = (part: Partial<SmtpForm>) => typed({ smtp: { ...formOf(full).smtp, ...part } }, full);

  it('keeps the secrets that the console does not know', () => {
    expect(typed({}, full)).toEqual({
      settings: {
        email: set.email,
        smtp,
        webhook: 'keep',
        webhookForm: 'ntfy',
        ping: 'keep',
        summaryAt: '07:30',
      },
    });
  });

  it.each<[string, object]>([
    [' mail.example.net:2525 ', { host: 'mail.example.net', port: 2525, security: 'starttls' }],
    ['smtps://mail.example.net/', { host: 'mail.example.net', port: 465, security: 'tls' }],
    ['[2001:db8::1]:465', { host: '2001:db8::1', port: 465, security: 'tls' }],
    ['2001:db8::1', { host: '2001:db8::1', port: 587 }],
  ])('takes the server %s', (host, expected) => {
    expect(server({ host, password: 'p' })).toMatchObject({ settings: { smtp: expected } });
  });

  it.each<[Partial<SmtpForm>, keyof SmtpForm, RegExp]>([
    [{ host: 'other.example.net' }, 'password', /password again/],
    [{ host: 'anna@example.net' }, 'host', /name or address/],
    [{ port: '70000' }, 'port', /1 to 65535/],
    [{ port: '1e3' }, 'port', /1 to 65535/],
    [{ port: 'smtp' }, 'port', /1 to 65535/],
    [{ security: 'none' }, 'user', /in the clear/],
    [{ user: '', password: 'p' }, 'user', /Enter the user/],
    [{ certificate: '/etc/ssl/ca.pem' }, 'certificate', /BEGIN CERTIFICATE/],
  ])('refuses %o', (part, field, message) => {
    expect(server(part)).toEqual({ problems: { smtp: { [field]: expect.stringMatching(message) } } });
  });

  it('needs a time and a channel for the summary', () => {
    expect(typed({ summaryAt: '8:00' }, full)).toMatchObject({ settings: { summaryAt: '08:00' } });
    for (const part of [{ summaryAt: '25:00' }, { emailOn: false, webhookOn: false }])
      expect(typed(part, full)).toEqual({ problems: { summaryAt: expect.any(String) } });
  });
});

it.each([
  ['https://hooks.slack.com/services/T0/B0/x', 'slack'],
  ['https://discord.com/api/webhooks/1/x', 'discord'],
  ['https://discord.com/api/webhooks/1/x/slack', undefined],
  ['https://prod-1.westeurope.logic.azure.com:443/workflows/x', 'teams'],
  ['https://ntfy.sh/x', 'ntfy'],
  ['http://push.lan/message?token=x', 'gotify'],
  ['https://chat.example.net/hooks/x', undefined],
])('knows the service at %s', (url, service) => {
  expect(serviceAt(url)).toBe(service);
});

describe('what the admin pastes', () => {
  it.each([
    'Ops Team <a@b.net>; Night Shift <c@d.net>',
    '"Doe, Jo; <IT>" <a@b.net>, Roe, Al (IT) <c@d.net>',
    "a@b.net, 'c@d.net' <c@d.net>;",
    'To: a@b.net (Ops)\r\nCc: mailto:c@d.net',
    'a@b.net, c@d.net.',
    'IT@HQ <a@b.net>, Al @ Home <c@d.net>',
    'a＠b.net，Al <c@d.net>；',
    'Jo <a@b.net<mailto:a@b.net>>; Al <c@d.net <mailto:c@d.net> >',
    'To: Jo <a@b.net>, Al\n <c@d.net>',
    'mailto:a@b.net?subject=Hello, c@d.net',
    'Admins: a@b.net, c@d.net;',
    'Jo [mailto:a@b.net]; Al (c@d.net)',
    '\uFEFF"a@b.net"\t\u202Ac@d.net\u202C\u00A0',
  ])('is understood: %j', (to) => {
    expect(typed({ emailOn: true, to, from: 'Minime <m@b.net>' })).toMatchObject({
      settings: { email: { to: ['a@b.net', 'c@d.net'], from: 'm@b.net' } },
    });
  });

  it.each(['a@b..net', 'a@.b.net', 'ops.b.net'])('is refused as an address: %s', (wrong) => {
    expect(typed({ emailOn: true, to: `${wrong}, Al <c@d.net>`, from: wrong })).toEqual({
      problems: { to: `${wrong} is not an e-mail address.`, from: expect.any(String) },
    });
  });

  it('may have rare characters, but no name without an address', () => {
    expect(typed({ emailOn: true, to: "it.o'clock@example.org r&d@bücher.example" })).toMatchObject({
      settings: { email: { to: ["it.o'clock@example.org", 'r&d@xn--bcher-kva.example'] } },
    });
    expect(typed({ emailOn: true, to: 'Anna; Ben <b@b.net>' })).toEqual({
      problems: { to: 'Anna is not an e-mail address.' },
    });
  });

  const current = { ...set, smtp: null, certificates: {} };
  const server = (part: Partial<SmtpForm>) =>
    typed({ smtpOn: true, smtp: { ...formOf(current).smtp, ...part } }, current);

  it('selects TLS by port 465 in its own field', () => {
    expect(server({ host: 'b.net', port: ' 465' })).toMatchObject({
      settings: { smtp: { port: 465, security: 'tls' } },
    });
  });

  it.each(['192.168.1.300', '1.2.3.4.5', '[1:2:3]', 'b.net:80800', 'b.net:0'])(
    'is refused as a server: %s',
    (host) => {
      expect(server({ host })).toHaveProperty('problems.smtp');
      expect(typed({ url: `https://${host}/x` }, current)).toEqual({
        problems: { url: 'The server or the port in this address is not valid.' },
      });
    },
  );

  it('may be a certificate for the webhook that is kept', () => {
    const webhook = '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----';
    expect(typed({ webhookCertificate: webhook }, current)).toMatchObject({
      settings: { webhook: 'keep', certificates: { webhook } },
    });
    expect(typed({ webhookCertificate: 'MIIB' }, current)).toHaveProperty('problems.webhookCertificate');
  });
});
