import { pause } from '../../../../util/time.ts';
import type { RoundState } from '../model/roundState.ts';
import { hasHost } from '../model/roundVm.ts';
import { agentsToAsk, type TierReadiness } from './schedule.ts';

/** The pause before a guest agent that has not answered is asked again. */
const everyMs = 2000;
const timeoutMs = 5000;

/**
 * Asks the QEMU guest agents of a round's VMs whether their guests are up. The policy sorts VMs into tiers,
 * and can make the next tier wait for these answers. The round calls `ask` in each of its passes.
 */
export class Agents implements TierReadiness {
  /** UUIDs of the VMs whose guest agent has answered, or that have no agent. */
  readonly answered = new Set<string>();
  /** True while the calls of `ask`, or the pause after them, are in progress. */
  #asking = false;

  /**
   * Asks each awaited guest agent once. `open` has the tiers whose VMs may start. Returns undefined if there
   * is no agent to ask, or if some are being asked already.
   */
  ask(
    { vms, policy, world }: RoundState,
    open: ReadonlySet<number>,
    signal: AbortSignal,
  ): Promise<void> | undefined {
    const due = agentsToAsk(vms, policy, open, this).filter(hasHost);
    if (due.length === 0 || this.#asking) return undefined;
    this.#asking = true;
    const askOne = async (uuid: string, host: string): Promise<void> => {
      const { agent } = await world.peers.call(host, 'vm.ready', { uuid }, { timeoutMs });
      // `agent` is null if the VM has none. Such a VM counts as ready: there is nothing better to go by.
      if (agent !== false) this.answered.add(uuid);
    };
    // A call that fails counts as no answer. The agent is asked again, and the next tier waits only until the
    // policy's timeout.
    return Promise.allSettled(due.map((vm) => askOne(vm.uuid, vm.host))).then(async () => {
      if (due.some(({ uuid }) => !this.answered.has(uuid))) await pause(world.clock, everyMs, { signal });
      this.#asking = false;
    });
  }
}
