import { siteAbilities } from '../../health/site/abilities.ts';
import { type Cluster } from '../../health/site/clusters.ts';
import { type ClusterTab, clusterTabs } from './routes.ts';
import { texts } from './texts.ts';

export const kindOf = (site: Cluster): string => texts[siteAbilities(site).noun];

/** The screens that have something to show. */
export function tabsOf(site: Cluster, hasVmware: boolean): ClusterTab[] {
  const drill = hasVmware || siteAbilities(site).failsOver;
  const has: Partial<Record<ClusterTab, boolean>> = { vmware: hasVmware, drill };
  return clusterTabs.filter((tab) => has[tab] !== false);
}
