import { Label } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import type { ReactNode } from 'react';
import type { Cluster, ClusterHost } from '../../../../health/site/clusters.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { countedVms, runningCount } from '../../../../health/site/vmCounts.ts';
import { HostName } from '../../../components/HostName.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { StaleBadge } from '../../../components/status/StaleBadge.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { EmbeddedLabel } from '../../embedded/EmbeddedLabel.tsx';
import { hostStatus, isDown } from '../../host-connection/hostStatus.ts';
import { HostMenu } from '../actions/HostMenu.tsx';
import { HostCpu, HostMemory } from '../HostLoad.tsx';
import { MaintenanceLabel } from '../MaintenanceLabel.tsx';
import { texts } from '../texts/index.ts';

const words = texts.list;
const { columns } = words;

interface HostsTableProps {
  label: string;
  rows: ClusterHost[];
  /** Null if the hosts are not in a cluster. */
  cluster: Cluster | null;
  /** Action offered for a member that is not in the inventory. */
  absentAction?: (name: string) => ReactNode;
}

export function HostsTable({ label, rows, cluster, absentAction }: HostsTableProps) {
  return (
    <div className="mm-panel mm-scroll-x">
      <DataTable
        label={label}
        columns={[
          columns.host,
          columns.state,
          columns.cpu,
          columns.memory,
          columns.vms,
          columns.system,
          columns.booted,
          [columns.actions, 'actions'],
        ]}
      >
        {rows.map((row) => (
          <HostsTableRow
            key={row.host?.id ?? row.name}
            row={row}
            cluster={cluster}
            absentAction={absentAction}
          />
        ))}
      </DataTable>
    </div>
  );
}

interface RowProps {
  row: ClusterHost;
  cluster: Cluster | null;
  absentAction: HostsTableProps['absentAction'];
}

function HostsTableRow({ row: { host, member, name }, cluster, absentAction }: RowProps) {
  const status = hostStatus(host, member);
  const served = useConsole(
    (state) =>
      selectClusters(state).find(({ view }) => host !== null && view.witness?.address === host.address)?.name,
  );
  if (host === null) {
    return (
      <Tr>
        <Td dataLabel={columns.host}>
          <HostName name={name} />
        </Td>
        <Td dataLabel={columns.state}>
          <Status tone={status.tone}>{status.word}</Status>
        </Td>
        <Td colSpan={5} className="mm-dim">
          {words.notInConsole}
        </Td>
        <Td>{absentAction?.(name)}</Td>
      </Tr>
    );
  }
  const stale = host.freshness === 'stale';
  return (
    <Tr className={stale ? 'mm-stale' : ''}>
      <Td dataLabel={columns.host} modifier="breakWord">
        <a href={routeHref({ screen: 'host', hostId: host.id })}>
          <HostName name={name} />
        </a>
        {member?.pacemaker?.dc === true ? (
          <Label isCompact className="mm-after">
            {words.coordinator}
          </Label>
        ) : null}
        {served === undefined ? null : (
          <Label isCompact className="mm-after">
            {words.witness(served)}
          </Label>
        )}
        {host.embedded ? (
          <>
            {' '}
            <EmbeddedLabel />
          </>
        ) : null}
        {host.address === name ? null : <div className="mm-dim">{host.address}</div>}
      </Td>
      <Td dataLabel={columns.state}>
        <Status tone={status.tone}>{status.word}</Status>
        <div>
          <MaintenanceLabel clusterKey={cluster?.key ?? null} name={name} />
        </div>
        {stale ? (
          <div>
            <StaleBadge since={host.staleSince} />
          </div>
        ) : null}
      </Td>
      {host.freshness === 'none' ? (
        <Td colSpan={5}>
          <span className="mm-dim">{cluster === null ? words.afterDeployment : words.notReported}</span>
        </Td>
      ) : (
        <>
          <Td dataLabel={columns.cpu}>
            <HostCpu hostId={host.id} name={name} />
          </Td>
          <Td dataLabel={columns.memory}>
            <HostMemory hostId={host.id} name={name} />
          </Td>
          <Td dataLabel={columns.vms}>
            <VmCount hostId={host.id} isDown={isDown(host, member)} />
          </Td>
          <SystemCells hostId={host.id} />
        </>
      )}
      <Td isActionCell>
        <HostMenu host={host} cluster={cluster} />
      </Td>
    </Tr>
  );
}

function VmCount({ hostId, isDown: isOff }: { hostId: string; isDown: boolean }) {
  const vms = useConsole((state) => state.sections.vms[hostId]?.vms);
  if (vms === undefined) return <span className="mm-dim">{words.unknown}</span>;
  return (
    <>
      {isOff ? 0 : runningCount(vms)} <span className="mm-dim">{words.ofAll(countedVms(vms).length)}</span>
    </>
  );
}

function SystemCells({ hostId }: { hostId: string }) {
  const system = useConsole((state) => state.sections.system[hostId]);
  if (system === undefined) {
    return (
      <Td colSpan={2} className="mm-dim">
        {words.notReported}
      </Td>
    );
  }
  return (
    <>
      <Td dataLabel={columns.system}>
        {system.distribution.prettyName}
        <div className="mm-dim">
          {system.hypervisor.reachable
            ? system.hypervisor.version
            : words.noHypervisor(system.hypervisor.kind)}
        </div>
      </Td>
      <Td dataLabel={columns.booted}>
        <Age at={system.bootedAt} />
      </Td>
    </>
  );
}
