import { z } from 'zod';
import { backupSettingsSchema } from './backup.ts';

const name = z.string().max(1000);

/** A cluster or single host at the time of one backup. It has no secret. */
export const siteRecordSchema = z.object({
  /** ID of the cluster, or of the machine. */
  id: name,
  name,
  at: z.number(),
  /** The hosts whose VMs are listed. */
  hosts: z.array(name).max(1000),
  vms: z.array(z.object({ uuid: name, name, isOn: z.boolean(), autostart: z.boolean() })).max(20_000),
  /** The repository that this backup went to. A copy of the point lies in another. */
  writtenTo: z.object({ id: name, folder: z.string().max(6000) }),
  backups: backupSettingsSchema.optional().catch(undefined),
  /** A `Policy` and a `NotificationView`, which the console checks before it offers them. Absent if never edited. */
  policy: z.unknown().optional(),
  notifications: z.unknown().optional(),
});
export type SiteRecord = z.infer<typeof siteRecordSchema>;

/** The most networks, filters and pools of one VM. */
export const mostObjects = 200;

/** A virtual network, network filter or storage pool of libvirt. */
export const libvirtObjectSchema = z.object({
  kind: z.enum(['network', 'filter', 'pool']),
  name: z.string().regex(/^[^/\p{Cc}]{1,200}$/u),
});
export type LibvirtObject = z.infer<typeof libvirtObjectSchema>;

export const isSameObject = (one: LibvirtObject, other: LibvirtObject): boolean =>
  one.kind === other.kind && one.name === other.name;

export const offeredObjectSchema = libvirtObjectSchema.extend({
  /** What it would do on a host. */
  summary: z.string(),
  /** False if it takes storage or network cards of the host, which the admin must know to be the right ones. */
  isProposed: z.boolean(),
});
export type OfferedObject = z.infer<typeof offeredObjectSchema>;
