import { z } from 'zod';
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
});
export type KnownVmwareHost = z.infer<typeof knownVmwareHostSchema>;

export const vmwareSettingsSchema = z.object({
  /** The Linux host that looks after the VMware hosts. After its failure, the host that has its quorum disk does. */
  home: z.string(),
  /** The VMware hosts of this cluster. */
  hosts: z.array(knownVmwareHostSchema).max(200),
  /** By the name of the port group. */
  networks: z.record(z.string().max(1000), kvmNetworkSchema),
});
export type VmwareSettings = z.infer<typeof vmwareSettingsSchema>;

export const noVmware: VmwareSettings = { home: '', hosts: [], networks: {} };
