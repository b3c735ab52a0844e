import { Label } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import type { Cluster, ClusterHost } from '../../../health/site/clusters.ts';
import { runningCount } from '../../../health/site/vmCounts.ts';
import { HostName } from '../../components/HostName.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status } from '../../components/status/Status.tsx';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { hostStatus, isDown } from '../host-connection/hostStatus.ts';
import { HostCpu, HostMemory } from '../hosts/HostLoad.tsx';
import { MaintenanceLabel } from '../hosts/MaintenanceLabel.tsx';
import { texts } from './texts.ts';

const words = texts.hosts;

export function HostsPanel({ cluster }: { cluster: Cluster }) {
  return (
    <Panel title={words.title} className="mm-scroll-x">
      <DataTable
        label={words.table(cluster.name)}
        rows={cluster.hosts.length}
        columns={[words.host, words.state, words.cpu, words.memory, words.vms]}
      >
        {cluster.hosts.map((row) => (
          <HostRow key={row.name} row={row} clusterKey={cluster.key} />
        ))}
      </DataTable>
    </Panel>
  );
}

function HostRow({ row, clusterKey }: { row: ClusterHost; clusterKey: string }) {
  const { host, member, name } = row;
  const status = hostStatus(host, member);
  const stale = host !== null && host.freshness !== 'live';
  return (
    <Tr className={stale ? 'mm-stale' : ''}>
      <Td dataLabel={words.host} modifier="breakWord">
        {host === null ? (
          <HostName name={name} width="half" />
        ) : (
          <a href={routeHref({ screen: 'host', hostId: host.id })}>
            <HostName name={name} width="half" />
          </a>
        )}
        {member?.pacemaker?.dc === true ? (
          <Label isCompact className="mm-after" title={words.dcMeaning}>
            {words.dc}
          </Label>
        ) : null}
        {stale ? (
          <div>
            <StaleBadge since={host.staleSince} />
          </div>
        ) : null}
      </Td>
      <Td dataLabel={words.state}>
        <Status tone={status.tone}>{status.word}</Status>
        <div>
          <MaintenanceLabel clusterKey={clusterKey} name={name} />
        </div>
      </Td>
      <Td dataLabel={words.cpu}>{host === null ? null : <HostCpu hostId={host.id} name={name} />}</Td>
      <Td dataLabel={words.memory}>{host === null ? null : <HostMemory hostId={host.id} name={name} />}</Td>
      <Td dataLabel={words.vms}>
        {host === null ? null : isDown(host, member) ? 0 : <RunningVms hostId={host.id} />}
      </Td>
    </Tr>
  );
}

function RunningVms({ hostId }: { hostId: string }) {
  const vms = useConsole((state) => state.sections.vms[hostId]?.vms);
  return <>{vms === undefined ? '' : runningCount(vms)}</>;
}
