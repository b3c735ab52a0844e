import { MinimeError } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { ownFailovers } from './owner.ts';
import { worldOf } from './world.ts';

/**
 * How long to wait for another process of this host before checking again whether there is anything left to
 * do.
 */
const waitS = 2;

/**
 * Makes sure that the VMs of `home`, whose quorum disk is mounted here, are taken care of. If another process
 * of this host already runs failovers, that process adds `home` to its own, and this one waits so that it can
 * continue if the other stops. Resolves when nothing is left to do, or soon after `signal` is aborted.
 */
export async function failover(host: Host, home: string, { signal }: { signal: AbortSignal }): Promise<void> {
  // Connects to the other hosts while the disks are read, so that they can answer at once.
  host.peers.warmUp().catch(() => undefined);
  const world = await worldOf(host, 'failover');
  if (home === world.self) {
    throw new MinimeError({
      kind: 'invalid-input',
      message: `${home} is this host: it does not take itself over.`,
    });
  }
  const waitingSince = world.clock.now();
  while (!signal.aborted) {
    if (!(await world.awayDisks()).some((disk) => disk.home === home)) {
      host.log.info({ home }, 'skipping the failover: the quorum disk is not mounted here');
      return;
    }
    try {
      await host.exclusively('failover', () => ownFailovers(world, signal, waitingSince), waitS);
      return;
    } catch (error) {
      if (!(error instanceof MinimeError) || error.kind !== 'busy') throw error;
    }
  }
}
