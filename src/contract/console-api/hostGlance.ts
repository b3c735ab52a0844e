import { z } from 'zod';
import { kvmNetworkSchema } from '../vmware/vmwareSettings.ts';

/* What the console reads over SSH, so also from a host without the host program. Sizes are bytes. */

export const hostGlanceSchema = z.object({
  system: z.string(),
  bootedAt: z.number(),
  cpuPercent: z.number(),
  memoryTotal: z.number(),
  memoryFree: z.number(),
  /** Null if libvirt does not answer. `problem` says why. */
  vms: z.array(z.object({ name: z.string(), isRunning: z.boolean() })).nullable(),
  problem: z.string().optional(),
});
export type HostGlance = z.infer<typeof hostGlanceSchema>;

export const hostPlacesSchema = z.object({
  folders: z.array(
    z.object({
      path: z.string(),
      /** `disks`: where VMs have their disks. `pool`: of libvirt. `import`: no folder, but the main file of a VM. */
      kind: z.enum(['disks', 'pool', 'mount', 'repository', 'import']),
      /** Null if its storage does not answer. */
      free: z.number().nullable(),
      /** FAT holds no file of 4 GiB. */
      isFat: z.boolean().optional(),
      /** What else its disk, ZFS pool or server holds. */
      beside: z.enum(['vms', 'system']).optional(),
    }),
  ),
  /** What the disks of its VMs take. */
  vmBytes: z.number().optional(),
  networks: z.array(kvmNetworkSchema),
  /** Names of the network cards that have an address. */
  cards: z.array(z.string()).optional(),
});
export type HostPlaces = z.infer<typeof hostPlacesSchema>;
