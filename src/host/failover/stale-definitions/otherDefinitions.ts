import { toErrorInfo } from '../../../contract/errors.ts';
import { pause } from '../../../util/time.ts';
import { survey } from '../../cluster/survey/survey.ts';
import type { Host } from '../../host.ts';

/** The other host asks the holder of the VM, which syncs first. */
const forgetMs = 100_000;
const againMs = 10_000;
const tries = 6;

/** A VM that was handed over, and the host that has it now. */
export interface HeldVm {
  uuid: string;
  name: string;
  holder: string;
  /** The host that the VM belongs to. */
  home: string;
  /** These hosts clear their own copies when they rejoin. */
  homes: readonly string[];
}

/**
 * Asks members to forget VMs that another host has: a member may have tried to start the VM, or have run it
 * before it died. Hosts that are away find out by themselves when they rejoin.
 */
export async function clearStrays(
  world: Pick<Host, 'peers' | 'clock' | 'log'>,
  held: readonly HeldVm[],
  members: () => readonly string[],
  signal: AbortSignal,
): Promise<void> {
  let left = held;
  for (let round = 1; left.length > 0 && !signal.aborted; round++) {
    const hosts = members();
    const { surveys, silent } = await survey(world.peers, world.clock, hosts);
    const strays = left.flatMap((vm) =>
      surveys
        .filter(
          ({ host, defined, running }) =>
            host !== vm.holder &&
            !vm.homes.includes(host) &&
            defined?.includes(vm.uuid) === true &&
            !running.some(({ uuid }) => uuid === vm.uuid),
        )
        .map(({ host }) => ({ host, vm })),
    );
    const kept = await Promise.all(strays.map((stray) => forget(world, stray, signal)));
    // A silent host may still have a copy of any of them.
    left = silent.length > 0 ? left : left.filter((vm) => kept.includes(vm));
    if (left.length === 0 || round === tries) return;
    await pause(world.clock, againMs, { signal });
  }
}

/** Returns the VM if that host still has it defined. */
async function forget(
  world: Pick<Host, 'peers' | 'clock' | 'log'>,
  { host, vm }: { host: string; vm: HeldVm },
  signal: AbortSignal,
): Promise<HeldVm | undefined> {
  const { uuid, name, holder } = vm;
  let reason: string | undefined;
  try {
    const answer = await world.peers.call(
      host,
      'vm.forget',
      { uuid, holder },
      { timeoutMs: forgetMs, signal },
    );
    if (answer.forgotten) return undefined;
    reason = answer.reason;
  } catch (error) {
    reason = toErrorInfo(error).message;
  }
  world.log.warn({ host, vm: name, holder, reason }, "cannot remove a host's stale copy of a VM");
  return vm;
}
