import { Td, Tr } from '@patternfly/react-table';
import { clusterHealth, selectConcerns } from '../../../health/problems/concerns.ts';
import type { Health } from '../../../health/problems/problems.ts';
import { type Cluster, selectClusters } from '../../../health/site/clusters.ts';
import { type Failover, selectFailovers } from '../../../health/site/failovers.ts';
import { memoize } from '../../../health/site/memoize.ts';
import { Panel } from '../../components/layout/Panel.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status } from '../../components/status/Status.tsx';
import { Age } from '../../components/time/Age.tsx';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import type { ConsoleState } from '../../store/state.ts';
import { healthTone, healthWord } from '../problems/health.ts';
import { selectInventory } from '../vms/rows/inventory.ts';
import { AllBackupsPanel } from './AllBackupsPanel.tsx';
import { texts } from './texts.ts';

const { columns } = texts;

/** The first screen if there are several clusters. The one in the worst state comes first. */
export function ClustersScreen() {
  const rows = useConsole(selectClusterRows);
  return (
    <Screen title={texts.title}>
      <Panel title={texts.order}>
        <DataTable
          label={texts.title}
          columns={[
            columns.cluster,
            columns.health,
            columns.hosts,
            columns.running,
            columns.down,
            columns.lastFailover,
          ]}
        >
          {rows.map((row) => (
            <Row key={row.cluster.key} row={row} />
          ))}
        </DataTable>
      </Panel>
      <AllBackupsPanel />
    </Screen>
  );
}

function Row({ row: { cluster, health, online, running, down, lastFailover } }: { row: ClusterRow }) {
  const { key, name, view, viewFrom } = cluster;
  return (
    <Tr>
      <Td dataLabel={columns.cluster}>
        <a href={routeHref({ screen: 'cluster', key, tab: 'overview' })}>{name}</a>
      </Td>
      <Td dataLabel={columns.health}>
        <Status tone={healthTone[health]}>{healthWord[health]}</Status>
        {viewFrom.freshness === 'live' ? null : <StaleBadge since={viewFrom.staleSince} />}
      </Td>
      <Td dataLabel={columns.hosts}>{texts.online(online, view.members.length)}</Td>
      <Td dataLabel={columns.running}>{running}</Td>
      <Td dataLabel={columns.down}>{down === 0 ? '0' : <Status tone="error">{String(down)}</Status>}</Td>
      <Td dataLabel={columns.lastFailover}>
        {lastFailover === null ? (
          texts.noFailover
        ) : (
          <a href={routeHref({ screen: 'failover', key, id: lastFailover.id })}>
            <Age at={lastFailover.begun} />
          </a>
        )}
      </Td>
    </Tr>
  );
}

interface ClusterRow {
  cluster: Cluster;
  health: Health;
  online: number;
  running: number;
  /** VMs that should run and are down. */
  down: number;
  lastFailover: Failover | null;
}

const rank: Record<Health, number> = { error: 0, unknown: 1, warning: 2, acknowledged: 3, ok: 4 };

/** All clusters, the worst first. */
const selectClusterRows: (state: ConsoleState) => ClusterRow[] = memoize(
  [selectClusters, selectConcerns, selectInventory, selectFailovers] as const,
  (clusters, concerns, vms, failovers) =>
    clusters
      .map((cluster): ClusterRow => {
        const rows = vms.filter(({ clusterKey }) => clusterKey === cluster.key);
        return {
          cluster,
          health: clusterHealth(cluster, concerns),
          online: cluster.view.members.filter(({ online }) => online).length,
          running: rows.filter(({ views }) => views.running).length,
          down: rows.filter(({ views }) => views.down).length,
          lastFailover: failovers[cluster.key]?.find(({ kind }) => kind === 'failover') ?? null,
        };
      })
      .sort((a, b) => rank[a.health] - rank[b.health]),
);
