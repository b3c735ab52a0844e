import { selectClusters } from '../../../health/site/clusters.ts';
import { type Failover, selectFailovers, selectUnfenced } from '../../../health/site/failovers.ts';
import { routeHref } from '../../routes/routes.ts';
import type { ConsoleState } from '../../store/state.ts';
import { countsText, titleOf } from '../history/failoverWords.ts';
import { texts } from './texts.ts';

const words = texts.desktop;

/**
 * A desktop notification about one failover, or about one failed host that waits for the admin. A later one
 * replaces an earlier one with the same key.
 */
export interface Notice {
  key: string;
  stage: 'begun' | 'interrupted' | 'ended' | 'unfenced';
  title: string;
  body: string;
  href: string;
  /** When this stage began. Absent if that is not known. */
  since?: number | undefined;
}

/**
 * The current notices of all failovers and failed hosts, by key. Leaves out rejoins: a host that boots is
 * expected to start its VMs.
 */
export function failoverNotices(state: ConsoleState): Map<string, Notice> {
  const notices = new Map<string, Notice>();
  for (const { key, name } of selectClusters(state)) {
    for (const failover of selectFailovers(state)[key] ?? []) {
      if (failover.kind === 'failover') notices.set(failover.id, noticeOf(failover, key, name));
    }
    for (const host of selectUnfenced(state)[key] ?? []) {
      // While fencing is in progress, there is nothing for the admin to do.
      if (host.fencing === 'under-way') continue;
      const id = `${key}/${host.name}`;
      notices.set(id, {
        key: id,
        stage: 'unfenced',
        title: words.needsYou(host.name),
        body: words.unfenced[host.fencing](name),
        href: routeHref({ screen: 'cluster', key, tab: 'overview' }),
      });
    }
  }
  return notices;
}

function noticeOf(failover: Failover, clusterKey: string, cluster: string): Notice {
  const { id, counts, owner, state, ended } = failover;
  const title = titleOf(failover);
  const common = { key: id, href: routeHref({ screen: 'failover', key: clusterKey, id }) };
  switch (state) {
    case 'running':
      return {
        ...common,
        stage: 'begun',
        since: failover.begun,
        title: words.begun(title),
        body: words.restarting(cluster, owner, failover.failed),
      };
    case 'interrupted':
      return {
        ...common,
        stage: 'interrupted',
        title: words.interrupted(title),
        body: words.notContinued(cluster),
      };
    case 'ended':
      return {
        ...common,
        stage: 'ended',
        title: words.ended(title),
        body: words.outcome(cluster, countsText(counts)),
        since: ended,
      };
  }
}

/** What began or ended longer ago is history, reported by a host that has just connected. */
const RECENT_MS = { begun: 60 * 60_000, ended: 5 * 60_000 };

/** What has begun, ended, or started to wait for the admin since `before`. Pure. */
export function newNotices(
  before: ReadonlyMap<string, Notice>,
  now: ReadonlyMap<string, Notice>,
  at: number,
): Notice[] {
  return [...now.values()].filter((notice) => {
    const known = before.get(notice.key);
    if (known !== undefined) return known.stage !== notice.stage;
    switch (notice.stage) {
      case 'unfenced':
        return true;
      case 'begun':
      case 'ended':
        return notice.since !== undefined && at - notice.since < RECENT_MS[notice.stage];
      case 'interrupted':
        return false;
    }
  });
}
