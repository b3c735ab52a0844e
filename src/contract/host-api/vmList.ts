import { z } from 'zod';
import { wantedVmSchema } from './survey.ts';

/*
 * Each Linux host sends a list of its VMs to the other hosts. They use the list when neither that host nor
 * its quorum disk answers, and to learn of starts that the host could not write to its run record.
 */

/** One VM in a list. "This host" and "here" mean the host that the list describes. */
const listedVmSchema = z.object({
  uuid: z.string().max(36),
  name: z.string().max(1000),
  /** The ID that the record of copies uses for this host's copy of the VM. */
  copyId: z.string().max(200),
  /** True if the VM should run on this host. */
  wanted: z.boolean(),
  /**
   * When `wanted` last became true, in Unix milliseconds, or 0 if the VM has never run here. If several hosts
   * list a VM, the latest time decides which of them had it last.
   */
  since: z.number(),
  /** The host that the VM has moved to. It is set until that host's own list shows the VM. */
  movedTo: z.string().max(200).optional(),
  /** True if the VM starts when its host boots, whether Minime or libvirt starts it. */
  autostart: z.boolean(),
  /** Set if an admin has left the VM's autostart to libvirt. */
  startsByItself: z.literal(true).optional(),
  /** The entry that the run record lacks. It is set if the VM's start could not be recorded. */
  unsaved: wantedVmSchema.optional(),
  /**
   * The size of the VM, which is set while the VM is not `wanted`. If libvirt fails right after starting the
   * VM, the host can no longer ask for the size, and makes `unsaved` from this field. An invalid size is
   * dropped, and the rest of the list stays valid.
   */
  needs: wantedVmSchema.pick({ memory: true, vcpus: true }).optional().catch(undefined),
});
export type ListedVm = z.infer<typeof listedVmSchema>;

/** The list of the VMs of one Linux host. */
export const vmListSchema = z.object({
  vms: z.array(listedVmSchema).max(10_000),
  /**
   * The version of the list. Only the host that the list describes sets it, and raises it with each change.
   */
  stamp: z.number().default(0),
});
export type VmList = z.infer<typeof vmListSchema>;
