/** Durations in milliseconds, measured on real hosts (three nodes, token 1000 ms, SBD, TCG guests). */
export const labTiming = {
  /** A host dies → the others notice. */
  detectionMs: 3_500,
  /** A host has booted, or a network works again → one membership. */
  joinMs: 1_000,
  /** Fencing requested → confirmed. */
  fencingMs: 11_500,
  /** Fencing failed → next attempt. */
  fencingRetryMs: 2_000,
  /** Mounting a quorum disk whose last holder is known to be gone, and starting the agent. */
  mountMs: 200,
  /** Multi-mount protection watches a disk whose last holder may be alive. */
  mountWatchMs: 11_000,
  /** Power on → engine running. */
  bootMs: 6_000,
  /** Starting a VM until the hypervisor reports it as running. A failing start is reported sooner. */
  vmStartMs: 1_000,
  vmStartFailureMs: 300,
  /** Starting a VM for a trial, and ending it. */
  vmTrialMs: 1_200,
  /** Guest asked to shut down → off. */
  guestShutdownMs: 2_000,
  /** One quarter of a live migration. */
  migrationStepMs: 500,
  /** Copying a whole disk of any size, in a backup, a restore, or while its VM runs from a restore point. */
  diskCopyMs: 4_000,
  /** A call to another host, there and back. */
  messageMs: 5,
  /** The SSH client gives up if there is no answer. */
  connectTimeoutMs: 3_000,
  /** SSH's keepalives end a call to a host that has died. Real ones are quicker, but no code may rely on that. */
  deadPeerMs: 30_000,
  /** Changing a document that all hosts share. */
  documentMs: 20,
  /** Deployment: the package manager installs the missing packages; Corosync, SBD and Pacemaker start. */
  installMs: 11_000,
  engineStartMs: 13_000,
} as const;

export type Timing = Record<keyof typeof labTiming, number>;
