import { z } from 'zod';
import { replicaLeaveSchema } from '../vm/replicas.ts';
import { vmUuidSchema } from '../vm/vm.ts';

const nothing = z.object({});
const vm = z.object({ vm: vmUuidSchema });

/** What the agent has a worker do with the files of replicas. For those with a VM, it holds the lock. */
export const replicaWork = {
  /** Sends the passes of this host, and tidies up, until it is cancelled. */
  replicate: { params: nothing, result: nothing },
  /** Applies the log, and gives the images the paths of the VM's disks. `mark`: of the copy that they are to become. */
  'place-replica': {
    params: vm.extend({ mark: z.uuid(), isMove: z.boolean(), resumes: z.boolean().optional() }),
    result: nothing,
  },
  /** Completes or undoes that. */
  'settle-replica': { params: vm, result: nothing },
  /** Puts overlays on the disks of a VM, and sends all that lies below them. */
  'cover-disks': { params: vm.extend({ peer: z.string() }), result: z.object({ pass: z.string() }) },
  /** Makes the replica on the host `on` the VM, in place of `vmx`, and leaves it off. Without `vmx`, no host may have the VM. Takes the lock itself. */
  'take-vmware-replica': {
    params: vm.extend({ ...replicaLeaveSchema.shape, on: z.string(), vmx: z.string().optional() }),
    result: nothing,
  },
  /** Sets aside the copies that a failover or a move has left on this host. */
  'retire-copies': { params: nothing, result: nothing },
} as const;
