import type { Duplex } from 'node:stream';
import { toErrorInfo } from '../../contract/errors.ts';
import { heldHomesFolder } from '../agent/heldHomes.ts';
import { retryOnceUsable } from '../cluster/quorum-disk/retryMount.ts';
import type { Host } from '../host.ts';
import { namesIn } from '../util/filesIfThere.ts';
import { exitCodeOf, exitCodes, reasonOf } from './cli/exitCodes.ts';

/**
 * Carries out `vmcl disk mount` for the cluster engine, in the agent. In a failover the VMs wait for it, and a program
 * of its own would first have to load, and to ask the engine what the agent already knows.
 *
 * Writes a line at once, then one with the exit code and the reason of a failure. See `resources/host/bin/relay`.
 */
export function mounterFor(
  host: Host,
  /** Aborted when this agent ends. `vmcl` then starts the full program. */
  ending: AbortSignal,
): (home: string) => (caller: Duplex) => Promise<void> {
  return (home) => async (caller) => {
    caller.write('mounting\n');
    // Otherwise we would not notice that the other end is gone.
    caller.resume();
    let answer = `${exitCodes.done}`;
    try {
      await host.exclusively(`mount-${home}`, () => mountFor(host, home, { caller, ending }));
    } catch (error) {
      retryOnceUsable(host, home, ending).catch((cause: unknown) =>
        host.log.warn({ error: cause, home }, 'cannot retry the mount of a quorum disk'),
      );
      const info = toErrorInfo(error);
      if (info.kind === 'internal') host.log.error({ error, home }, 'cannot mount a quorum disk');
      answer = `${exitCodeOf(info.kind)} ${reasonOf(info)}`;
    }
    if (!caller.destroyed) await new Promise<void>((resolve) => caller.end(`${answer}\n`, resolve));
  };
}

async function mountFor(
  host: Host,
  home: string,
  { caller, ending }: { caller: Duplex; ending: AbortSignal },
): Promise<void> {
  // The engine has given up, or `vmcl` has started the full program because this agent was too slow.
  if (caller.destroyed) return;
  try {
    await host.quorumDisks.mount(home);
  } finally {
    if (caller.destroyed && !ending.aborted) await unmountUnused(host, home);
  }
}

/** The engine takes the disk for unmounted. Another host may need it. */
async function unmountUnused(host: Host, home: string): Promise<void> {
  try {
    if (!(await namesIn(heldHomesFolder(host))).includes(home)) await host.quorumDisks.unmount(home);
  } catch (error) {
    host.log.error({ error, home }, 'cannot unmount a quorum disk that the cluster engine gave up');
  }
}
