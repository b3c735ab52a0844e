import {
  emailSettingsSchema,
  type NotificationSettings,
  type NotificationView,
  webhookUrlSchema,
} from '../../../contract/cluster/notifications.ts';
import { texts } from './texts.ts';

const words = texts.form;

/** The form as typed. */
export interface NotificationForm {
  emailOn: boolean;
  to: string;
  from: string;
  webhookOn: boolean;
  /** Empty to keep the current webhook, if there is one. The console does not know its address. */
  url: string;
}

export interface FormProblems {
  to?: string;
  from?: string;
  url?: string;
}

export const formOf = ({ email, webhook }: NotificationView): NotificationForm => ({
  emailOn: email !== null,
  to: email?.to.join(', ') ?? '',
  from: email?.from ?? '',
  webhookOn: webhook !== null,
  url: '',
});

/** The settings described by the form, or what is wrong with which field. Pure. */
export function parseForm(
  form: NotificationForm,
  view: NotificationView,
): { settings: NotificationSettings } | { problems: FormProblems } {
  const problems: FormProblems = {};
  const to = form.to.split(/[\s,;]+/).filter((address) => address !== '');
  const from = form.from.trim();
  const email = emailSettingsSchema.safeParse({ to, ...(from === '' ? {} : { from }) });
  if (form.emailOn && !email.success) {
    for (const { path, message } of email.error.issues) {
      if (path[0] === 'from') problems.from = message;
      else problems.to = to.length === 0 ? words.noAddress : wrongAddress(to, path[1]);
    }
  }
  const keep = form.url.trim() === '' && view.webhook !== null;
  const url = webhookUrlSchema.safeParse(form.url);
  if (form.webhookOn && !keep && !url.success) problems.url = url.error.issues[0]?.message ?? '';
  if (Object.keys(problems).length > 0) return { problems };
  return {
    settings: {
      email: form.emailOn && email.success ? email.data : null,
      webhook: !form.webhookOn ? null : url.success && !keep ? { url: url.data } : 'keep',
    },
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
