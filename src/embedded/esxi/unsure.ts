/*
 * What is not known about real ESXi hosts, with the likelier answer. Minime must work with each of these both ways. Both
 * simulators take their switches from here, and both must pass `test/support/esxiConformance.ts`.
 */

/** Both simulators model these. */
export const unsureOfBehaviour = {
  /** A VM whose `.vmx` another host has locked is invalid here, and the file cannot be read. */
  lockedVmxIsInvalid: true,
  /** A start at another place asks "moved or copied?". */
  asksIfMoved: true,
  /** A VM that waits for an answer before it has started shows as on. */
  onWhileAsking: true,
  /** A host powers off a VM that has lost its locks, instead of asking. */
  answersLostLock: false,
  /** `cleanShutdown` in the `.vmx` tells how the VM ended. */
  marksCleanShutdown: true,
  /** A hard power-off counts as a clean shutdown there. */
  marksPowerOff: true,
  /** Tracking starts anew after a power cut or a power-off. */
  hardStopResetsTracking: true,
  /** The free licence allows NFC and the query for changed areas. That was seen only on 8.0. */
  freeLicenceReads: true,
  /** A power cut undoes the changes of registrations and autostart since the settings were last saved. */
  losesUnsavedSettings: true,
  /** Quiescing without Tools gives a snapshot that is not quiesced, instead of failing. */
  quiescingIsOptional: true,
};

/** These show only in long outages, so only the embedded hosts model them, in virtual time. */
export const unsureOfOutages = {
  /** A VM that runs on without its storage shows as invalid. */
  invalidWithoutStorage: false,
  /** NFS 3 breaks the locks of a VM so slowly that a start outlasts its time limit. */
  slowNfsLocks: false,
  /** A change that was given to a hung hostd takes place when it recovers. */
  lateChanges: true,
};

/** These need the real protocols and files, so only the hosts of the lab model them. */
export const unsureOfProtocols = {
  /** The API refuses arguments that are not in the order of the schema. */
  argumentOrderMatters: true,
  /** DiskRandomRead, GetVmFiles and ChangeTracking are enough. Otherwise a ticket for NFC needs DiskRandomAccess. */
  threePrivilegesSuffice: true,
  /** A lapsed login is HTTP 200 with `missingSet`, instead of a SOAP fault. */
  lapsedLoginLooksFine: true,
  /** The prefix of `type` attributes is `xsi`. */
  usualPrefix: true,
  /** NFC opens disks on NFS 4.1. */
  nfcOnNfs41: true,
  /** The shell cannot read a frozen disk on NFS, as on VMFS 6. */
  frozenIsBusyOnNfs: true,
  /** A reset of tracking changes the part of a changeId before its slash. */
  resetChangesId: true,
  /** Growing a disk resets tracking. Otherwise its new part is never reported as changed. */
  growthResetsTracking: true,
  /** Changed areas are multiples of 64 KiB. */
  areasAreAligned: true,
  /** A thin disk that is written at offsets stays thin. */
  offsetWritesStayThin: true,
  /** A clone has the CID of its source. */
  cloneKeepsCid: true,
  /** `snapshot.create` and `snapshot.remove` return only when they are done. */
  snapshotCommandsWait: true,
  /** `vim-cmd` exits with 1 when it has failed, instead of 0. */
  failuresExitNonZero: true,
  /** A start waits for the locks of a dead host to lapse, instead of failing until they have. */
  startWaitsForLocks: true,
  /** "Moved" is choice 1, and questions have numbers. */
  usualChoices: true,
  /** `vim-cmd` prints the fault of a task after "… failed:", as ESXi 8 does. */
  faultFollowsVerb: true,
  /** The free licence allows `RefreshDatastore`. */
  freeLicenceMeasures: true,
};

export const opposite = <T extends Record<string, boolean>>(facts: T): T =>
  Object.fromEntries(Object.entries(facts).map(([name, value]) => [name, !value])) as T;
