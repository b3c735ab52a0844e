import { z } from 'zod';
import { MinimeError } from '../errors.ts';
import { folderSchema } from '../folder.ts';

const port = z.number().int().min(1).max(65_535);

/** What Minime must know of a Linux machine with VMware Workstation. */
export const workstationSchema = z.object({
  /** The account that runs the VMs. */
  user: z.string().regex(/^\w[\w.@-]{0,63}$/, 'Enter the name of an account.'),
  /** The folders with its VMs, which may lie up to four levels deep. They serve as its datastores. */
  folders: z.array(folderSchema).min(1).max(20),
});

/** How a Linux host reaches a VMware host, and recognises it. Holds no secret. */
export const vmwareAddressSchema = z.object({
  /** What Minime calls it. */
  name: z.string().regex(/^[A-Za-z0-9][\w.-]{0,62}$/),
  /** A host name or an IP address. */
  address: z.string().regex(/^[A-Za-z0-9:][\w.:-]{0,252}$/),
  /** Of SSH. */
  sshPort: port,
  /** Of the API of ESXi. */
  apiPort: port,
  /** Its SSH host key, as `known_hosts` has it: the type, a space, and the key. */
  hostKey: z.string().regex(/^[\w@.-]{1,64} [A-Za-z0-9+/=]{1,4096}$/),
  /** SHA-256 of its TLS certificate, in hexadecimal. Absent until it is set up. */
  certificate: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .optional(),
  /** Set if it runs Workstation. Otherwise it is an ESXi host. */
  workstation: workstationSchema.optional(),
});

export type VmwareAddress = z.infer<typeof vmwareAddressSchema>;

/**
 * Begins the name of every snapshot, folder and VM that this cluster makes for itself on a VMware host. Nothing else is
 * ever removed there, so two clusters can look after one host.
 */
export const ownPrefix = (clusterId: string): string => `minime-${clusterId.replace(/\W/g, '').slice(0, 8)}-`;

/** The SSH keys that are root on an ESXi host. */
export const esxiKeysFile = '/etc/ssh/keys-root/authorized_keys';
/** Those of the account that runs the VMs of Workstation, within its home. */
export const workstationKeysFile = '.ssh/authorized_keys';

/** Throws `not-permitted` unless the file lies directly in a folder that has this `ownPrefix`. */
export function ownFile(file: string, prefix: string): string {
  if (/^\/vmfs\/volumes\/(?!\.\.?\/)[^/]+\/([^/]+)\/[^/]+$/.exec(file)?.[1]?.startsWith(prefix) === true)
    return file;
  throw new MinimeError({
    kind: 'not-permitted',
    message: `${file} is in no folder of this cluster, so Minime does not change it.`,
  });
}
