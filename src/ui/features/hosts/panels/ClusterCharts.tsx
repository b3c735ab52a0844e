import type { Cluster } from '../../../../health/site/clusters.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import type { ConsoleState } from '../../../store/state.ts';
import { LoadCharts } from '../../load/LoadCharts.tsx';
import { useMarks } from '../../load/marks.ts';

/** The load of all hosts of a cluster together, and how much memory may be in use if one of them is to be spare. */
export function ClusterCharts({ cluster }: { cluster: Cluster }) {
  const marks = useMarks(cluster.key);
  const hostIds = cluster.hosts.flatMap(({ host }) => (host?.freshness === 'live' ? [host.id] : []));
  const sizes = ({ sections }: ConsoleState) => hostIds.map((id) => sections.load[id]?.memoryTotal ?? 0);
  const total = useConsole((state) => sizes(state).reduce((sum, size) => sum + size, 0));
  const largest = useConsole((state) => Math.max(0, ...sizes(state)));
  if (hostIds.length < 2 || total === 0) return null;
  return (
    <LoadCharts subject={{ hostIds }} memoryMax={total} memoryWithSpare={total - largest} marks={marks} />
  );
}
