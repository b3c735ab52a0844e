import { z } from 'zod';

/** A fence agent reads one parameter from each line. */
const line = z.string().regex(/^\P{Cc}{0,255}$/u, 'Use one line of at most 255 characters.');

/** The management board of a VMware host, which can cut its power. Holds a secret. */
export const boardSchema = z.object({
  /** The fence agent that speaks to it, such as `fence_ipmilan` or `fence_redfish`. */
  agent: z.string().regex(/^fence_\w{1,60}$/, 'A fence agent is named fence_…'),
  /** A host name or an IP address. */
  address: z.string().regex(/^[A-Za-z0-9:][\w.:-]{0,252}$/, 'Enter a host name or an IP address.'),
  /** Absent for the agent's default. */
  port: z.number().int().min(1).max(65_535).optional(),
  /** An account on the board that may switch the power. */
  user: line,
  /** Of that account. */
  password: line,
  /** Further parameters of the agent, named as in its metadata, such as `lanplus` or `ssl_insecure`. */
  options: z
    .record(z.string().regex(/^(?!action$|option$)[a-z][\w-]{0,63}$/), line)
    .refine((options) => Object.keys(options).length <= 32, 'Give at most 32 options.')
    .optional(),
});

export type Board = z.infer<typeof boardSchema>;

/** What consoles see of a board. Options may hold secrets too, so only their names are shown. */
export const boardViewSchema = boardSchema.omit({ password: true, options: true }).extend({
  /** Names of its further parameters. */
  options: z.array(z.string()).optional(),
});
