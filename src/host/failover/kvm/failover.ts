import { MinimeError } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { ownFailovers } from './owner.ts';
import { worldOf } from './world.ts';

/**
 * How long to wait for the failover lock, which another process of this host may hold, before checking again
 * whether there is anything left to do.
 */
const waitS = 2;

/**
 * Runs the failover of `home`, whose quorum disk is mounted here. If another process of this host already
 * runs failovers, that process takes on `home` too. This process then waits for the lock, so that it can
 * continue if the other process stops. Resolves when nothing is left to do, or soon after `signal` is
 * aborted.
 */
export async function failover(host: Host, home: string, { signal }: { signal: AbortSignal }): Promise<void> {
  // Connects to the other hosts while the disks are read, so that they can answer at once. A failure here is
  // harmless: each call connects by itself, and reports a host that it cannot reach.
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
      // `busy` only says that another process still holds the lock, so the loop waits for it again.
      if (!(error instanceof MinimeError) || error.kind !== 'busy') throw error;
    }
  }
}
