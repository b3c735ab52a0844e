import type { FailoverSummary } from '../../../contract/cluster/failover.ts';
import type { Failover } from '../../../health/site/failovers.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { texts } from './texts.ts';

const words = texts.failovers;

/** "Failover of kvm1 and kvm3". `drill` can come from a record or from its summary. */
export function titleOf({
  kind,
  failed,
  drill,
}: Pick<FailoverSummary, 'kind' | 'failed'> & { drill?: unknown }): string {
  const hosts = words.hosts(failed);
  if (kind === 'rejoin') return words.rejoin(hosts);
  return drill !== undefined && drill !== false ? words.drill(hosts) : words.failover(hosts);
}

/** State of a failover in a few words. */
export function statusOf({ state, counts }: Pick<Failover, 'state' | 'counts'>): {
  tone: Tone;
  word: string;
} {
  switch (state) {
    case 'running':
      return { tone: 'working', word: words.inProgress };
    case 'interrupted':
      return { tone: 'error', word: words.notFinished };
    case 'ended': {
      const down = counts.down + counts.refused;
      return down > 0
        ? { tone: 'warning', word: words.completedDown(down) }
        : { tone: 'ok', word: words.completed };
    }
  }
}

/** "7 of 9 running, 1 stays down, 1 refused". */
export function countsText({ total, running, down, refused }: FailoverSummary['counts']): string {
  if (total === 0) return words.noVms;
  return [
    words.running(running, total),
    ...(down === 0 ? [] : [words.down(down)]),
    ...(refused === 0 ? [] : [words.refused(refused)]),
  ].join(', ');
}
