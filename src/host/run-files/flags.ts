import { join } from 'node:path';
import type { Host } from '../host.ts';
import { writeAtomically } from '../util/atomicFile.ts';
import { mkdir, rm } from '../util/files.ts';
import { readIfExists } from '../util/filesIfThere.ts';

/**
 * Flags that are valid for this boot only. Their folder is emptied at every boot. They also contain the boot
 * id, for systems where it is not.
 * `rejoined`: the VMs that ran before the boot have been restarted, or none had to be. `shutting-down`: the
 * host is shutting down cleanly, and VMs that stop now still count as wanted. `copies-current`: this host has missed
 * no new entry in the record of copies. `copies-unchecked`: it is one of two, and has not compared records and copied quorum disks with the other yet.
 * `maintenance-unshared`: it has entered maintenance without quorum; `maintenance-to-share`: it has entered or left it so.
 * `alarm-unshared`: it has reported VMs as down
 * without quorum, and has not noted them in the cluster yet.
 */
export type BootFlag =
  | 'rejoined'
  | 'shutting-down'
  | 'copies-current'
  | 'copies-unchecked'
  | 'maintenance-unshared'
  | 'maintenance-to-share'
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
