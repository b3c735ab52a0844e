import { toErrorInfo } from '../../contract/errors.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { clearFlag, hasFlag, setFlag } from '../run-files/flags.ts';
import type { Poll } from './poll.ts';

/* One of two hosts can have quorum alone, so no majority vouches for what it knows. It has `copies-unchecked` until it has asked. */

const isOfTwo = async (host: Host): Promise<boolean> => (await clusterHosts(host))?.hosts.length === 2;

/** Corosync gives one of two hosts quorum as soon as they have met, and the other may fail before it was asked. */
export const hasMissedPartner = async (
  host: Host,
  { silent, answers, members }: Poll<unknown>,
): Promise<boolean> =>
  members.length > 0 && answers.size === 1 && silent.size === 1 && (await hasFlag(host, 'copies-unchecked'));

export async function markAfterBoot(host: Host): Promise<void> {
  if ((await isOfTwo(host)) && !(await hasFlag(host, 'rejoined')) && !(await hasFlag(host, 'copies-current')))
    await setFlag(host, 'copies-unchecked');
}

/** A member that cannot be called must not prevent its failover later. With copied quorum disks it must: the run record may be old. */
export async function giveUpOnPartner(host: Host): Promise<void> {
  if (host.quorumDisks.fetchMissed === undefined) await clearFlag(host, 'copies-unchecked');
}

/**
 * True for one of two hosts with copied quorum disks whose engine is stopped: it misses changes, as if it were off. A loss of
 * quorum or a slow Corosync does not count. Both happen to the survivor of a failure, whose failover must not wait.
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

/** Fetches the quorum disks of hosts that share nothing. False if this host may still miss a change. */
async function hasQuorumDisks(host: Host, isMember: boolean): Promise<boolean> {
  if (host.quorumDisks.fetchMissed === undefined) return true;
  // In a larger cluster it takes calls to all hosts, so only one that joins does it.
  if (!(await isOfTwo(host)) && (!isMember || (await hasFlag(host, 'copies-current')))) return true;
  await host.quorumDisks.fetchMissed();
  // Until it joins, the other host writes without it.
  return isMember;
}

/** Follows a fetch of the record of copies. Resolves with the cause if that, or the fetch of the quorum disks, has failed. */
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
