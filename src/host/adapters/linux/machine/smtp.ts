import { getFips, randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import type { TLSSocket } from 'node:tls';
import SMTPConnection from 'nodemailer/lib/smtp-connection';
import type { SmtpSettings } from '../../../../contract/cluster/notifications.ts';
import { type ErrorInfo, MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { serverReason } from '../../../../network/serverReason.ts';
import { serverTrust } from '../../../../network/serverTrust.ts';
import { withTimeout } from '../../../../util/time.ts';
import { DeliveryError, type Mail } from '../../../ports/messenger.ts';
import { formatMail } from './formatMail.ts';

/**
 * Hands one mail to a server. Uses only nodemailer's connection, which keeps the host program small. nodemailer promises
 * Node 20 and hosts may have 18, so its version is pinned: try a new one there first.
 */
export async function sendBySmtp(mail: Mail, server: SmtpSettings, timeoutMs: number): Promise<void> {
  const { host, port, security, certificate } = server;
  const trust = serverTrust(host, certificate);
  const connection = new SMTPConnection({
    name: greetingName(hostname(), senderOf(mail)),
    host,
    port,
    secure: security === 'tls',
    requireTLS: security === 'starttls',
    ignoreTLS: security === 'none',
    tls: trust.options,
    maxResponseSize: limits.smtpAnswer.value,
    // A relay on this host must be found even if no network card is up.
    allowInternalNetworkInterfaces: true,
    // Otherwise the library would throw where nothing can catch it.
    ...(getFips() === 1 ? { customAuth: { 'CRAM-MD5': () => Promise.reject(new Error(noMd5)) } } : {}),
  });
  const objection = (): Error | undefined =>
    security === 'none' ? undefined : trust.objection(connection._socket as TLSSocket, nameOf(server));
  try {
    const refusals = await withTimeout(converse(connection, mail, server, objection), timeoutMs, {
      message: `${nameOf(server)} did not answer within ${timeoutMs / 1000} s.`,
      remedy: portRemedy,
    });
    connection.quit();
    if (refusals.length > 0) throw someRefused(refusals, mail, server);
  } catch (error) {
    throw error instanceof MinimeError ? error : new MinimeError(explained(error as SmtpError, server));
  } finally {
    connection.close();
  }
}

/** Servers refuse a mail without a sender. */
const senderOf = ({ from, to }: Mail): string => from ?? to[0] ?? '';

/** RFC 5321 asks for a qualified name, and Google's relay refuses the library's `[127.0.0.1]`. Pure. */
export function greetingName(host: string, sender: string): string {
  const isQualified = (name: string): boolean =>
    /^(?:[a-z\d-]+\.)+[a-z][a-z\d-]*$/i.test(name) && !/^localhost\.|\.localdomain$/i.test(name);
  const [label, domain] = [host.split('.')[0]?.replaceAll('_', '-'), sender.split('@')[1]];
  return [host, `${label}.${domain}`, `minime.${domain}`].find(isQualified) ?? 'minime.internal';
}

const noMd5 = 'It offers only CRAM-MD5, which this host refuses in FIPS mode. Allow PLAIN or LOGIN there.';

type SmtpError = SMTPConnection.SMTPError;

/** Resolves with the errors of single recipients, if the server has taken the mail for the others. */
function converse(
  connection: SMTPConnection,
  mail: Mail,
  { user, password }: SmtpSettings,
  objection: () => Error | undefined,
): Promise<SmtpError[]> {
  const from = senderOf(mail);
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
      const obstacle = error ?? objection();
      if (obstacle) reject(obstacle);
      else if (user === undefined) send();
      else connection.login({ user, pass: password }, (refusal) => (refusal ? reject(refusal) : send()));
    });
  });
}

const nameOf = ({ host, port }: SmtpSettings): string => `The mail server ${host}, port ${port},`;

const portRemedy = 'Check server, port and encryption: usually 587 goes with STARTTLS, and 465 with TLS.';

/** Microsoft 365 also answers a wrong password with 5.7.139, so there the words decide. */
const noPasswords =
  /5\.7\.30 Basic auth|(?:basic authentication|SmtpClientAuthentication) is disabled|security defaults policy/i;
const withoutPassword =
  "Send without a user to the MX of your domain (NAME.mail.protection.outlook.com, port 25, STARTTLS), with a connector for the hosts' public address in Exchange. Or use another relay, or a webhook of Teams.";

function explained(
  { code, message, response, responseCode = 0 }: SmtpError,
  server: SmtpSettings,
): ErrorInfo {
  const name = nameOf(server);
  const said = serverReason(response ?? message, secretsOf(server));
  const cause = response === undefined ? said : `It answered: ${said}`;
  // Codes from 400 to 499 ask the client to try again later.
  const isFinal = responseCode >= 500;
  if (noPasswords.test(response ?? ''))
    return {
      kind: 'auth-failed',
      message: `${name} accepts no password, not even an app password: Microsoft 365 has turned that login off.`,
      cause,
      remedy: withoutPassword,
    };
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
  if (responseCode >= 400)
    return {
      kind: isFinal ? 'auth-failed' : 'unreachable',
      message: `${name} turned this host away.`,
      cause,
      remedy: 'If that continues, allow the name and address of this host on the server.',
    };
  return { kind: 'unreachable', message: `${name} cannot be reached.`, cause, remedy: portRemedy };
}

function someRefused(refusals: readonly SmtpError[], { to }: Mail, server: SmtpSettings): MinimeError {
  const recipients = refusals.map(({ recipient }) => recipient);
  const info: ErrorInfo = {
    kind: refusals.every(({ responseCode = 0 }) => responseCode >= 500) ? 'invalid-input' : 'tool-failed',
    message: `${nameOf(server)} took the mail, but not for ${recipients.join(', ')}.`,
    cause: `It answered: ${serverReason(refusals[0]?.response ?? '', secretsOf(server))}`,
  };
  return new DeliveryError(info, { reached: to.filter((one) => !recipients.includes(one)) });
}

/** The password, also as AUTH LOGIN and AUTH PLAIN send it. */
const secretsOf = ({ user, password }: SmtpSettings): string[] =>
  password === undefined
    ? []
    : [password, ...[password, `\0${user}\0${password}`].map((text) => Buffer.from(text).toString('base64'))];
