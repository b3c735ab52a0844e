import { pause } from '../../../util/time.ts';
import type { Host } from '../../host.ts';

const lookEveryMs = 5000;
/** By then the engine tries this host again itself (`failure-timeout`). */
const engineTriesAfterMs = 120_000;

/**
 * Call this after the engine could not mount a quorum disk on this host. After a power cut, shared storage may come up
 * later than the hosts. The engine would leave the disk alone for two minutes, and its VMs would stay down. So if the disk
 * cannot be read or written, we wait until it can, and have the engine mount it at once.
 */
export async function retryOnceUsable(
  { clock, engine, quorumDisks, log }: Pick<Host, 'clock' | 'engine' | 'quorumDisks' | 'log'>,
  home: string,
  signal?: AbortSignal,
): Promise<void> {
  const end = clock.elapsed() + engineTriesAfterMs;
  // If the disk can be used, something else is wrong, and another try would fail too.
  if (await quorumDisks.canUse(home)) return;
  do {
    await pause(clock, lookEveryMs, signal === undefined ? {} : { signal });
    if (signal?.aborted === true || clock.elapsed() > end) return;
  } while (!(await quorumDisks.canUse(home)));
  const { members, localNode, quorumDisks: placements } = await engine.state();
  if (placements.find((disk) => disk.home === home)?.mountedOn !== null) return;
  // The home host may see its disk a moment later. If we were faster, its VMs would start elsewhere.
  if (home !== localNode && members.some(({ name, online }) => name === home && online)) return;
  log.info({ home }, 'mounting the quorum disk again, since it can be used now');
  await engine.retryStart(`quorum-disk-${home}`);
}
