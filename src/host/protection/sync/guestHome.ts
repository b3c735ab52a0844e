import { join } from 'node:path';
import { vmUuidSchema } from '../../../contract/vm/vm.ts';
import type { Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, rm } from '../../util/files.ts';
import { namesIn, readIfExists } from '../../util/filesIfThere.ts';

/*
 * A guest is a VM that is here but belongs to another host, its home. This file remembers the homes of guests
 * on the system disk: one file for each guest, named by its UUID, holds the name of the home.
 *
 * This host's quorum disk lists the guests too, for the host that restarts them after a failure. That list is
 * not enough, because VMs can come and leave while the quorum disk is not mounted here.
 */

const folderOf = (host: Host): string => join(host.paths.state, 'guests');

/** Returns the home of a guest. Undefined if the VM is not remembered as a guest. */
export const rememberedHome = (host: Host, uuid: string): Promise<string | undefined> =>
  readIfExists(join(folderOf(host), uuid));

/** Returns the home host of each guest, by UUID. It may include VMs that left while this host was down. */
export async function rememberedHomes(host: Host): Promise<Map<string, string>> {
  const homes = new Map<string, string>();
  for (const uuid of (await namesIn(folderOf(host))).filter((name) => vmUuidSchema.safeParse(name).success)) {
    const home = await rememberedHome(host, uuid);
    if (home !== undefined) homes.set(uuid, home);
  }
  return homes;
}

export async function rememberHome(host: Host, uuid: string, home: string): Promise<void> {
  if ((await rememberedHome(host, uuid)) === home) return;
  await mkdir(folderOf(host), { recursive: true, mode: 0o755 });
  await writeAtomically(join(folderOf(host), uuid), home);
}

/** Call this when the VM has left, or belongs to this host. */
export const forgetHome = (host: Host, uuid: string): Promise<void> =>
  rm(join(folderOf(host), uuid), { force: true });
