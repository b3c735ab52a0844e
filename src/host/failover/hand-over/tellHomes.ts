import { pause } from '../../../util/time.ts';
import type { HeldVm } from '../../stale-copies/otherCopies.ts';
import type { FailoverWorld } from '../model/deps.ts';

const tellMs = 10_000;
const againMs = 10_000;
const tries = 6;

/**
 * Reports VMs that do not belong to a failed host to their homes, whose lists still have the host that failed. Any
 * member may have mounted the quorum disk with such a list, or be about to. If none has it in time, the home looks
 * for the VM when it fetches it.
 */
export async function tellHomes(
  world: FailoverWorld,
  held: readonly HeldVm[],
  members: () => readonly string[],
  signal: AbortSignal,
): Promise<void> {
  // The handover has updated the lists of failed homes, and a VM that is home is on no list.
  let left = held.filter(({ home, holder, homes }) => home !== holder && !homes.includes(home));
  for (let round = 1; left.length > 0 && !signal.aborted; round++) {
    const known = await Promise.all(left.map((vm) => tell(world, vm, members(), signal)));
    left = left.filter((_, index) => known[index] === false);
    if (left.length === 0 || round === tries) break;
    await pause(world.clock, againMs, { signal });
  }
  for (const { name, home, holder } of left)
    world.log.warn({ vm: name, home, holder }, 'the home of a VM could not note where the VM is now');
}

/** True if the home's list was updated. */
async function tell(
  world: FailoverWorld,
  { uuid, home, holder }: HeldVm,
  members: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const report = { uuid, to: holder, home };
  const answers = await Promise.allSettled(
    members.map((host) => world.peers.call(host, 'vm.moved', report, { timeoutMs: tellMs, signal })),
  );
  return answers.some((answer) => answer.status === 'fulfilled' && answer.value.known);
}
