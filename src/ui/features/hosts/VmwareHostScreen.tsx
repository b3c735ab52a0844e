import { selectConcerns } from '../../../health/problems/concerns.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { Screen } from '../../components/layout/Screen.tsx';
import { routeHref } from '../../routes/routes.ts';
import { UnknownPlace } from '../../routes/UnknownPlace.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { IncidentCard } from '../incident/IncidentCard.tsx';
import { DatastoresPanel } from '../vmware/hosts/DatastoresPanel.tsx';
import { HostsTable } from './list/HostsTable.tsx';
import { useHosts } from './list/inventoryHost.ts';
import { HostProblems } from './panels/HostProblems.tsx';
import { VmsPanel } from './VmsPanel.tsx';

export function VmwareHostScreen({ cluster, name }: { cluster: Cluster; name: string }) {
  const rows = useHosts(cluster);
  const incidents = useConsole(selectConcerns).incidents[cluster.key];
  const failure = incidents?.find(({ incident }) => incident.hosts.includes(name));
  const row = rows.find(({ vmware }) => vmware?.name === name);
  if (row?.vmware === undefined) return <UnknownPlace what="host" />;
  const list = routeHref({ screen: 'cluster', key: cluster.key, tab: 'hosts' });
  return (
    <Screen title={name} context={<a href={list}>{cluster.name}</a>}>
      <div className="mm-panel mm-scroll-x">
        <HostsTable label={name} rows={[row]} cluster={cluster} />
      </div>
      {failure && <IncidentCard cluster={cluster} shown={failure} isHidden={false} />}
      <HostProblems host={{ name }} cluster={cluster} />
      <VmsPanel clusterKey={cluster.key} vmwareHost={name} />
      <DatastoresPanel hosts={rows.flatMap(({ vmware }) => vmware ?? [])} of={name} />
    </Screen>
  );
}
