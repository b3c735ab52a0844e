import { getFips, randomUUID } from 'node:crypto';
import SMTPConnection from 'nodemailer/lib/smtp-connection';
import type { SmtpSettings } from '../../../contract/cluster/notifications.ts';
import { type ErrorInfo, MinimeError } from '../../../contract/errors.ts';
import { limits } from '../../../contract/limits.ts';
import { withTimeout } from '../../../util/time.ts';
import type { Mail } from '../../ports/messenger.ts';
import { formatMail } from './formatMail.ts';
import { serverReason } from './serverReason.ts';

/**
 * Hands one mail to a server. Uses only nodemailer's connection, which keeps the host program small. nodemailer promises
 * Node 20 and hosts may have 18, so its version is pinned: try a new one there first.
 */
export async function sendBySmtp(mail: Mail, server: SmtpSettings, timeoutMs: number): Promise<void> {
  const { host, port, security, certificate } = server;
  const connection = new SMTPConnection({
    host,
    port,
    secure: security === 'tls',
    requireTLS: security === 'starttls',
    ignoreTLS: security === 'none',
    tls: certificate === undefined ? {} : { ca: certificate },
    maxResponseSize: limits.smtpAnswer.value,
    // A relay on this host must be found even if no network card is up.
    allowInternalNetworkInterfaces: true,
    // Otherwise the library would throw where nothing can catch it.
    ...(getFips() === 1 ? { customAuth: { 'CRAM-MD5': () => Promise.reject(new Error(noMd5)) } } : {}),
  });
  try {
    const refusals = await withTimeout(converse(connection, mail, server), timeoutMs, {
      message: `${nameOf(server)} did not answer within ${timeoutMs / 1000} s.`,
      remedy: portRemedy,
    });
    connection.quit();
    if (refusals.length > 0) throw someRefused(refusals, server);
  } catch (error) {
    throw error instanceof MinimeError ? error : new MinimeError(explained(error as SmtpError, server));
  } finally {
    connection.close();
  }
}

const noMd5 = 'It offers only CRAM-MD5, which this host refuses in FIPS mode. Allow PLAIN or LOGIN there.';

type SmtpError = SMTPConnection.SMTPError;

/** Resolves with the errors of single recipients, if the server has taken the mail for the others. */
function converse(
  connection: SMTPConnection,
  mail: Mail,
  { user, password }: SmtpSettings,
): Promise<SmtpError[]> {
  // Servers refuse a mail without a sender.
  const from = mail.from ?? mail.to[0] ?? '';
  const message = [
    `Date: ${new Date().toUTCString().replace('GMT', '+0000')}`,
    `Message-ID: <${randomUUID()}@${from.split('@')[1]}>`,
    formatMail({ ...mail, from }, { sevenBit: true }),
  ].join('\n');
  return new Promise((resolve, reject) => {
    const send = (): void =>
      connection.send({ from, to: [...mail.to] }, message, (error, sent) =>
        error ? reject(error) : resolve(sent.rejectedErrors ?? []),
      );
    connection.on('error', reject);
    connection.connect((error) => {
      if (error) reject(error);
      else if (user === undefined) send();
      else connection.login({ user, pass: password }, (refusal) => (refusal ? reject(refusal) : send()));
    });
  });
}

const nameOf = ({ host, port }: SmtpSettings): string => `The mail server ${host}, port ${port},`;

const portRemedy = 'Check server, port and encryption: usually 587 goes with STARTTLS, and 465 with TLS.';

function explained(
  { code, message, response, responseCode = 0 }: SmtpError,
  server: SmtpSettings,
): ErrorInfo {
  const name = nameOf(server);
  const said = serverReason(response ?? message, secretsOf(server));
  const cause = response === undefined ? said : `It answered: ${said}`;
  // Codes from 400 to 499 ask the client to try again later.
  const isFinal = responseCode >= 500;
  if (code === 'EAUTH') {
    const remedy = 'Check user and password. Some providers require an app password.';
    return {
      kind: isFinal ? 'auth-failed' : 'tool-failed',
      message: `${name} refused the login.`,
      cause,
      remedy,
    };
  }
  if (code === 'EENVELOPE' || code === 'EMESSAGE')
    return { kind: isFinal ? 'invalid-input' : 'tool-failed', message: `${name} refused the mail.`, cause };
  if (response === undefined && /certificate/i.test(message)) {
    const remedy =
      'Use the name that is in its certificate. If no public CA signed that, enter it under Certificate.';
    return { kind: 'unreachable', message: `${name} is not trusted.`, cause, remedy };
  }
  if (code === 'ETLS' || /SSL routines/.test(message)) {
    // OpenSSL's own text is a path in its sources.
    const known = response === undefined ? {} : { cause };
    return {
      kind: 'unreachable',
      message: `${name} did not start encryption.`,
      ...known,
      remedy: portRemedy,
    };
  }
  return { kind: 'unreachable', message: `${name} cannot be reached.`, cause, remedy: portRemedy };
}

/** Not to be retried: the others would get the mail again. */
function someRefused(refusals: readonly SmtpError[], server: SmtpSettings): MinimeError {
  const recipients = refusals.map(({ recipient }) => recipient).join(', ');
  return new MinimeError({
    kind: 'invalid-input',
    message: `${nameOf(server)} took the mail, but not for ${recipients}.`,
    cause: `It answered: ${serverReason(refusals[0]?.response ?? '', secretsOf(server))}`,
  });
}

/** The password, also as AUTH LOGIN and AUTH PLAIN send it. */
const secretsOf = ({ user, password }: SmtpSettings): string[] =>
  password === undefined
    ? []
    : [password, ...[password, `\0${user}\0${password}`].map((text) => Buffer.from(text).toString('base64'))];
