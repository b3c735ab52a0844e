import { join } from 'node:path';
import type { Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, rm } from '../../util/files.ts';
import { readIfExists } from '../../util/filesIfThere.ts';

/**
 * Flags that are valid for this boot only. Their folder is emptied at every boot. They also contain the boot
 * id, for systems where it is not.
 */
export type BootFlag =
  /** The VMs that ran before the boot have been restarted, or none had to be. */
  | 'rejoined'
  /** The host is shutting down cleanly, and VMs that stop now still count as wanted. */
  | 'shutting-down'
  /** The agent ends its work for a shutdown, which comes before `shutting-down`. */
  | 'leaving'
  /** The host has missed no new entry in the record of copies. */
  | 'copies-current'
  /** The host is one of two, and has not compared records and copied quorum disks with the other yet. */
  | 'copies-unchecked'
  /** The host waits for its partner, and has stopped asking the witness. */
  | 'witness-unasked'
  /** The host has entered maintenance without quorum. */
  | 'maintenance-unshared'
  /** The host has entered or left maintenance without quorum. */
  | 'maintenance-to-share'
  /** The host has reported VMs as down without quorum, and has not noted them in the cluster yet. */
  | 'alarm-unshared';

export async function hasFlag(host: Host, flag: BootFlag): Promise<boolean> {
  const { bootId } = await host.machine.identity();
  return (await readIfExists(join(host.paths.run, flag)))?.trim() === bootId;
}

export async function setFlag(host: Host, flag: BootFlag): Promise<void> {
  const { bootId } = await host.machine.identity();
  await mkdir(host.paths.run, { recursive: true, mode: 0o755 });
  await writeAtomically(join(host.paths.run, flag), `${bootId}\n`);
}

export const clearFlag = (host: Host, flag: BootFlag): Promise<void> =>
  rm(join(host.paths.run, flag), { force: true });
