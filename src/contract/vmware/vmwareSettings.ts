import { z } from 'zod';
import { folderSchema } from '../folder.ts';
import { boardViewSchema } from './board.ts';
import { probeReportSchema } from './probe.ts';
import { vmwareAddressSchema } from './vmwareAddress.ts';

/** Where the cards of a port group are connected on KVM: a bridge of the hosts, or a network of libvirt. */
export const kvmNetworkSchema = z.object({
  kind: z.enum(['bridge', 'network']),
  name: z.string().regex(/^[\w.:-]{1,64}$/, 'Enter a name such as br0.'),
});

export const knownVmwareHostSchema = vmwareAddressSchema.extend({
  /** When its account was last set up, in Unix milliseconds. */
  setUpAt: z.number().optional(),
  /** What it has proved. Absent until its first probe has ended. */
  probe: probeReportSchema.optional(),
  /** Set while a probe that an admin has asked for has not ended. */
  probeWanted: z.literal(true).optional(),
  /** Set if its VMs restart on the other protected hosts when it fails, and theirs on it. */
  protected: z.literal(true).optional(),
  /** Its management board, by which it is fenced. */
  board: boardViewSchema.optional(),
  /** Set during a planned stop: it gets no VMs, and its silence starts nothing. */
  stopped: z.object({ at: z.number(), by: z.string().optional() }).optional(),
});
export type KnownVmwareHost = z.infer<typeof knownVmwareHostSchema>;

/** Where a VM starts from its last restore point if no ESXi host can take it. */
export const kvmFallbackSchema = z.object({
  /** The Linux host that starts it. */
  to: z.string().max(200),
  /** For its disks. */
  folder: folderSchema,
  /** Name of the backup repository. */
  repository: z.string().max(200),
});
export type KvmFallback = z.infer<typeof kvmFallbackSchema>;

export const vmwareSettingsSchema = z.object({
  /** The Linux host that looks after the VMware hosts. After its failure, the host that has its quorum disk does. */
  home: z.string(),
  /** The VMware hosts of this cluster. */
  hosts: z.array(knownVmwareHostSchema).max(200),
  /** By the name of the port group. */
  networks: z.record(z.string().max(1000), kvmNetworkSchema),
  /** UUIDs of VMs on local datastores that the cluster needs in order to start, so that ESXi keeps their autostart. */
  keptAutostart: z.array(z.string().max(36)).optional(),
  /** The VMs that may fail over to KVM, by UUID. */
  toKvm: z.record(z.string().max(36), kvmFallbackSchema).optional(),
});
export type VmwareSettings = z.infer<typeof vmwareSettingsSchema>;

export const noVmware: VmwareSettings = { home: '', hosts: [], networks: {} };
