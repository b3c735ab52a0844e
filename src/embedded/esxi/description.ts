import { z } from 'zod';

/** Memory and capacity are in GiB. */
export const esxiHostSchema = z.object({
  name: z.string(),
  memory: z.number().positive().default(32),
  cores: z.number().int().positive().default(8),
  freeLicence: z.boolean().default(false),
  hardwareVersion: z.number().int().default(21),
  networks: z.array(z.string()).default(['VM Network']),
});

export const esxiDatastoreSchema = z.object({
  name: z.string(),
  type: z.enum(['vmfs', 'nfs', 'nfs41', 'vsan']).default('vmfs'),
  capacity: z.number().positive().default(500),
  access: z.enum(['read-write', 'read-only', 'denied']).optional(),
  locking: z.boolean().optional(),
  /** Those that mount it: one for a local datastore. Default: all that exist so far. */
  hosts: z.array(z.string()).optional(),
});

export const esxiVmSchema = z.object({
  name: z.string(),
  host: z.string(),
  /** Default: the first of its host. */
  datastore: z.string().optional(),
  /** Default: `uuidOf` its name. */
  uuid: z.string().optional(),
  memory: z.number().positive().default(1),
  vcpus: z.number().int().positive().default(1),
  cpuMhz: z.number().nonnegative().default(200),
  /** Only the first is written to. */
  disks: z.number().int().min(0).max(15).default(1),
  network: z.string().default('VM Network'),
  hardwareVersion: z.number().int().default(19),
  tools: z.boolean().default(true),
  /** Changed block tracking is switched on. */
  tracking: z.boolean().default(true),
  autostart: z.boolean().default(false),
  running: z.boolean().default(true),
  /** Its guest writes nothing. */
  idle: z.boolean().optional(),
  /** Further lines of its `.vmx`, such as `scsi0:0.sharing`. */
  settings: z.record(z.string(), z.string()).default({}),
});
export type VmDescription = z.infer<typeof esxiVmSchema>;

export const esxiDescriptionSchema = z.object({
  hosts: z.array(esxiHostSchema).default([]),
  datastores: z.array(esxiDatastoreSchema).default([]),
  vms: z.array(esxiVmSchema).default([]),
});
export type EsxiDescription = z.input<typeof esxiDescriptionSchema>;
