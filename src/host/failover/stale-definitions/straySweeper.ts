import { hasFlag } from '../../cluster/run-files/flags.ts';
import { readMoves } from '../../cluster/run-files/moves.ts';
import type { Host } from '../../host.ts';
import { forgetStrays } from './ownDefinitions.ts';

/** To ask all other hosts which VMs they run is not worth it after every change of a VM. */
const everyMs = 5 * 60_000;

/**
 * Forgets copies here of VMs that run elsewhere, for as long as this host is up. A move clears its own copy, but what
 * it notes for that can be lost, for example if the agent is killed while the quorum disk fails.
 */
export class StraySweeper {
  readonly #host: Host;
  /** By `clock.elapsed`. The rejoin has looked before. */
  #lookedAt: number;

  constructor(host: Host) {
    this.#host = host;
    this.#lookedAt = host.clock.elapsed();
  }

  /** Call this often; most calls do nothing. Never rejects. */
  async look(): Promise<void> {
    const { clock, log } = this.#host;
    if (clock.elapsed() - this.#lookedAt < everyMs) return;
    try {
      const moves = await readMoves(this.#host);
      const areMoving = moves !== undefined && moves.endedAt === undefined;
      if (areMoving || !(await hasFlag(this.#host, 'rejoined'))) return;
      this.#lookedAt = clock.elapsed();
      await forgetStrays(this.#host);
    } catch (error) {
      log.warn({ error }, 'cannot check whether VMs that are off here run elsewhere');
    }
  }
}
