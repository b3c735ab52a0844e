import { z } from 'zod';

/** A disk, medium or other storage of the VM that a restore point does not hold. */
export const leftOutSchema = z.object({
  /** Its name in the VM: vdb, sda, … Other devices are numbered: filesystem0, memory0, hostdev0. */
  target: z.string().max(100),
  /**
   * `excluded`: an admin chose that. `medium`: a CD, floppy or boot file that is not kept. `unsupported`: no backup can hold such a disk.
   * `unreadable`: this backup could not read it. `device`: one that may or may not hold data.
   */
  kind: z.string().max(100),
  /** The reason, to follow "because". */
  why: z.string().max(2000),
});
export type LeftOut = z.infer<typeof leftOutSchema>;

/** True if data of the VM is missing that the admin may expect in its backups. */
export const isGap = ({ kind }: LeftOut): boolean => !['excluded', 'medium', 'device'].includes(kind);

/** True for the name of storage that is no disk in libvirt's sense. */
export const isOtherStorage = (target: string): boolean =>
  /^(?:filesystem|memory|hostdev|pstore)\d+$/.test(target);

export const leftOutText = ({ target, why }: LeftOut): string =>
  `${target} is left out, because ${why.replace(/\.$/, '')}.`;

export const inClearText = (targets: readonly string[]): string =>
  `${targets.join(', ')} ${targets.length === 1 ? 'is' : 'are'} encrypted in the VM, but the repository holds the data in clear, unless its storage is encrypted.`;
