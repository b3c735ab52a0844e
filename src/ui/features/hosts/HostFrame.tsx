import type { ReactNode } from 'react';
import { type Cluster, type ClusterHost, selectClusters } from '../../../health/site/clusters.ts';
import { type HostIdentity, selectHosts } from '../../../health/site/hosts.ts';
import { Screen } from '../../components/layout/Screen.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status } from '../../components/status/Status.tsx';
import { routeHref } from '../../routes/routes.ts';
import { UnknownPlace } from '../../routes/UnknownPlace.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { EmbeddedLabel } from '../embedded/EmbeddedLabel.tsx';
import { hostStatus } from '../host-connection/hostStatus.ts';
import { HostTabs, type HostTool } from './HostTabs.tsx';
import { MaintenanceLabel } from './MaintenanceLabel.tsx';
import { texts } from './texts/index.ts';

/** A host, and its cluster if it is in one. `row`: what the cluster knows about the host. */
export interface HostWithCluster {
  host: HostIdentity;
  cluster: Cluster | null;
  row: ClusterHost | null;
}

interface HostFrameProps {
  hostId: string;
  active: HostTool | 'state';
  actions?: (place: HostWithCluster) => ReactNode;
  children: (place: HostWithCluster) => ReactNode;
}

/** Frame for all screens of a host: its name and state, and links to the other screens. */
export function HostFrame({ hostId, active, actions, children }: HostFrameProps) {
  const host = useConsole(selectHosts)[hostId];
  const isIts = (row: ClusterHost) => row.host?.id === hostId;
  const cluster = useConsole(selectClusters).find(({ hosts }) => hosts.some(isIts)) ?? null;
  if (host === undefined) return <UnknownPlace what="host" />;
  const row = cluster?.hosts.find(isIts) ?? null;
  const status = hostStatus(host, row?.member ?? null);
  const place = { host, cluster, row };
  return (
    <Screen
      title={host.name}
      context={
        cluster === null ? (
          <a href={routeHref({ screen: 'hosts' })}>{texts.free.title}</a>
        ) : (
          <a href={routeHref({ screen: 'cluster', key: cluster.key, tab: 'hosts' })}>{cluster.name}</a>
        )
      }
      status={
        <>
          <Status tone={status.tone}>{status.word}</Status>
          {host.embedded ? <EmbeddedLabel /> : null}
          {host.freshness === 'stale' ? <StaleBadge since={host.staleSince} /> : null}
          <MaintenanceLabel clusterKey={cluster?.key ?? null} name={host.name} />
        </>
      }
      actions={actions?.(place)}
    >
      <HostTabs host={host} active={active} />
      {children(place)}
    </Screen>
  );
}
