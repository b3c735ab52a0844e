import { confirmedByHuman } from '../../../../contract/cluster/clusterState.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import type { EngineState } from '../../../ports/clusterEngine.ts';
import type { ClusterEvent } from './events.ts';

export const confirmedByHand = 'confirmed by hand';
/** The client that fences lost hosts automatically. */
const automaticClient = 'pacemaker-controld';
/** Upper limit, even if Corosync's timeouts are long. */
const longestNoticingMs = 10_000;
/** With a poison pill, more time than this passes between the loss and the report of the fencing. */
const sameMomentMs = 5000;

/** What this host knows about a loss, apart from the current state of the engine. */
export interface Evidence {
  /**
   * Alerts since Pacemaker started on this host, oldest first. After earlier alerts there is a gap, so they
   * prove nothing.
   */
  events: readonly ClusterEvent[];
  /**
   * Since when this process has continuously found the host gone. Used if no alert shows when it was lost.
   */
  goneSince?: number | undefined;
}

/**
 * Decides what happened to a host. Pacemaker considers a host clean both after a fencing and after a clean
 * shutdown, and its fencing history contains fencings of long ago. So a fencing proves that a host is dead
 * only if it ended after this loss was noticed, or so shortly before that the host cannot have come back.
 * Pure.
 *
 * | Corosync | Pacemaker | a fencing ended after the loss was noticed | loss |
 * |---|---|---|---|
 * | member | | | member |
 * | gone | unclean, no answer, or has not noticed yet; or no quorum here | | unfenced |
 * | gone | offline, clean | yes | fenced |
 * | gone | offline, clean | no, or nothing shows when the host was lost | left |
 */
export function lossFrom(state: EngineState, target: string, { events, goneSince }: Evidence): HostLoss {
  const member = state.members.find(({ name }) => name === target);
  if (member?.online === true) return { state: 'member' };
  const about = events.filter(({ node }) => node === target);
  const joinedAt = about.findLast(({ kind }) => kind === 'member')?.at;
  const since = about.slice(about.findLastIndex(({ kind }) => kind === 'member') + 1);
  const detectedAt = since.find(({ kind }) => kind === 'lost')?.at;
  const detected = detectedAt === undefined ? {} : { detectedAt };
  if (!state.quorate || member?.pacemaker?.state !== 'offline') return { state: 'unfenced', ...detected };
  // A host that did not come up with the others is fenced without a logged loss. Any later loss would have
  // been logged.
  const wasSeen = about.some(({ kind }) => kind === 'lost' || kind === 'member');
  const missing = wasSeen ? undefined : about.find(isFencing)?.at;
  const noticedAt = since.findLast(({ kind }) => kind === 'lost')?.at ?? missing ?? goneSince;
  if (noticedAt === undefined) return { state: 'left' };
  const earliest = noticedAt - noticingMs(state);
  // The history has whole seconds, rounded down. If a fencing and the loss fall into the same second, only
  // the log shows which came first.
  const listed = state.fencing.history.find(
    (event) =>
      event.target === target &&
      event.outcome === 'success' &&
      event.action !== 'on' &&
      event.at !== undefined &&
      event.at + 1000 > earliest,
  );
  const noted = since.findLast((event) => isFencing(event) && event.at >= earliest)?.at;
  const fencedAt = noted ?? (listed?.at !== undefined && listed.at >= earliest ? listed.at : undefined);
  if (fencedAt === undefined) return { state: 'left', ...detected };
  const justBack = joinedAt !== undefined && fencedAt - joinedAt < reportedLateMs(state);
  // The engine fences by itself only after a loss. A fencing ordered by an admin may have been in progress
  // before.
  const ordered = listed?.client !== automaticClient && fencedAt - noticedAt < sameMomentMs;
  const doubtful = !wasSeen || listed?.by === confirmedByHuman || ordered || justBack || fencedAt < noticedAt;
  return {
    state: 'fenced',
    ...detected,
    ...lastSeen(state, detectedAt),
    fencedAt,
    how: howOf(state, listed?.by),
    ...(doubtful ? { doubtful } : {}),
  };
}

/**
 * A poison pill resets a host at once but is reported later. By then the host may be back, and its engine
 * stopped again.
 */
const reportedLateMs = ({ timing }: EngineState): number => ((timing?.msgwaitS ?? 10) + 5) * 1000;

/**
 * A device that cuts the power of a running host may report it before Corosync misses the host. No host boots
 * in that time. A poison pill is always reported after the loss.
 */
function noticingMs({ fencing, timing }: EngineState): number {
  if (fencing.method.startsWith('sbd') || fencing.agents.includes('fence_sbd')) return 0;
  const { tokenMs = 3000, consensusMs = 1.2 * tokenMs } = timing ?? {};
  return Math.min(tokenMs + consensusMs + 1000, longestNoticingMs);
}

/** Pacemaker also reports switching a host on again as a fencing. */
const isFencing = (event: ClusterEvent): boolean =>
  event.kind === 'fenced' && !event.detail.startsWith('Operation on of ');

function howOf({ fencing }: EngineState, by: string | undefined): string {
  if (by === confirmedByHuman) return confirmedByHand;
  const method = fencing.agents[0] ?? (fencing.method === 'sbd-watchdog' ? 'its own watchdog' : 'fencing');
  return by === undefined ? method : `${method}, by ${by}`;
}

function lastSeen({ timing }: EngineState, detectedAt: number | undefined): Pick<HostLoss, 'lastSeenAt'> {
  if (detectedAt === undefined || timing?.tokenMs === undefined) return {};
  const { tokenMs, consensusMs = 1.2 * tokenMs } = timing;
  return { lastSeenAt: Math.max(0, detectedAt - tokenMs - consensusMs) };
}
