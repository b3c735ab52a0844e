/** A processor as a guest sees it that is given its host's own. */
export interface Processor {
  /** Vendor, family and model, such as "GenuineIntel 6/85". */
  signature: string;
  /** The flags on which a guest can come to rely, with the kernel's names, sorted. */
  flags: string[];
  /** A hash of the model and the features that libvirt finds. Releases of libvirt differ in it. */
  byLibvirt: string;
}

/** What this host offers to the VMs of other hosts. */
export interface HypervisorFacts {
  arch: string;
  /** The nearest model that libvirt knows. Unequal processors may get one name, and equal ones two. */
  cpuModel?: string;
  /** Undefined on an architecture whose flags Minime cannot read. */
  processor?: Processor | undefined;
  acceleration: boolean;
  machines: string[];
  /** Active virtual networks. */
  networks: string[];
}
