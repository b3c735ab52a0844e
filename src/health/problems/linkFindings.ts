import type { Finding } from '../../contract/finding.ts';
import { compareNames } from '../../util/words.ts';
import type { Cluster } from '../site/clusters.ts';
import { linkSummaries } from '../site/heartbeat.ts';

/** Each host reports its own end of a link. The console sees both ends and shows the problem once. */
export const LINK_DOWN = 'link-down';

/** Number of host pairs named before "and n more". */
const NAMED = 4;

type Pair = [string, string];

/**
 * Heartbeat links that are down between two online members: one finding per link. A host that has left takes
 * all its links with it; the finding about the host already covers that. Until the others have noticed that it
 * is gone, one finding says that it has no link left.
 */
export function linkFindings(cluster: Cluster): Finding[] {
  if (cluster.view.pause !== undefined) return [];
  const online = new Set(cluster.view.members.filter((member) => member.online).map(({ name }) => name));
  const links = linkSummaries(cluster).map((link) => ({ ...link, pairs: pairsOf(link.down, online) }));
  const [first] = links;
  const lost = [...(first?.pairs ?? [])].filter(([key]) => links.every(({ pairs }) => pairs.has(key)));
  const silent = lost.length === 0 ? [] : [withoutHeartbeat(lost.map(([, pair]) => pair))];
  const degraded = links.flatMap(({ link, down, total, pairs }): Finding[] => {
    for (const [key] of lost) pairs.delete(key);
    if (pairs.size === 0) return [];
    const { title, where } = describe(link, [...pairs.values()], online.size);
    return [
      {
        id: LINK_DOWN,
        severity: 'warning' as const,
        subject: `link ${link}`,
        title,
        cause: `${where}. The other links carry the heartbeat${total === down.length ? '; this one carries none' : ''}.`,
        remedy: `Check network cards, cables, switch and firewall of link ${link} there.`,
      },
    ];
  });
  return [...silent, ...degraded];
}

/** The pairs of online members between which a link is down, by a key. */
function pairsOf(
  down: readonly { from: string; to: string }[],
  online: ReadonlySet<string>,
): Map<string, Pair> {
  const pairs = new Map<string, Pair>();
  for (const { from, to } of down) {
    if (!online.has(from) || !online.has(to)) continue;
    const pair = [from, to].sort(compareNames) as Pair;
    pairs.set(pair.join('|'), pair);
  }
  return pairs;
}

function withoutHeartbeat(pairs: readonly Pair[]): Finding {
  return {
    id: LINK_DOWN,
    severity: 'warning',
    subject: 'all links',
    title: `No heartbeat between ${namesOf(pairs)}`,
    cause:
      'All links are down there. The cluster fences a host that stays silent, and restarts its VMs elsewhere.',
    remedy: 'Wait some seconds. If this lasts, check the networks between these hosts.',
  };
}

function namesOf(pairs: readonly Pair[]): string {
  const named = pairs.slice(0, NAMED).map(([a, b]) => `${a} and ${b}`);
  return `${named.join(', ')}${pairs.length > NAMED ? `, and ${pairs.length - NAMED} more pairs` : ''}`;
}

function describe(link: number, pairs: Pair[], hosts: number): { title: string; where: string } {
  const common = pairs[0]?.find((name) => pairs.every((pair) => pair.includes(name)));
  if (common !== undefined && pairs.length > 1 && pairs.length === hosts - 1) {
    return {
      title: `${common} is cut off from heartbeat link ${link}`,
      where: 'It reaches no other host there',
    };
  }
  return {
    title: `Heartbeat link ${link} is down between some hosts`,
    where: `No connection between ${namesOf(pairs)}`,
  };
}
