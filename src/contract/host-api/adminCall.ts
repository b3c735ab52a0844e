import { z } from 'zod';

/** Who has logged in to a host. */
export const loginSchema = z.object({
  /** The account that logged in, even if it has become root with sudo since. */
  account: z.string().max(100),
  /** The address of its SSH client. Absent at a local login, and if sudo has dropped it. */
  from: z.string().max(100).optional(),
});
export type Login = z.infer<typeof loginSchema>;

/**
 * The calls of the console that a command may pass on to another host. The list is short because a host's key opens
 * them all. The called host checks `params` with the schema of the call.
 */
export const adminCallSchema = z.object({
  call: z.enum([
    'maintenance.enter',
    'maintenance.leave',
    'failback.start',
    'vm.power',
    'vm.migrate',
    'vmware.act',
  ]),
  params: z.unknown(),
  login: loginSchema,
});
export type AdminCallName = z.infer<typeof adminCallSchema>['call'];
