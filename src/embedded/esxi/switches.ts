import { unsureOfBehaviour, unsureOfOutages } from './unsure.ts';

export const defaultSwitches = { ...unsureOfBehaviour, ...unsureOfOutages };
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
  hostShutdownMs: 4_000,
  fenceMs: 5_000,
  powerOnMs: 1_500,
  /** From the start of a guest until its Tools run. */
  toolsMs: 20_000,
  guestShutdownMs: 10_000,
  snapshotMs: 1_500,
  /** Until the Tools give up on a freeze script that hangs. */
  quiesceLimitMs: 900_000,
  /** How long a host keeps the NFC session of a reader that has died. 0: its connection was closed. */
  deadReaderMs: 0,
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
