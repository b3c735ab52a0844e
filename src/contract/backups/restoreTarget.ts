import { z } from 'zod';
import { folderSchema } from './backup.ts';
import { libvirtObjectSchema, mostObjects } from './site.ts';
import { diskPlaceSchema } from './volumes.ts';

/** `at-once`: start directly from the restore point, and copy its disks while the VM runs. */
const startSchema = z.enum(['at-once', 'when-complete', 'no']);
export type RestoreStart = z.infer<typeof startSchema>;

/** Formats of restored disks. `vmdk` is for VMware. */
export const diskFormats = ['raw', 'qcow2', 'vmdk'] as const;
export type DiskFormat = (typeof diskFormats)[number];

/** Targets of the disks to restore. Absent to restore all. */
const wantedDisks = z.array(z.string()).min(1).optional();

/** The disks that go to block devices or storage pools. Earlier releases ignore this, and have no `backup.pools`. */
const places = z.array(diskPlaceSchema).max(1000).optional();

/** True if encrypted disks are to come back without encryption. */
const decrypt = z.boolean().optional();

/** True if damaged blocks are to become zeros. No VM is started or rolled back then. Releases up to 0.4.1 ignore it. */
const pastDamage = z.boolean().optional();

const onOtherHost = {
  /** True if the VM is to keep only what it needs to find its disks and its network. */
  basicHardware: z.boolean().optional(),
  /** Networks, filters and pools of the restore point to create and start, unless the host has them. */
  recreate: z.array(libvirtObjectSchema).max(mostObjects).optional(),
};

const vmNameSchema = z
  .string()
  .trim()
  .regex(/^[^/\0\n]{1,80}$/, 'Enter a name without slashes, of at most 80 characters.');

/** What a point is restored to. */
export const restoreTargetSchema = z.discriminatedUnion('kind', [
  /**
   * Resets the VM itself. It is shut down once the restored disks are ready. If it was running, it is started
   * again in any case.
   */
  z.object({
    kind: z.literal('in-place'),
    pastDamage,
    disks: wantedDisks,
    /** Folder for the restored disks. Default: where each disk is now, or was when it was backed up. */
    folder: folderSchema.optional(),
    places,
    start: startSchema,
    decrypt,
    ...onOtherHost,
    /** True if it is to start with its host. */
    autostart: z.boolean().optional(),
  }),
  /**
   * Creates a separate VM beside the original. `folder`: for its disks. Default: where those of the original
   * are.
   */
  z.object({
    kind: z.literal('new-vm'),
    pastDamage,
    name: vmNameSchema,
    folder: folderSchema.optional(),
    places,
    start: startSchema,
    decrypt,
    ...onOtherHost,
  }),
  /** Writes only the disks, as files in a folder of the host. No VM is created or changed. */
  z.object({
    kind: z.literal('images'),
    pastDamage,
    disks: wantedDisks,
    folder: folderSchema,
    format: z.enum(diskFormats),
  }),
  /** Creates the VM on a VMware host, in a new folder, and leaves it off. Only for a point that was made on VMware. */
  z.object({
    kind: z.literal('vmware'),
    pastDamage,
    host: z.string().max(200),
    /** Its name or ID. */
    datastore: z.string().max(1000),
    /** The name of a new VM beside the original. Without one, the VM takes the place of the original, which is lost. */
    name: vmNameSchema.optional(),
  }),
]);
export type RestoreTarget = z.infer<typeof restoreTargetSchema>;

/** True if the restored VM has the UUID of the original. */
export const replacesVm = (to: RestoreTarget): boolean =>
  to.kind === 'in-place' || (to.kind === 'vmware' && to.name === undefined);
