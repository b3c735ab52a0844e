import { useMemo } from 'react';
import type { ClusterEvent } from '../../../contract/cluster/events.ts';
import { selectEvents } from '../../../health/site/events.ts';
import { type Failover, selectFailovers } from '../../../health/site/failovers.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import type { ChartMark } from './Chart.tsx';
import { texts } from './texts.ts';

/** Failovers of the cluster, and when this host entered maintenance. */
export function marksOf(
  failovers: readonly Failover[],
  events: readonly ClusterEvent[],
  host?: string,
): ChartMark[] {
  return [
    ...failovers
      .filter(({ kind }) => kind === 'failover')
      .map(({ begun: at }) => ({ at, word: texts.failover })),
    ...events
      .filter((event) => event.kind === 'maintenance-begun' && event.host === host)
      .map(({ at }) => ({ at, word: texts.maintenance })),
  ];
}

/** `host`: node name. Without it, only failovers are returned. */
export function useMarks(clusterKey: string | null, host?: string): ChartMark[] {
  const failovers = useConsole((state) =>
    clusterKey === null ? undefined : selectFailovers(state)[clusterKey],
  );
  const events = useConsole((state) => (clusterKey === null ? undefined : selectEvents(state)[clusterKey]));
  return useMemo(() => marksOf(failovers ?? [], events ?? [], host), [failovers, events, host]);
}
