import type { SmtpSettings } from '../../contract/cluster/notifications.ts';

export interface Mail {
  to: readonly string[];
  from?: string | undefined;
  subject: string;
  text: string;
}

/** An object is sent as JSON, a string as plain text. */
export type PostBody = object | string;

/**
 * Sends messages from this host to admins. Error messages never contain a password, or more of an address than its
 * server.
 */
export interface Messenger {
  /**
   * Resolves when the mail server, or without one this host's mail system, has accepted the mail. Rejects with
   * `unsupported`, `auth-failed` or `invalid-input` if another attempt would not help.
   */
  mail(mail: Mail, server?: SmtpSettings): Promise<void>;
  /**
   * Resolves when the server has accepted the message. Rejects with `unreachable`, `timeout`, or
   * `tool-failed` and the HTTP status.
   */
  post(url: string, body: PostBody): Promise<void>;
  /** Calls the address of a monitor that expects to hear from us. Rejects like `post`. */
  ping(url: string): Promise<void>;
}
