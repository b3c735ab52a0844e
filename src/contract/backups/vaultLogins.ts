import { z } from 'zod';

const text = z.string().max(2000);

/** What one host has found out about the machine of a vault over SSH. */
export const loginReportSchema = z.object({
  /** The machine has a host key of this host. Nothing else is tried then. */
  isSelf: z.boolean().optional(),
  /** The VM of this host whose network card answers for the machine's address. */
  vm: text.optional(),
  /**
   * The accounts to which root logs in without a prompt. `key`: the file or comment of the key that was accepted, and
   * `line` its public half. Both are absent if the machine asked for no key.
   */
  logins: z.array(z.object({ user: text, key: text.optional(), line: text.optional() })).max(2),
  /** Why an attempt ended before the machine had refused it. */
  untried: text.optional(),
});
export type LoginReport = z.infer<typeof loginReportSchema>;

/** Enough for two accounts, with each key of a host alone. */
export const loginsMs = 120_000;
