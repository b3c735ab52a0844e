import { z } from 'zod';
import { wantedVmSchema } from './survey.ts';

const listedVmSchema = z.object({
  uuid: z.string().max(36),
  name: z.string().max(1000),
  /** As in the record of copies. */
  copyId: z.string().max(200),
  /** True if it should run on this host. */
  wanted: z.boolean(),
  /** When that last became true, in Unix milliseconds. 0 if it has never run here. */
  since: z.number(),
  /** Set if it has gone to that host, whose own list has not shown it yet. */
  movedTo: z.string().max(200).optional(),
  autostart: z.boolean(),
  /** Set if its autostart was left to libvirt. */
  startsByItself: z.literal(true).optional(),
  /** Its entry for the run record, while that cannot be written. */
  unsaved: wantedVmSchema.optional(),
  /** Of one that is off: for that entry, if libvirt fails right after starting it. */
  needs: wantedVmSchema.pick({ memory: true, vcpus: true }).optional().catch(undefined),
});
export type ListedVm = z.infer<typeof listedVmSchema>;

/** The VMs of one Linux host. Every host keeps the lists of all, for when neither a host nor its quorum disk answers. */
export const vmListSchema = z.object({
  vms: z.array(listedVmSchema).max(10_000),
  /** Set by its own host. Grows with each change. */
  stamp: z.number().default(0),
});
export type VmList = z.infer<typeof vmListSchema>;
