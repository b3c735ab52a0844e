import type { Login } from '../../contract/host-api/adminCall.ts';

/** The log of what admins have changed through this host, whichever process has done it. */
export interface ChangeLog {
  /** Who has started this process. Never rejects. */
  login(): Promise<Login>;
  /** Resolves when the log has the entry. Does nothing on a machine that has no such log. */
  write(entry: object): Promise<void>;
}
