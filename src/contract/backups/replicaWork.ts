import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { replicaPermitSchema } from '../vm/replicas.ts';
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
  /** Gives the old disks with this ID their paths back. */
  'place-old-disks': { params: vm.extend({ id: z.string(), mark: z.uuid() }), result: nothing },
  /** Makes old disks of those that the VM has on this host, where it is off. */
  'set-aside': { params: vm, result: nothing },
  /** Tells if a disk of a VM that is off is older than its replica. Needs no lock. */
  'check-own-disks': { params: vm, result: z.object({ fault: errorInfoSchema.optional() }) },
  /** Completes or undoes the placing of a replica or of old disks. */
  'settle-replica': { params: vm, result: nothing },
  /** Puts overlays on the disks of a VM, and sends all that lies below them. */
  'cover-disks': { params: vm.extend({ peer: z.string() }), result: z.object({ pass: z.string() }) },
  /** Makes the replica on the host `on` the VM, in place of `vmx`, and leaves it off. Without `vmx`, no host may have the VM. Takes the lock itself. */
  'take-vmware-replica': {
    params: vm.extend({ ...replicaPermitSchema.shape, on: z.string(), vmx: z.string().optional() }),
    result: nothing,
  },
  /** These two receive the VM of the self-test of the host `from`. */
  'place-test-disk': { params: z.object({ from: z.string() }), result: nothing },
  'merge-test-disk': { params: z.object({ from: z.string() }), result: z.object({ hashes: z.string() }) },
  /** Sets aside the copies that a failover or a move has left on this host. */
  'retire-copies': { params: nothing, result: nothing },
} as const;
