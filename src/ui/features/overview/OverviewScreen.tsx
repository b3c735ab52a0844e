import { useState } from 'react';
import { type ShownIncident, selectConcerns } from '../../../health/problems/concerns.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import { type Cluster, isPaused } from '../../../health/site/clusters.ts';
import { Panel } from '../../components/layout/Panel.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { routeHref } from '../../routes/routes.ts';
import { kindOf } from '../../routes/site.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { ClusterActions } from '../deploy/ClusterActions.tsx';
import { HostsTable } from '../hosts/list/HostsTable.tsx';
import { useHosts } from '../hosts/list/inventoryHost.ts';
import { VmsPanel } from '../hosts/VmsPanel.tsx';
import { IncidentCard } from '../incident/IncidentCard.tsx';
import { PausePanel } from '../pause/PausePanel.tsx';
import { PowerPanel } from '../power/PowerPanel.tsx';
import { ClusterHealth } from '../problems/ClusterHealth.tsx';
import { VirtualIpsPanel } from '../virtual-ips/VirtualIpsPanel.tsx';
import { AllLosses } from '../vms/losses/AllLosses.tsx';
import { ClusterFacts } from './ClusterFacts.tsx';
import { FencingPanel } from './FencingPanel.tsx';
import { HeartbeatPanel } from './HeartbeatPanel.tsx';
import { MembershipBanner } from './MembershipBanner.tsx';
import { ProblemsPanel } from './ProblemsPanel.tsx';
import { QuorumDisksPanel } from './QuorumDisksPanel.tsx';
import { ReadinessPanel } from './ReadinessPanel.tsx';
import { SitePicture } from './site-picture/SitePicture.tsx';
import { texts } from './texts.ts';
import { VmStoragePanel } from './VmStoragePanel.tsx';

const none: readonly ShownIncident[] = [];

export function OverviewScreen({ cluster }: { cluster: Cluster }) {
  const isLive = cluster.viewFrom.freshness === 'live';
  const incidents = useConsole(selectConcerns).incidents[cluster.key] ?? none;
  // Without a live view, there are no incidents. The cards stay out of sight until there is one again, with the
  // dialogs that are open in them.
  const [lastKnown, setLastKnown] = useState(incidents);
  if (isLive && incidents !== lastKnown) setLastKnown(incidents);
  // No host has reported since the console started. Empty panels would say that there is nothing.
  if (cluster.viewFrom.freshness === 'none')
    return (
      <Screen title={cluster.name} context={kindOf(cluster)} actions={<ClusterActions cluster={cluster} />}>
        <ProblemsPanel cluster={cluster} />
        <HostsPanel cluster={cluster} />
        <a href={routeHref({ screen: 'hosts' })}>{texts.problems.ifLost}</a>
      </Screen>
    );
  const { hasQuorum } = siteAbilities(cluster);
  const failed = lastKnown.filter(({ word }) => word === null);
  return (
    <Screen
      title={cluster.name}
      context={kindOf(cluster)}
      status={<ClusterHealth cluster={cluster} />}
      actions={<ClusterActions cluster={cluster} />}
    >
      <ClusterFacts cluster={cluster} />
      {failed.map((shown) => (
        <IncidentCard key={shown.incident.key} cluster={cluster} shown={shown} isHidden={!isLive} />
      ))}
      <MembershipBanner cluster={cluster} />
      <SitePicture cluster={cluster} />
      <ProblemsPanel cluster={cluster} />
      <AllLosses cluster={cluster} />
      <div className="mm-halves">
        <div className="mm-column">
          <HostsPanel cluster={cluster} />
          <ReadinessPanel cluster={cluster} />
          <PowerPanel cluster={cluster} />
          {hasQuorum && !isPaused(cluster) ? <QuorumDisksPanel cluster={cluster} /> : null}
          <VmStoragePanel cluster={cluster} />
        </div>
        {hasQuorum ? (
          <div className="mm-column">
            {isPaused(cluster) ? (
              <PausePanel cluster={cluster} />
            ) : (
              <>
                <HeartbeatPanel cluster={cluster} />
                <FencingPanel cluster={cluster} />
                <VirtualIpsPanel cluster={cluster} />
              </>
            )}
          </div>
        ) : (
          <VmsPanel clusterKey={cluster.key} />
        )}
      </div>
    </Screen>
  );
}

const HostsPanel = ({ cluster }: { cluster: Cluster }) => (
  <Panel title={texts.hosts.title} className="mm-scroll-x">
    <HostsTable label={texts.hosts.table(cluster.name)} rows={useHosts(cluster)} cluster={cluster} isBrief />
  </Panel>
);
