import { siteAbilities } from '../../../health/site/abilities.ts';
import { isPaused } from '../../../health/site/clusters.ts';
import { PausePanel } from '../pause/PausePanel.tsx';
import { HostButtons } from './actions/HostButtons.tsx';
import { HostFrame, type HostWithCluster } from './HostFrame.tsx';
import { MovedAwayPanel } from './moves/MovedAwayPanel.tsx';
import { MovesPanel } from './moves/MovesPanel.tsx';
import { ConnectionPanel } from './panels/ConnectionPanel.tsx';
import { HostCharts } from './panels/HostCharts.tsx';
import { HostLinksPanel } from './panels/HostLinksPanel.tsx';
import { HostProblems } from './panels/HostProblems.tsx';
import { HostQuorumDisks } from './panels/HostQuorumDisks.tsx';
import { HostVmsPanel } from './panels/HostVmsPanel.tsx';
import { SelfTestPanel } from './panels/SelfTestPanel.tsx';
import { SystemPanel } from './panels/SystemPanel.tsx';

export function HostScreen({ hostId }: { hostId: string }) {
  return (
    <HostFrame
      hostId={hostId}
      active="state"
      actions={({ host, cluster }) => <HostButtons host={host} cluster={cluster} />}
    >
      {(place) => <HostState {...place} />}
    </HostFrame>
  );
}

function HostState({ host, cluster, row }: HostWithCluster) {
  const { hasQuorum } = siteAbilities(cluster);
  const links = hasQuorum ? row?.view?.links : undefined;
  return (
    <>
      <HostProblems host={host} cluster={cluster} />
      <MovesPanel host={host} clusterId={cluster?.id ?? null} />
      <div className={host.freshness === 'stale' ? 'mm-halves mm-stale' : 'mm-halves'}>
        <div className="mm-column">
          <HostCharts host={host} clusterKey={cluster?.key ?? null} />
          {cluster === null || cluster.id === null ? null : (
            <MovedAwayPanel host={host} clusterKey={cluster.key} clusterId={cluster.id} />
          )}
          <HostVmsPanel host={host} clusterKey={cluster?.key ?? null} />
          {cluster === null ? null : <SelfTestPanel key={host.id} host={host} />}
        </div>
        <div className="mm-column">
          <ConnectionPanel host={host} />
          {cluster !== null && isPaused(cluster) ? (
            <PausePanel cluster={cluster} />
          ) : (
            <>
              {links === undefined ? null : <HostLinksPanel links={links} live={host.freshness === 'live'} />}
              {hasQuorum ? <HostQuorumDisks host={host} /> : null}
            </>
          )}
          <SystemPanel host={host} />
        </div>
      </div>
    </>
  );
}
