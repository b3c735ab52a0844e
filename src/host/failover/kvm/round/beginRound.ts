import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import type { Finding } from '../../../../contract/finding.ts';
import { drillOf } from '../../../cluster/history/drillMark.ts';
import type { JournalState } from '../../../cluster/quorum-disk/replay.ts';
import type { Handover } from '../hand-over/handover.ts';
import { pastStarts } from '../model/deaths.ts';
import type { FailoverWorld } from '../model/deps.ts';
import { lastKnownHosts } from '../model/lastKnown.ts';
import { newRoundState, type RoundState, report } from '../model/roundState.ts';
import type { HomeWatch, ReadyHome } from '../read/homes.ts';
import type { ReadOptions } from '../read/readHome.ts';
import type { VmsOfOtherHosts } from '../start/otherHosts.ts';
import { closeEnded, findRecord } from './closeRecord.ts';
import { type HomeWithContents, isByRequest, isIdle, journalToContinue, readDisks } from './join.ts';

/*
 * This file does the first half of `Round.begin`: it reads the quorum disks, decides whether they need a
 * round, and makes that round's state.
 */

/** What a failover or a rejoin passes to its rounds. */
export interface RoundOptions {
  world: FailoverWorld;
  kind: FailoverRecord['kind'];
  policy: Policy;
  /** Problems with reading the policy. The round reports them. */
  policyProblems: readonly Finding[];
  signal: AbortSignal;
  handover: Handover;
  /** Set for the rejoin after a stop of the whole site, whose tiers hold across hosts. */
  otherHosts?: VmsOfOtherHosts | undefined;
  /** Reports homes that arrive later. A rejoin has no watch, because it has only one home. */
  watch?: HomeWatch;
  /** Says how to read the disk of a home, e.g. which VMs are wanted if its run record is unusable. */
  readOptions: (home: ReadyHome) => ReadOptions;
  /** True if another process of this host handled this failure while we waited for its lock. */
  wasHandledHere?: (ended: JournalState) => boolean;
  /** Publishes the progress and the current problems, so that consoles can show them. */
  show: () => Promise<void>;
  /** Called before the record is written; otherwise the UI would show the failover as interrupted. */
  onBegin: (state: RoundState) => Promise<void>;
  /** Called once, as soon as nothing is left to start. */
  onSettled?: () => Promise<void>;
}

/** What a round begins with. */
interface Begun {
  state: RoundState;
  /** Disks with VMs that need something done. */
  due: readonly HomeWithContents[];
  /** True if this host was the last owner already and only its process restarted. */
  isContinued: boolean;
}

/**
 * Reads the quorum disks, and makes the state of a new or continued failover. `begun` is undefined if no disk
 * can be read, or if none has a VM that needs anything done.
 */
export async function beginRound(
  options: RoundOptions,
  homes: readonly ReadyHome[],
): Promise<{ begun?: Begun; unreadable: Finding[] }> {
  const { world, policy, policyProblems, watch, wasHandledHere = () => false } = options;
  const unreadable: Finding[] = [];
  const records = await world.records();
  // The history shows on which hosts VMs ran that were never handed over.
  const lastKnown = lastKnownHosts(records);
  const readOptions = (home: ReadyHome): ReadOptions => ({ ...options.readOptions(home), lastKnown });
  const read = await readDisks(homes, readOptions, (home, finding) => {
    unreadable.push(finding);
    // The watch offers this home again at its next poll.
    watch?.again(home);
  });
  // The owner of an earlier failover may have died before it completed its record.
  for (const { contents } of read) await closeEnded(world, contents.journal);
  const requested = await world.pendingRetries();
  const due = read.filter((each) => !isIdle(each, { policy, wasHandledHere, requestedByAdmin: requested }));
  // The watch need not offer the idle homes again.
  for (const { home } of read) if (!due.some((each) => each.home === home)) watch?.done(home);
  if (due.length === 0) return { unreadable };
  const begun = await newOrContinued(options, due);
  const { state } = begun;
  // A round that only serves requests of admins is not reported to them as a new failover.
  if (due.every((each) => isByRequest(each, policy, requested))) state.byAdmin = true;
  for (const finding of [...policyProblems, ...unreadable]) report(state, finding);
  state.past = pastStarts(records);
  return { begun, unreadable };
}

/** Makes the round's state. If an earlier owner has begun this failover, it continues under the same id. */
async function newOrContinued(
  { world, kind, policy }: RoundOptions,
  due: readonly HomeWithContents[],
): Promise<Begun> {
  // The journal is undefined for a new failover, which has no stored record and no previous owners either.
  const journal = journalToContinue(due, kind);
  const now = world.clock.now();
  const stored = journal === undefined ? undefined : await findRecord(world, journal.id);
  const owners = previousOwners(journal?.owners, stored?.owners);
  const isContinued = owners.at(-1)?.host === world.self;
  const state = newRoundState(world, {
    // A rejoin may continue a failover. The record then stays that of a failover, but the VMs start at home.
    kind: journal?.kind ?? kind,
    atHome: kind === 'rejoin',
    policy,
    ...(journal === undefined ? {} : { id: journal.id }),
    ...(stored === undefined ? {} : { earlier: stored }),
    owners: isContinued ? owners : [...owners, { host: world.self, from: now }],
    begunAt: journal?.begunAt ?? now,
    // This is when the first owner mounted the disk. If that is not known, the beginning of the failover
    // stands in for it, although that was later.
    mountedAt: stored?.times.mounted ?? journal?.begunAt ?? now,
  });
  const failed = due.map(({ home }) => home.disk.home);
  // The stored record knows best whether this failover is a fire drill: the previous owner may have ended the
  // drill, and then lost the disk before it journaled the end.
  const drill = stored?.drill ?? (await drillOf(world.engine, failed, now));
  if (drill !== undefined && state.kind === 'failover') state.drill = drill;
  return { state, due, isContinued };
}

/**
 * Returns the longer list of owners, since either may be incomplete. The journal lacks owners that could not
 * write to it. The record (`recorded`) lacks owners that died before they sent it.
 */
const previousOwners = (
  journaled: FailoverRecord['owners'] = [],
  recorded: FailoverRecord['owners'] = [],
): FailoverRecord['owners'] => (recorded.length > journaled.length ? recorded : journaled);
