import {
  certificateSchema,
  emailSettingsSchema,
  type NotificationSettings,
  type NotificationView,
  summaryTimeSchema,
  type WebhookForm,
  webhookUrlSchema,
} from '../../../contract/cluster/notifications.ts';
import { mailAddressesIn } from './mailAddresses.ts';
import { parseSmtp, type SmtpForm, type SmtpProblems, smtpFormOf } from './smtpForm.ts';
import { texts } from './texts.ts';

const words = texts.form;

/** The form as typed. */
export interface NotificationForm {
  emailOn: boolean;
  to: string;
  from: string;
  smtpOn: boolean;
  smtp: SmtpForm;
  webhookOn: boolean;
  /** Empty to keep the current webhook, if there is one. The console does not know its address. */
  url: string;
  webhookForm: WebhookForm;
  pingOn: boolean;
  /** Like `url`. */
  pingUrl: string;
  webhookCertificate: string;
  pingCertificate: string;
  summaryOn: boolean;
  summaryAt: string;
}

export interface FormProblems {
  to?: string;
  from?: string;
  smtp?: SmtpProblems;
  url?: string;
  pingUrl?: string;
  webhookCertificate?: string;
  pingCertificate?: string;
  summaryAt?: string;
}

/** What each panel of the form gets. */
export interface FieldsProps {
  form: NotificationForm;
  view: NotificationView;
  problems: FormProblems;
  live: boolean;
  set: (part: Partial<NotificationForm>) => void;
}

/** True for hosts that know only sendmail and JSON. They would drop the other settings without a word. */
export const isBasic = ({ smtp }: NotificationView): boolean => smtp === undefined;

export const formOf = ({
  email,
  smtp,
  webhook,
  webhookForm,
  ping,
  certificates,
  summaryAt,
}: NotificationView): NotificationForm => ({
  emailOn: email !== null,
  to: email?.to.join(', ') ?? '',
  from: email?.from ?? '',
  // Few hosts have a working sendmail, so a new e-mail setup begins with a server.
  smtpOn: smtp !== undefined && (smtp !== null || email === null),
  smtp: smtpFormOf(smtp),
  webhookOn: webhook !== null,
  url: '',
  webhookForm: webhookForm ?? 'json',
  pingOn: Boolean(ping),
  pingUrl: '',
  webhookCertificate: certificates?.webhook ?? '',
  pingCertificate: certificates?.ping ?? '',
  summaryOn: Boolean(summaryAt),
  summaryAt: summaryAt ?? '08:00',
});

/** The settings described by the form, or what is wrong with which field. Pure. */
export function parseForm(
  form: NotificationForm,
  view: NotificationView,
): { settings: NotificationSettings } | { problems: FormProblems } {
  const problems: FormProblems = {};
  const to = mailAddressesIn(form.to);
  const from = mailAddressesIn(form.from).join(' ');
  const email = emailSettingsSchema.safeParse({ to, ...(from === '' ? {} : { from }) });
  if (form.emailOn && !email.success) {
    for (const { path, message } of email.error.issues) {
      if (path[0] === 'from') problems.from = message;
      else problems.to = to.length === 0 ? words.noAddress : wrongAddress(to, path[1]);
    }
  }
  if (form.emailOn) Object.assign(problems, strayDots(to, from));
  const server = form.emailOn && form.smtpOn ? parseSmtp(form.smtp, view.smtp) : { smtp: null };
  if ('problems' in server) problems.smtp = server.problems;
  if (form.emailOn && form.smtpOn && from === '') problems.from = words.noSender;
  const webhook = parseAddress(form.webhookOn, form.url, view.webhook !== null);
  if ('problem' in webhook) problems.url = webhook.problem;
  const ping = parseAddress(form.pingOn, form.pingUrl, Boolean(view.ping));
  if ('problem' in ping) problems.pingUrl = ping.problem;
  const certificates = parseCertificates(form, view, problems);
  const time = summaryTimeSchema.safeParse(form.summaryAt.trim().replace(/^\d:/, '0$&'));
  if (form.summaryOn && !time.success) problems.summaryAt = time.error.issues[0]?.message ?? '';
  else if (form.summaryOn && !form.emailOn && !form.webhookOn) problems.summaryAt = texts.summary.noChannel;
  if ('problems' in server || 'problem' in webhook || 'problem' in ping || Object.keys(problems).length > 0)
    return { problems };
  const basic = { email: form.emailOn && email.success ? email.data : null, webhook: webhook.address };
  if (isBasic(view)) return { settings: basic };
  const summaryAt = form.summaryOn && time.success ? time.data : null;
  return {
    settings: {
      ...basic,
      smtp: server.smtp,
      webhookForm: form.webhookForm,
      ping: ping.address,
      ...certificates,
      summaryAt,
    },
  };
}

/** True if the address uses TLS, and the hosts can be given a certificate for it. */
export function takesCertificate(
  form: NotificationForm,
  view: NotificationView,
  channel: 'webhook' | 'ping',
): boolean {
  const address = (channel === 'ping' ? form.pingUrl : form.url).trim() || (view[channel]?.server ?? '');
  return form[`${channel}On`] && view.certificates !== undefined && !address.startsWith('http://');
}

/** Adds to `problems`. */
function parseCertificates(
  form: NotificationForm,
  view: NotificationView,
  problems: FormProblems,
): Pick<NotificationSettings, 'certificates'> {
  const certificates: NotificationSettings['certificates'] = {};
  for (const channel of ['webhook', 'ping'] as const) {
    const field = `${channel}Certificate` as const;
    if (!takesCertificate(form, view, channel) || form[field].trim() === '') continue;
    const parsed = certificateSchema.safeParse(form[field]);
    if (parsed.success) certificates[channel] = parsed.data;
    else problems[field] = parsed.error.issues[0]?.message ?? '';
  }
  return view.certificates === undefined ? {} : { certificates };
}

function parseAddress(
  isOn: boolean,
  typed: string,
  hasOne: boolean,
): { address: NotificationSettings['webhook'] } | { problem: string } {
  if (!isOn) return { address: null };
  if (typed.trim() === '' && hasOne) return { address: 'keep' };
  const url = webhookUrlSchema.safeParse(typed);
  return url.success ? { address: { url: url.data } } : { problem: url.error.issues[0]?.message ?? '' };
}

const knownAddresses: readonly (readonly [WebhookForm, RegExp])[] = [
  ['slack', /^https:\/\/hooks\.slack\.com\/services\//],
  ['discord', /^https:\/\/(?:\w+\.)?discord(?:app)?\.com\/api\/(?:v\d+\/)?webhooks\/[^/]+\/[^/]+$/],
  ['teams', /^https:\/\/[^/]+\.(?:logic\.azure|api\.powerplatform|webhook\.office)\.com[:/]/],
  ['ntfy', /^https?:\/\/ntfy\./],
  ['gotify', /\/message\?token=/],
];

/** The service that an address belongs to, if the address shows that. */
export const serviceAt = (url: string): WebhookForm | undefined =>
  knownAddresses.find(([, pattern]) => pattern.test(url.trim()))?.[0];

/** Mail servers refuse these. The schema cannot, because it also reads what earlier releases have stored. */
function strayDots(to: readonly string[], from: string): FormProblems {
  const stray = /@(?:.*\.)?(?:\.|$)/;
  const wrong = to.find((address) => stray.test(address));
  return {
    ...(wrong === undefined ? {} : { to: words.wrongAddress(wrong) }),
    ...(stray.test(from) ? { from: words.wrongAddress(from) } : {}),
  };
}

function wrongAddress(addresses: readonly string[], index: PropertyKey | undefined): string {
  const address = typeof index === 'number' ? addresses[index] : undefined;
  return address === undefined ? words.tooManyAddresses : words.wrongAddress(address);
}

export const isEdited = (form: NotificationForm, view: NotificationView): boolean =>
  JSON.stringify(form) !== JSON.stringify(formOf(view));

/** True if the webhook would use plain HTTP: the address that is typed, or else the current one. */
export const isUnencrypted = ({ webhookOn, url }: NotificationForm, { webhook }: NotificationView): boolean =>
  webhookOn && (url.trim() || (webhook?.server ?? '')).startsWith('http://');
