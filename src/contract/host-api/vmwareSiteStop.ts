import { z } from 'zod';
import { vmwareVmViewSchema } from './vmwareSection.ts';

const hostName = z.string().max(200);

const stoppedVmSchema = vmwareVmViewSchema.pick({
  uuid: true,
  name: true,
  vmx: true,
  memory: true,
  vcpus: true,
  networks: true,
  needs: true,
  hasTools: true,
});

const stoppedHostSchema = z.object({
  name: hostName,
  bootedAt: z.number(),
  /** The VMs that were seen running. `hasTools` stays true when the Tools end during the shutdown. */
  vms: z.array(stoppedVmSchema).max(2048),
  /** By then all its VMs were off, and their replicas had got what they would get. */
  endedAt: z.number().optional(),
});
export type StoppedHost = z.infer<typeof stoppedHostSchema>;

/** What ran on the protected VMware hosts when the site was told to stop. Times are Unix milliseconds. */
export const stopRecordSchema = z.object({
  format: z.literal(1),
  /** The number of earlier stops that the keeper's journal had dealt with. It names a stop without a clock. */
  round: z.number().int().nonnegative(),
  /** The stop wrote no journal later than this. */
  stamp: z.number(),
  /** The hosts that answered. */
  hosts: z.array(stoppedHostSchema).max(200),
});
export type StopRecord = z.infer<typeof stopRecordSchema>;

/** What a Linux host that stops with the site tells the others. */
export const stopPartSchema = z.object({
  /** The VMware hosts whose VMs it cannot shut down now. */
  unable: z.array(hostName).max(200),
  /** True if it makes the passes of the replicas. */
  isKeeper: z.boolean(),
  /** Set once the VMs are off. A pass that begins later is the last one. In Unix milliseconds. */
  lastPassesFrom: z.number().optional(),
});
export type StopPart = z.infer<typeof stopPartSchema>;

export const stopAnswerSchema = z.object({
  /** True while this host stops with the site. Its record is not complete then. */
  isStopping: z.boolean(),
  /** The UUID of its machine, which may be a VM on a VMware host. */
  machine: z.string().max(100).optional(),
  record: stopRecordSchema.optional(),
  part: stopPartSchema.optional(),
});
export type StopAnswer = z.infer<typeof stopAnswerSchema>;
