import { clusterHealth, selectConcerns } from '../../../health/problems/concerns.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { Status } from '../../components/status/Status.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { healthTone, healthWord } from './health.ts';

/** Health of a cluster beside the title of its screens. */
export function ClusterHealth({ cluster }: { cluster: Cluster }) {
  const health = clusterHealth(cluster, useConsole(selectConcerns));
  return <Status tone={healthTone[health]}>{healthWord[health]}</Status>;
}
