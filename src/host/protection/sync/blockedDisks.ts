import { MinimeError } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';

/**
 * Matches the two Pacemaker resources of a home: `quorum-disk-HOME` mounts its quorum disk, and
 * `vmcl-agent-HOME` makes the agent look after its VMs.
 */
const ourResource = /^(quorum-disk|vmcl-agent)-(.+)$/;

/** The home whose quorum disk this Pacemaker resource belongs to, or undefined for any other resource. */
export const homeOfResource = (resource: string): string | undefined => ourResource.exec(resource)?.[2];

/**
 * Releases the quorum disks whose stop has failed on this host, as happens when storage stalls. After a
 * failed stop, the engine leaves the disk alone for good, because this host may still write to it. So we
 * unmount the disk, and tell the engine to retry the stop. If that fails, the next sync tries again.
 */
export async function releaseBlockedDisks(host: Host): Promise<void> {
  if ((await failedStops(host)).size === 0) return;
  // The check above uses the engine's cached state, which is cheap. Before we unmount anything, we need a
  // fresh state, because the engine may have mounted the disk again meanwhile.
  for (const resource of await failedStops(host, { fresh: true })) {
    const [, kind, home] = ourResource.exec(resource) ?? [];
    if (home === undefined) continue;
    try {
      if (kind === 'quorum-disk') await host.quorumDisks.unmount(home);
      await host.engine.retryStop(resource);
      host.log.warn({ resource }, 'finished a failed stop; the cluster continues with this quorum disk');
    } catch (error) {
      if (!(error instanceof MinimeError)) throw error;
      host.log.warn({ error, resource }, 'cannot release a blocked quorum disk yet');
    }
  }
}

/** Returns the names of the resources that could not be stopped here. */
async function failedStops(host: Host, options?: { fresh: boolean }): Promise<Set<string>> {
  const { failures, localNode } = await host.engine.state(options);
  const stops = failures.filter(({ operation, node }) => operation === 'stop' && node === localNode);
  return new Set(stops.map(({ resource }) => resource));
}
