import {
  isSameLogin,
  isServerName,
  type NotificationView,
  type SmtpSecurity,
  type SmtpSettings,
  smtpSettingsSchema,
} from '../../../contract/cluster/notifications.ts';
import { wholeNumberIn } from '../../components/fields/typedNumber.ts';
import { texts } from './texts.ts';

const words = texts.smtp;

/** The mail server as typed. */
export interface SmtpForm {
  /** May carry scheme and port, as in `smtps://mail.example.net:465`. */
  host: string;
  /** Empty for the usual one. */
  port: string;
  security: SmtpSecurity;
  user: string;
  /** Empty to keep the current one. The console does not know it. */
  password: string;
  certificate: string;
}

export type SmtpProblems = Partial<Record<keyof SmtpForm, string>>;

export const usualPorts: Record<SmtpSecurity, number> = { starttls: 587, tls: 465, none: 25 };

export const smtpFormOf = (smtp: NotificationView['smtp']): SmtpForm => ({
  host: smtp?.host ?? '',
  port: !smtp || smtp.port === usualPorts[smtp.security] ? '' : String(smtp.port),
  security: smtp?.security ?? 'starttls',
  user: smtp?.user ?? '',
  password: '',
  certificate: smtp?.certificate ?? '',
});

/** Moves scheme and port from the server's name to their own fields. Port 465 speaks only TLS. */
export function tidied(form: SmtpForm): SmtpForm {
  const parts = /^(?:(smtps?|ssl):\/\/)?(?:\[([^\]]+)\]|([^:/]+))(?::(\d+))?\/?$/i.exec(form.host.trim());
  const [, scheme = '', address, name = form.host, port = form.port] = parts ?? [];
  const isTls = /^(?:smtps|ssl)$/i.test(scheme) || wholeNumberIn(port) === usualPorts.tls;
  return {
    ...form,
    host: address ?? name,
    port,
    security: isTls ? 'tls' : form.security,
  };
}

/** The server described by the form, or what is wrong with which field. Pure. */
export function parseSmtp(
  typed: SmtpForm,
  current: NotificationView['smtp'],
): { smtp: SmtpSettings } | { problems: SmtpProblems } {
  // A saved server stays as it is, even one with STARTTLS on port 465.
  const isSaved = typed.host === current?.host && typed.port === String(current.port);
  const { host, port, security, user, password, certificate } = isSaved ? typed : tidied(typed);
  const hasUser = user.trim() !== '';
  const parsed = smtpSettingsSchema.safeParse({
    host,
    port: port.trim() === '' ? usualPorts[security] : wholeNumberIn(port),
    security,
    ...(hasUser ? { user } : {}),
    ...(password === '' ? {} : { password }),
    ...(certificate.trim() === '' || security === 'none' ? {} : { certificate }),
  });
  if (!parsed.success)
    return {
      problems: Object.fromEntries(parsed.error.issues.map(({ path, message }) => [path[0], message])),
    };
  if (!isServerName(parsed.data.host)) return { problems: { host: words.wrongHost } };
  if (!hasUser && password !== '') return { problems: { user: words.noUser } };
  if (hasUser && password === '' && !isSameLogin(parsed.data, current))
    return { problems: { password: current?.user === undefined ? words.noPassword : words.passwordAgain } };
  return { smtp: parsed.data };
}
