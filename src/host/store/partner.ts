import { toErrorInfo } from '../../contract/errors.ts';
import { clearFlag, hasFlag, setFlag } from '../cluster/run-files/flags.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import type { Poll } from './voters.ts';

/*
 * One of two hosts can have quorum alone, so no majority vouches for what it knows. After a boot, such a host
 * has the flag `copies-unchecked` until it has asked the other host, its partner.
 */

const isOfTwo = async (host: Host): Promise<boolean> => (await clusterHosts(host))?.hosts.length === 2;

/**
 * True if this host has quorum, but has not caught up with its partner, which is silent now. Corosync gives
 * quorum to two hosts as soon as they have met, and the partner may fail before it was asked.
 */
export const hasMissedPartner = async (
  host: Host,
  { silent, answers, members }: Poll<unknown>,
): Promise<boolean> =>
  members.length > 0 && answers.size === 1 && silent.size === 1 && (await hasFlag(host, 'copies-unchecked'));

/** Sets `copies-unchecked` on one of two hosts, unless it has rejoined or caught up since its boot. */
export async function markAfterBoot(host: Host): Promise<void> {
  if ((await isOfTwo(host)) && !(await hasFlag(host, 'rejoined')) && !(await hasFlag(host, 'copies-current')))
    await setFlag(host, 'copies-unchecked');
}

/**
 * Stops waiting for a partner that is a member but cannot be called, so that this does not prevent its
 * failover later. With copied quorum disks the wait continues, because the run record in this host's mirror
 * may be old.
 */
export async function giveUpOnPartner(host: Host): Promise<void> {
  if (host.quorumDisks.fetchMissed === undefined) await clearFlag(host, 'copies-unchecked');
}

/**
 * True for one of two hosts with copied quorum disks whose engine is stopped: it misses changes, as if it
 * were off. A loss of quorum or a slow Corosync does not count. Both happen to the survivor of a failure,
 * whose failover must not wait.
 */
async function missesQuorumDisks(host: Host): Promise<boolean> {
  if (host.quorumDisks.fetchMissed === undefined || !(await isOfTwo(host))) return false;
  // An engine that does not answer has a finding of its own.
  const state = await host.engine.state().catch((error: unknown) => {
    host.log.info({ error }, 'cannot tell whether the engine is stopped');
    return undefined;
  });
  return state?.engine === 'stopped' && !state.trouble.some(({ part }) => part === 'corosync');
}

/**
 * Updates this host's mirrors, if the cluster has copied quorum disks. Resolves with false if this host may
 * still miss a change.
 */
async function hasQuorumDisks(host: Host, isMember: boolean): Promise<boolean> {
  if (host.quorumDisks.fetchMissed === undefined) return true;
  // In a larger cluster a fetch takes calls to all hosts, so only a host that is joining does it.
  if (!(await isOfTwo(host)) && (!isMember || (await hasFlag(host, 'copies-current')))) return true;
  await host.quorumDisks.fetchMissed();
  // Until this host joins, its partner writes without it.
  return isMember;
}

/**
 * Call this with the result of a fetch of the record of copies. It also fetches the copied quorum disks, and
 * sets or clears `copies-unchecked`. Resolves with the cause if either fetch has failed.
 */
export async function compareWithPartners(
  host: Host,
  { members, silent, answers }: Poll<unknown>,
): Promise<string | undefined> {
  if (members.length === 0 && (await missesQuorumDisks(host))) await setFlag(host, 'copies-unchecked');
  if (answers.size <= 1 && silent.size > 0) return [...silent.values()].join(' ');
  try {
    if (answers.size <= 1 || (await hasQuorumDisks(host, members.includes(await nodeNameOf(host)))))
      await clearFlag(host, 'copies-unchecked');
    return undefined;
  } catch (error) {
    host.log.warn({ error }, 'cannot fetch the quorum disks that this host has missed');
    const { message, cause = '' } = toErrorInfo(error);
    return `${message} ${cause}`.trim();
  }
}
