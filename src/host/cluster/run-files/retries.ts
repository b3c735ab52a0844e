import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, rename, rm } from '../../util/files.ts';
import { namesIn, readIfExists } from '../../util/filesIfThere.ts';
import { readActivity } from './activity.ts';

/**
 * VMs that an admin wants to try again now, one file each, for the process of this host that handles their
 * failover.
 */
const folderOf = (host: Host): string => join(host.paths.run, 'retries');

/** Used instead of a uuid: only asks to check which VMs still have to run. */
export const recheckOnly = 'look-again';

/** `on`: the host that the admin chose. Empty for any host. */
export async function requestRetry(host: Host, uuid: string, on = ''): Promise<void> {
  await mkdir(folderOf(host), { recursive: true, mode: 0o755 });
  await writeAtomically(join(folderOf(host), uuid), on);
}

/**
 * Call this when an admin has started a VM here. If the rejoin holds that VM back, it looks after the VM again.
 * Otherwise no request is left, since a later failover would take it for the admin's. Never rejects.
 */
export async function releaseIfHeldBack(host: Host, uuid: string): Promise<void> {
  try {
    const { problems } = await readActivity(host, 'rejoin');
    const isHeldBack = problems.some(
      ({ id, down = [] }) =>
        (id === 'vm-brings-hosts-down' || id === 'vm-ends-again') && down.some((vm) => vm.uuid === uuid),
    );
    if (isHeldBack) await requestRetry(host, uuid);
  } catch (error) {
    host.log.warn({ error, uuid }, 'cannot tell the rejoin that an admin has started a VM');
  }
}

/** Requests that no process has taken yet. */
export async function pendingRetries(host: Host): Promise<string[]> {
  // Files that are being written or taken have a dot in their names.
  return (await namesIn(folderOf(host))).filter((name) => !name.includes('.'));
}

/**
 * Takes the requests for these VMs. Returns the host that the admin chose for each one, or an empty string.
 * Returns each request once.
 */
export async function takeRetries(
  host: Host,
  uuids: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const taken = new Map<string, string>();
  for (const name of await pendingRetries(host)) {
    if (!uuids.includes(name)) continue;
    // A rename succeeds for only one process, and a newer request gets a file of its own.
    const mine = join(folderOf(host), `${randomUUID()}.taken`);
    try {
      await rename(join(folderOf(host), name), mine);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') continue;
      throw error;
    }
    taken.set(name, (await readIfExists(mine)) ?? '');
    await rm(mine, { force: true });
  }
  return taken;
}
