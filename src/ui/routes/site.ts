import { type Cluster } from '../../health/site/clusters.ts';
import { type ClusterTab, clusterTabs } from './routes.ts';
import { texts } from './texts.ts';

export const kindOf = ({ view }: Cluster): string => (view.alone ? texts.singleHost : texts.cluster);

/** The screens that have something to show. */
export function tabsOf({ view }: Cluster, hasVmware: boolean): ClusterTab[] {
  const has: Partial<Record<ClusterTab, boolean>> = { vmware: hasVmware, drill: hasVmware || !view.alone };
  return clusterTabs.filter((tab) => has[tab] !== false);
}
