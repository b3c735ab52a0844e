import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { replicaPermitSchema } from '../vm/replicas.ts';
import { vmUuidSchema } from '../vm/vm.ts';

const nothing = z.object({});
const vm = z.object({ vm: vmUuidSchema });

/**
 * The work on the files of replicas that the agent hands to a worker process, since storage may hang.
 * `src/host/backup/replication` does the work. For an entry with the parameter `vm`, the caller holds the
 * lock on that VM's replica or disks, unless the entry says otherwise.
 */
export const replicaWork = {
  /** Sends the passes of this host, and tidies up, until the work is cancelled. */
  replicate: { params: nothing, result: nothing },
  /**
   * Applies the log of a replica, and gives its images the paths of the VM's disks. `mark` is the mark of the
   * order that makes them the VM. In a move, `resumes` says whether the VM is resumed after it has arrived.
   */
  'place-replica': {
    params: vm.extend({ mark: z.uuid(), isMove: z.boolean(), resumes: z.boolean().optional() }),
    result: nothing,
  },
  /** Rejects if the old disks with this `id`, or else the replica, could not be placed. Moves no file. */
  'check-state': { params: vm.extend({ id: z.string().optional() }), result: nothing },
  /** Gives the old disks with this `id` their paths back, for the order with this `mark`. */
  'place-old-disks': { params: vm.extend({ id: z.string(), mark: z.uuid() }), result: nothing },
  /** Renames the disks of a VM that is off on this host, and records them as old disks. */
  'set-aside': { params: vm, result: nothing },
  /** Returns a fault if the VM is off and one of its disks is older than its replica. This needs no lock. */
  'check-own-disks': { params: vm, result: z.object({ fault: errorInfoSchema.optional() }) },
  /** Completes or undoes the placing of a replica or of old disks. */
  'settle-replica': { params: vm, result: nothing },
  /**
   * Prepares a move: puts overlays on the disks of a VM, and sends `peer` all that lies below them. Returns
   * the ID of the last pass.
   */
  'cover-disks': { params: vm.extend({ peer: z.string() }), result: z.object({ pass: z.string() }) },
  /**
   * Makes the replica of an ESXi VM the VM, on the host `on`, and leaves it off. `vmx` is the path of the
   * original that it replaces. If `vmx` is absent, the work is refused while any host still has the VM. The
   * worker takes the lock itself.
   */
  'take-vmware-replica': {
    params: vm.extend({ ...replicaPermitSchema.shape, on: z.string(), vmx: z.string().optional() }),
    result: nothing,
  },
  /** Creates the disk onto which the self-test of the host `from` moves its test VM. */
  'place-test-disk': { params: z.object({ from: z.string() }), result: nothing },
  /** Merges the overlay of that test VM after its move, and returns the hashes of the disk's blocks. */
  'merge-test-disk': { params: z.object({ from: z.string() }), result: z.object({ hashes: z.string() }) },
  /** Sets aside the copies that a failover or a move has left on this host. */
  'retire-copies': { params: nothing, result: nothing },
} as const;
