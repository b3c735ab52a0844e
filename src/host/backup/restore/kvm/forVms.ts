/**
 * What VMs need before they can use the files and sockets that Minime makes for them. Minime is root, and QEMU is
 * not. `xml`: the definition of the VM, which may name a user of its own.
 */
export interface ForVms {
  /** Rejects with `not-permitted` unless the VM could use disks that are created in this folder. */
  mustReach(xml: string, folder: string): Promise<void>;
  /** Gives the VM a disk that was just created, and hides it from other users. */
  handOver(xml: string, path: string): Promise<void>;
  /** Makes this host serve restore points on this socket. Rejects unless the VM may connect to it. */
  serve(xml: string, socket: string): Promise<void>;
  /** What the VM needs to start and this host lacks, in words. `made`: files that will be there by then. */
  lacks(xml: string, made: readonly string[]): Promise<string[]>;
}
