/*
 * A host misses changes while it is away. This file fetches them, for the record of copies and for copied
 * quorum disks alike: after a boot, at a join, every few minutes, and before other hosts leave the cluster.
 *
 * A host is in one of three states, which flags in /run show:
 *
 * | state | flag | meaning | what follows |
 * |---|---|---|---|
 * | behind | none | This host may have missed a change, so each decision asks a majority. | current, once it is a member and has heard a current host or all members |
 * | current | `copies-current` | This host has every change. | behind, at a boot, without quorum, or if it cannot store a change |
 * | unchecked | `copies-unchecked` | This host is one of two, and has booted or was without its engine. Its partner may have written alone meanwhile, so it decides nothing until it has asked the partner. | behind or current, once the partner has answered or an admin has confirmed that it is off |
 */

import { toErrorInfo } from '../../contract/errors.ts';
import { hasCopiedDisks } from '../../contract/host-api/manifest.ts';
import { minuteMs } from '../../util/units.ts';
import { endDoubts } from '../cluster/run-files/doubtedGenerations.ts';
import { clearFlag, hasFlag, setFlag } from '../cluster/run-files/flags.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { fetchMirror, fetchMirrors } from './mirrors/fetchMirrors.ts';
import { digestOf, mustHaveSavedAll, ownRecord } from './register/entryFiles.ts';
import { fetchEntries, fetchEntriesOf, noMajority } from './register/register.ts';
import { goOnUnchecked, hasMissedPartner, isCurrent, isMajority, isUnchecked, type Poll } from './voters.ts';

const catchUpEveryMs = 5 * minuteMs;
/** A member that cannot be called for so long has not just failed. */
const unansweredMs = minuteMs;

const isOfTwo = async (host: Host): Promise<boolean> => (await clusterHosts(host))?.hosts.length === 2;
const hasMirrors = async (host: Host): Promise<boolean> => hasCopiedDisks(await host.config());

/**
 * Fetches what this host has missed, and updates its state. Resolves with true if this host is current now.
 * `onFailure` is called with the reason if a part could not be fetched.
 */
export async function catchUp(host: Host, onFailure?: (cause: string) => void): Promise<boolean> {
  const asked = await fetchEntries(host);
  const { members, silent, answers } = asked;
  const isMember = members.includes(await nodeNameOf(host));
  // A host that went on alone has doubted its generations, because its partner may have superseded them. Now
  // that it has another host's entries, the doubt is over. One of the answers is this host's own.
  if (isMember && answers.size > 1) await endDoubts(host);
  // `members` is empty if this host has no quorum, or is the only host.
  if (members.length === 0 && (await missesQuorumDisks(host))) await setFlag(host, 'copies-unchecked');
  const cause = await fetchMirrorsAndEndUnchecked(host, asked, isMember);
  if (cause !== undefined) onFailure?.(cause);

  // The fetching is done. The rest decides whether this host is current now.
  if (await hasMissedPartner(host, asked)) return false;
  // A host without quorum is not current, unless it is the only one: the others may take it to be off, and
  // write without it.
  const hasOtherHosts = answers.size + silent.size > 1;
  if (!isMember && hasOtherHosts) {
    await clearFlag(host, 'copies-current');
    return false;
  }
  // This host needs the entries of a current host, or of all members. A majority is not enough: hosts that
  // were just added may form one, and know nothing.
  const hasHeardCurrentHost = [...answers.values()].some((isOtherCurrent) => isOtherCurrent);
  const hasHeardAllMembers = members.every((name) => !silent.has(name));
  if (!hasHeardCurrentHost && !hasHeardAllMembers) return false;
  if (!(await isCurrent(host))) await setFlag(host, 'copies-current');
  return true;
}

/**
 * Fetches the copied quorum disks after the record of copies, and ends the state "unchecked" if this host now
 * has both. Resolves with the cause if either fetch has failed.
 */
async function fetchMirrorsAndEndUnchecked(
  host: Host,
  { silent, answers }: Poll<unknown>,
  isMember: boolean,
): Promise<string | undefined> {
  // One of the answers is this host's own.
  const hasHeardOthers = answers.size > 1;
  if (!hasHeardOthers && silent.size > 0) return [...silent.values()].join(' ');
  try {
    const needsMirrors = hasHeardOthers && (await isMirrorFetchDue(host, isMember));
    if (needsMirrors) await fetchMirrors(host);
    // Until this host joins, its partner writes entries and quorum disks without it, so what was just fetched
    // may fall behind again.
    const staysUnchecked = hasHeardOthers && !isMember;
    if (!staysUnchecked) await goOnUnchecked(host);
    return undefined;
  } catch (error) {
    host.log.warn({ error }, 'cannot fetch the quorum disks that this host has missed');
    const { message, cause } = toErrorInfo(error);
    return cause ? `${message} ${cause}` : message;
  }
}

/**
 * One of two hosts fetches the mirrors at each catch-up. In a larger cluster a fetch takes calls to all
 * hosts, so a host does it only when it has just joined. The holders keep its mirrors up to date from then
 * on.
 */
async function isMirrorFetchDue(host: Host, isMember: boolean): Promise<boolean> {
  if (!(await hasMirrors(host))) return false;
  if (await isOfTwo(host)) return true;
  return isMember && !(await isCurrent(host));
}

/**
 * True for one of two hosts with copied quorum disks whose engine is stopped: it misses changes, as if it
 * were off. A loss of quorum or a slow Corosync does not count. Both happen to the survivor of a failure,
 * whose failover must not wait.
 */
async function missesQuorumDisks(host: Host): Promise<boolean> {
  if (!(await hasMirrors(host)) || !(await isOfTwo(host))) return false;
  // An engine that does not answer has a finding of its own.
  const state = await host.engine.state().catch((error: unknown) => {
    host.log.info({ error }, 'cannot tell whether the engine is stopped');
    return undefined;
  });
  // `trouble` names the parts that could not be asked. If Corosync is one, the engine may only look stopped.
  return state?.engine === 'stopped' && !state.trouble.some(({ part }) => part === 'corosync');
}

/**
 * Fetches what only the hosts that are about to leave may have. `leaving` names the one host that leaves, and
 * is undefined if this host will be alone. `onSilent` is called with each host that does not answer.
 */
export async function catchUpBeforeRemoval(
  host: Host,
  leaving: string | undefined,
  onSilent: (name: string) => void,
): Promise<void> {
  const asked = await fetchEntries(host);
  for (const name of asked.silent.keys()) onSilent(name);
  // A host that will be alone has nobody from whom it could fetch an entry that it loses at a boot.
  if (leaving === undefined) return await mustHaveSavedAll(host);
  // A host that is no member catches up when it joins.
  if (asked.members.length > 0 && !isMajority(asked))
    throw noMajority('The record of copies cannot be fetched', asked);
  if (await hasMirrors(host)) await fetchMirrors(host, leaving);
}

/**
 * Fetches all that these hosts know, whether or not an engine runs. Rejects if one of them does not answer.
 * A new or reinstalled host does this before it votes: it could otherwise be part of a majority that knows
 * nothing. The hosts that stay do it before others leave a paused cluster.
 */
export async function catchUpWith(host: Host, others: readonly string[]): Promise<void> {
  const homes = (await hasMirrors(host)) ? ((await clusterHosts(host))?.hosts ?? []) : [];
  for (const other of others) {
    const digest = digestOf((await ownRecord(host, { fresh: true })).entries);
    await fetchEntriesOf(host, other, digest, { timeoutMs: minuteMs }).catch((error: unknown) => {
      // A release that does not know the call has no record of copies.
      if (toErrorInfo(error).kind !== 'unsupported') throw error;
    });
    for (const home of homes) await fetchMirror(host, other, home);
  }
  return mustHaveSavedAll(host);
}

/** Decides for an agent when its host has to catch up. */
export class CatchUpWatch {
  readonly #host: Host;
  /** When this host last caught up, by `clock.elapsed`. */
  #caughtUpAt = Number.NEGATIVE_INFINITY;
  /** The members at that time. */
  #members = '';
  /** When this host was last without another member, or else first looked. Undefined before that look. */
  #aloneAt: number | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Marks one of two hosts as unchecked, unless it has rejoined or caught up since its boot. */
  async begin(): Promise<void> {
    const host = this.#host;
    const hasLooked = this.#aloneAt !== undefined;
    if (hasLooked || !(await isOfTwo(host))) return;
    if (!(await hasFlag(host, 'rejoined')) && !(await isCurrent(host)))
      await setFlag(host, 'copies-unchecked');
  }

  /**
   * Catches up if that is due. Call `begin` before each look. Resolves with the causes if this host has been
   * unchecked for too long, although its partner is a member.
   */
  async look(members: readonly string[]): Promise<string[]> {
    const host = this.#host;
    const now = host.clock.elapsed();
    if (members.length < 2 || this.#aloneAt === undefined) this.#aloneAt = now;
    const isRecent = now - this.#caughtUpAt < catchUpEveryMs && members.join() === this.#members;
    if (isRecent && (await isCurrent(host))) return [];
    const isOverdue = now - this.#aloneAt > unansweredMs;
    // The partner has been a member for long, and may never answer calls. If this host stayed unchecked, it
    // could not fail that partner over later, so it goes on. With copied quorum disks it must keep waiting,
    // because the run record in its mirror may be old.
    if (isOverdue && !(await hasMirrors(host))) await goOnUnchecked(host);
    const causes: string[] = [];
    const hasCaughtUp = await catchUp(host, (cause) => causes.push(cause));
    if (await isUnchecked(host)) return isOverdue ? causes : [];
    if (hasCaughtUp) {
      this.#caughtUpAt = now;
      this.#members = members.join();
    }
    return [];
  }
}
