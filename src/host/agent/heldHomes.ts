import { join } from 'node:path';
import { isAlone } from '../../contract/host-api/manifest.ts';
import type { ExclusiveWork, Host } from '../host.ts';
import { writeUntilReboot } from '../util/atomicFile.ts';

/**
 * The cluster engine and the agent communicate through files and locks, which stay correct if either of them
 * dies. The other side is `resources/host/ocf/vmcl`.
 *
 * A file in this folder, named after a home host, means that its quorum disk is mounted here.
 */
export const heldHomesFolder = (host: Host): string => join(host.paths.run, 'homes');

/** On a host that is alone, no Pacemaker tells the agent to look after its VMs. */
export async function holdOwnHomeIfAlone(host: Host): Promise<void> {
  const config = await host.config();
  if (config !== undefined && isAlone(config))
    await writeUntilReboot(join(heldHomesFolder(host), config.nodeName), '');
}

/**
 * The agent holds this lock while it looks after the VMs of a home host. The disk is unmounted only when the
 * lock is free.
 */
export const homeLock = (home: string): ExclusiveWork => `home-${home}`;
