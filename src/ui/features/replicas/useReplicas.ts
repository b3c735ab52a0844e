import { type ReplicasSection } from '../../../contract/vm/replicas.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';

/** What the hosts of a cluster that are in touch say of replicas. */
export function useReplicas(clusterKey: string): ReplicasSection[] {
  const sections = useConsole((state) => state.sections.replicas);
  const cluster = useConsole(selectClusters).find(({ key }) => key === clusterKey);
  return (
    cluster?.hosts.flatMap(({ host }) => (host?.freshness === 'live' ? (sections[host.id] ?? []) : [])) ?? []
  );
}
