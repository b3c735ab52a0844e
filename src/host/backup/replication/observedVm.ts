import { type ErrorInfo } from '../../../contract/errors.ts';
import { type ReplicaWish } from '../../../contract/vm/replicas.ts';
import type { LocalDiskFile } from '../../replicas/records.ts';
import { type NamedVm } from '../../store/register/entry.ts';
import { type Assigned } from './choosePeer.ts';
import { type PassSource } from './pass.ts';
import { PeerLinks } from './peerLinks.ts';

/** A VM as a round has found it, with the calls that differ between KVM and ESXi. */
export interface ObservedVm {
  vm: NamedVm;
  /** The ESXi host that has the VM. Absent for a VM on KVM. */
  from?: string;
  /** Why no pass can be made now. */
  obstacle: ErrorInfo | undefined;
  /**
   * `disks` and `diskFault` are absent for a VM on ESXi. `diskFault` is what the round itself has found.
   * `OwnDisks` finds further faults.
   */
  disks?: readonly LocalDiskFile[];
  diskFault?: ErrorInfo | undefined;
  wish: ReplicaWish;
  /**
   * When this changes, the next pass does not wait for the interval or for `restMs`. On KVM it is the `run`
   * of the VM's `WriteMark`, and undefined while the VM is off.
   */
  run: string | undefined;
  /** When this changes, the replica no longer counts as one that could start. */
  generation: string | undefined;
  /** This text stays the same as long as there is nothing to send. */
  changeMark: string;
  /**
   * Set while the VM is off and its host cannot tell whether it has failed over: the seconds since its disks
   * were written.
   */
  uncheckedS?: number | undefined;
  /** The host on which a move or an admin wants the replica. */
  wantedPeer: string | undefined;
  /** The least time from one snapshot to the next, also after a failure. */
  restMs: number;
  /** Returns the best host for a new replica, other than `except`. Rejects if there is none. */
  choosePeer(links: PeerLinks, among: { assigned: Assigned; except: string | undefined }): Promise<string>;
  /** Prepares one pass to the peer `to`. */
  source(to: string): Promise<PassSource>;
  /** Records the VM's disks and its present peer on this host. It is called before and after a pass. */
  record?(peer: string | undefined): Promise<void>;
  /** Removes the bitmap of a replica that is given up. */
  endTracking?(checkpoint: string): Promise<void>;
}
