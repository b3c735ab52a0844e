import { z } from 'zod';

/** What shares a physical disk with a repository, even from another file system. */
export const sameDiskSchema = z.object({
  /** True if the host runs from that disk. */
  system: z.boolean(),
  /** Names of VMs of this host. */
  vms: z.array(z.string()),
  /** What could not be traced to its physical disks. */
  unknown: z.array(z.string()),
});
export type SameDisk = z.infer<typeof sameDiskSchema>;

const some = (names: readonly string[]): string =>
  `${names.slice(0, 5).join(', ')}${names.length > 5 ? ` and ${names.length - 5} more` : ''}`;

/** For the console and the command line. VMs in `besideVms` have a warning of their own. */
export function sameDiskWarnings(place: {
  sameDisk?: SameDisk | undefined;
  besideVms?: readonly string[] | undefined;
}): { title: string; meaning: string }[] {
  if (place.sameDisk === undefined) return [];
  const { system, vms, unknown } = place.sameDisk;
  const sharing = [
    ...(system ? ['the system of the host'] : []),
    ...vms.filter((name) => !place.besideVms?.includes(name)),
  ];
  const shared = {
    title: `This folder is on the same physical disk as ${some(sharing)}`,
    meaning: 'If that disk fails, the backups are lost too. Use another disk, or keep copies elsewhere.',
  };
  const unsure = {
    title: `The physical disks of ${some(unknown)} are not known`,
    meaning: 'Make sure that the backups share no disk with the VMs or the system of the host.',
  };
  return [...(sharing.length > 0 ? [shared] : []), ...(unknown.length > 0 ? [unsure] : [])];
}
