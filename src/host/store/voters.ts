import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import { type ReplicasSection } from '../../contract/vm/replicas.ts';
import { clearFlag, hasFlag } from '../cluster/run-files/flags.ts';
import { mayRunVms } from '../cluster/survey/fates.ts';
import { onlineMembers } from '../cluster/survey/members.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';

/*
 * This file knows who must answer. It asks the Linux hosts a question in parallel (`poll`), and decides
 * whether those that have answered speak for the whole cluster (`isMajority`).
 */

/** The answers of the Linux hosts to one question. */
export interface Poll<T> {
  answers: Map<string, T>;
  /**
   * Why each of the other hosts gave no answer. A host whose release does not know the call, such as one
   * without the record of copies, is in neither map.
   */
  silent: Map<string, string>;
  /** The hosts that the engine counts as online. Empty without quorum, and in a cluster of one host. */
  members: string[];
}

/**
 * Which hosts a poll asks. The choice matters because a call to a dead host takes seconds.
 *
 * `members` asks only the members while there is quorum, and all hosts otherwise. `living` asks the members
 * and every other host that is not confirmed to run nothing, since a host can answer without its engine.
 * `all` also asks those that were fenced or have left, which may have booted into a pause since.
 */
export type Whom = 'members' | 'living' | 'all';

/**
 * Asks the hosts in parallel, including this one. Hosts that are skipped count as silent. With `living`,
 * `off` lists the silent hosts that are confirmed to run nothing.
 */
export async function poll<T>(
  host: Host,
  whom: Whom,
  ask: (name: string, members: readonly string[]) => Promise<T>,
): Promise<Poll<T> & { off: string[] }> {
  const self = await nodeNameOf(host);
  const { hosts = [self] } = (await clusterHosts(host)) ?? {};
  // Without an answer from the engine there are no members, so all hosts are asked, and only a true majority
  // counts. That engine has a finding of its own.
  const state = hosts.length === 1 ? undefined : await host.engine.state().catch(() => undefined);
  const members =
    state?.quorate === true ? state.members.filter(({ online }) => online).map(({ name }) => name) : [];
  const absent = hosts.filter((name) => name !== self && !members.includes(name));
  // A poll of the members does not find out which hosts are off, so its `off` is empty.
  const maybeLiving = whom === 'living' ? await mayRunVms(host, absent) : absent;
  const off = absent.filter((name) => !maybeLiving.includes(name));
  const hasQuorum = members.length > 0;
  const skipped = whom === 'members' && hasQuorum ? absent : off;
  const answers = new Map<string, T>();
  const silent = new Map(skipped.map((name) => [name, `${name} is not online.`]));
  const askOne = async (name: string): Promise<void> => {
    try {
      answers.set(name, await ask(name, members));
    } catch (error) {
      const { kind, message } = toErrorInfo(error);
      if (kind !== 'unsupported') silent.set(name, message);
    }
  };
  await Promise.all(hosts.filter((name) => !silent.has(name)).map(askOne));
  return { answers, silent, members, off };
}

/**
 * True if the `counted` hosts speak for the cluster: they are a majority, or all members of a partition with
 * quorum. Corosync gives quorum to fewer than a majority only if one of two hosts has seen the other go, or
 * on an admin's word.
 */
export function isMajority(
  { answers, silent, members }: Poll<unknown>,
  counted: readonly string[] = [...answers.keys()],
): boolean {
  if (2 * counted.length > answers.size + silent.size) return true;
  // A member in neither map has a release that does not know the call, and has no vote.
  const voters = members.filter((name) => answers.has(name) || silent.has(name));
  return voters.length > 0 && voters.every((name) => counted.includes(name));
}

/** The error for a change that too few hosts have stored. The change may take effect all the same. */
export class UncountedError extends MinimeError {}

/**
 * True if this host has caught up since its boot, and has stored every change since. It then need not ask the
 * others about a VM that has no order. `catchUp.ts` has the table of these states.
 */
export const isCurrent = (host: Host): Promise<boolean> => hasFlag(host, 'copies-current');

/** True for one of two hosts that may have missed what the other one, its partner, has written alone. */
export const isUnchecked = (host: Host): Promise<boolean> => hasFlag(host, 'copies-unchecked');

/** Lets one of two hosts go on without having asked its partner, for example on an admin's word. */
export const goOnUnchecked = (host: Host): Promise<void> => clearFlag(host, 'copies-unchecked');

/**
 * True if this host has quorum, but has not caught up with its partner, which is silent now. Corosync gives
 * quorum to two hosts as soon as they have met, and the partner may fail before it was asked.
 */
export const hasMissedPartner = async (
  host: Host,
  { silent, answers, members }: Poll<unknown>,
): Promise<boolean> => {
  const hasQuorum = members.length > 0;
  const isOneOfTwoSilent = answers.size === 1 && silent.size === 1;
  return hasQuorum && isOneOfTwoSilent && (await isUnchecked(host));
};

/** Returns the silent hosts that are not confirmed to run nothing. */
export const unconfirmed = ({ silent, off }: Poll<unknown> & { off: string[] }): string[] =>
  [...silent.keys()].filter((name) => !off.includes(name)).sort();

/** True if one of these hosts is a member now, or if the engine cannot tell. */
export async function hasAnyJoined({ engine }: Host, names: readonly string[]): Promise<boolean> {
  if (names.length === 0) return false;
  const members = await onlineMembers(engine).catch(() => names);
  return names.some((name) => members.includes(name));
}

/** Asks the members which replicas they send and keep. */
export const pollReplicas = (host: Host): Promise<Poll<ReplicasSection>> =>
  poll(host, 'members', (other) => host.peers.call(other, 'replica.list', {}, { timeoutMs: 10_000 }));

/** The error for a silent host that is not confirmed to run nothing, and may therefore run the VM. */
export const mayRunThere = (
  name: string,
  host: string,
  cause: string | undefined,
  consequence = 'nothing was changed',
): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The VM ${name} may run on ${host}, which gives no answer, so ${consequence}.`,
    cause,
    remedy: `Bring ${host} back. Or switch it off, and confirm that in Minime.`,
  });
