import type { Finding } from '../../contract/finding.ts';
import type { Cluster } from '../site/clusters.ts';
import { isTooSlow, type StopFacts, stopEstimateOf, upsSecondsOf } from '../site/stopEstimate.ts';
import { secondsText, upsText } from '../site/stopWords.ts';

/** The title has no figures, so an acknowledgement stays valid while VMs start and stop. */
export function powerProblems(cluster: Cluster, facts: StopFacts): Finding[] {
  if (cluster.viewFrom.freshness !== 'live' || upsSecondsOf(cluster, facts) === undefined) return [];
  const estimate = stopEstimateOf(cluster, facts);
  if (!isTooSlow(estimate)) return [];
  const isAssumed = estimate.tiers.some(({ vms: [slowest] }) => slowest?.last?.outcome !== 'off');
  return [
    {
      id: 'site-stop-too-long',
      severity: 'warning',
      title: 'The site takes longer to stop than the UPS allows',
      cause: `It takes about ${secondsText(estimate.totalS)}${isAssumed ? ', of which some is only assumed' : ''}. ${upsText(estimate)}`,
      remedy:
        'Let the UPS give the order earlier, use fewer tiers, or speed up the slowest VMs. See “If the power fails?” on the Overview, or vmcl site estimate.',
    },
  ];
}
