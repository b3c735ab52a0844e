/** What is not known about real ESXi hosts. Minime must work with each of these on and off. */
export const defaultSwitches = {
  /** A VM whose `.vmx` another host has locked is invalid here, and the file cannot be read. */
  lockedVmxIsInvalid: true,
  /** A start at another place asks "moved or copied?". */
  asksIfMoved: true,
  /** A VM that waits for an answer before it has started shows as on. */
  onWhileAsking: true,
  /** A VM that runs on without its storage shows as invalid. */
  invalidWithoutStorage: false,
  /** A host powers off a VM that has lost its locks, instead of asking. */
  answersLostLock: false,
  /** `cleanShutdown` in the `.vmx` tells how the VM ended. */
  marksCleanShutdown: true,
  /** A hard power-off counts as a clean shutdown there. */
  marksPowerOff: true,
  /** NFS 3 breaks the locks of a VM so slowly that a start outlasts its time limit. */
  slowNfsLocks: false,
  /** A change that was given to a hung hostd takes place when it recovers. */
  lateChanges: true,
  /** Tracking starts anew after a power cut or a power-off. */
  hardStopResetsTracking: true,
  /** The free licence allows NFC and the query for changed areas. */
  freeLicenceReads: true,
  /** A power cut undoes the changes of registrations and autostart since the settings were last saved. */
  losesUnsavedSettings: true,
};
export type EsxiSwitches = typeof defaultSwitches;

/** How long things take. */
export const defaultTiming = {
  apiMs: 50,
  sshMs: 100,
  vimCmdMs: 1_000,
  saveMs: 2_000,
  /** Until a call gives up on a host that is silent. */
  connectMs: 10_000,
  /** Until a call gives up on a hostd that hangs. */
  apiLimitMs: 30_000,
  vimCmdLimitMs: 60_000,
  startLimitMs: 300_000,
  bootMs: 120_000,
  fenceMs: 5_000,
  powerOnMs: 1_500,
  /** From the start of a guest until its Tools run. */
  toolsMs: 20_000,
  guestShutdownMs: 10_000,
  snapshotMs: 1_500,
  consolidationMs: 3_000,
  /** Of clones, and of reading and writing disks. */
  bytesPerMs: 100_000,
  /** Until a host sees that the holder of a lock lives. */
  liveLockMs: 4_000,
  vmfsLockMs: 16_000,
  /** For each file, up to `nfsLocksMs` for all of a VM. */
  nfsLockMs: 35_000,
  nfsLocksMs: 120_000,
  slowNfsLocksMs: 520_000,
  nfs41LeaseMs: 90_000,
};
export type EsxiTiming = typeof defaultTiming;
