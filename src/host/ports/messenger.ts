import type { SmtpSettings } from '../../contract/cluster/notifications.ts';
import { type ErrorInfo, MinimeError } from '../../contract/errors.ts';

export interface Mail {
  to: readonly string[];
  from?: string | undefined;
  subject: string;
  text: string;
}

/** An object is sent as JSON, a string as plain text. */
export type PostBody = object | string;

interface Hints {
  /** How long the server asks us to wait. */
  retryAfterMs?: number | undefined;
  /** True if a refusal may end by itself, and further attempts do no harm. */
  mayPass?: boolean;
  /** The recipients for whom the server has taken the mail all the same. */
  reached?: readonly string[];
}

/** A server's answer that matters for the next attempt. */
export class DeliveryError extends MinimeError {
  readonly hints: Hints;

  constructor(info: ErrorInfo, hints: Hints) {
    super(info);
    this.hints = hints;
  }
}

/**
 * Sends messages from this host to admins. Error messages never contain a password, or more of an address than its
 * server. If another attempt would not help, a call rejects with `invalid-input` (this message is refused), or with
 * `unsupported`, `auth-failed` or `not-found` (any would be). `tool-failed`: the server has answered "not now".
 */
export interface Messenger {
  /** Resolves when the mail server, or without one this host's mail system, has accepted the mail. */
  mail(mail: Mail, server?: SmtpSettings): Promise<void>;
  /** Resolves when the server has accepted the message. `certificate`: trusted in place of the public CAs. */
  post(url: string, body: PostBody, certificate?: string): Promise<void>;
  /** Calls the address of a monitor that expects to hear from us. */
  ping(url: string, certificate?: string): Promise<void>;
}
