import type { Cluster } from '../../../../health/site/clusters.ts';
import { selectListedVmRows, type VmRow, vmRowsOf } from '../../../../health/site/vms.ts';
import { formatBytes } from '../../../../util/words.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Screen } from '../../../components/layout/Screen.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { UnknownPlace } from '../../../routes/UnknownPlace.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { selectVmActions } from '../../../store/selectors/vmActions.ts';
import { useBackupVms } from '../../../store/useBackupVms.ts';
import { LoadCharts } from '../../load/LoadCharts.tsx';
import { useMarks } from '../../load/marks.ts';
import { ReplicaPanel } from '../../replicas/ReplicaPanel.tsx';
import { Migrations } from '../actions/Migrations.tsx';
import { VmActions } from '../actions/VmActions.tsx';
import { VmProblems } from '../actions/VmProblems.tsx';
import { VmDetails } from '../details/VmDetails.tsx';
import { VmNeeds } from '../needs/VmNeeds.tsx';
import { SnapshotsPanel } from '../snapshots/SnapshotsPanel.tsx';
import { texts } from '../texts/page.ts';
import { VmCpu } from '../VmCpu.tsx';
import { VmsLink } from '../VmsLink.tsx';
import { VmTabs } from '../VmTabs.tsx';
import { protectionStatus, rowStatus } from '../vmWords.ts';
import { VmForecast } from './VmForecast.tsx';
import { VmHistory } from './VmHistory.tsx';
import { VmPriority } from './VmPriority.tsx';

/** Everything known about one VM, and all actions on it. */
export function VmPage({ cluster, uuid }: { cluster: Cluster; uuid: string }) {
  // Its rules may name VMs of ESXi hosts.
  const { nameOf } = useBackupVms(cluster);
  const row = vmRowsOf(useConsole(selectListedVmRows), cluster.key).find((each) => each.uuid === uuid);
  const action = useConsole((state) => selectVmActions(state).get(uuid));
  if (row === undefined) return <UnknownPlace what="VM" />;
  const status = rowStatus(row, action);
  const protection = protectionStatus(row);
  const { vcpus, memory } = row.shown.vm;
  return (
    <Screen
      title={row.name}
      context={<VmsLink cluster={cluster} />}
      status={
        <>
          <Status tone={status.tone}>{status.word}</Status>
          <Status tone={protection.tone}>{protection.word}</Status>
        </>
      }
    >
      <VmTabs clusterKey={cluster.key} uuid={uuid} name={row.name} active="overview" />
      <VmActions clusterId={cluster.id}>
        <VmProblems rows={[row]} />
        <Panel
          title={texts.thisVm}
          summary={
            <span className="mm-dim">
              {texts.size(vcpus, formatBytes(memory))} <VmCpu hostId={row.shown.host.id} uuid={uuid} />
            </span>
          }
        >
          <VmDetails row={row} withoutTrials />
        </Panel>
        <Migrations rows={[row]} />
      </VmActions>
      <ReplicaPanel cluster={cluster} row={row} />
      <div className="mm-halves">
        <VmForecast cluster={cluster} row={row} />
        <VmPriority cluster={cluster} uuid={uuid} nameOf={nameOf} />
      </div>
      <VmNeeds key={uuid} clusterId={cluster.id} row={row} />
      {row.shown.vm.copy === undefined ? <SnapshotsPanel clusterId={cluster.id} row={row} /> : null}
      <VmCharts cluster={cluster} row={row} />
      <VmHistory cluster={cluster} row={row} />
    </Screen>
  );
}

/** The load of a VM, wherever it ran. */
function VmCharts({ cluster, row }: { cluster: Cluster; row: VmRow }) {
  const marks = useMarks(cluster.key);
  const hostIds = cluster.hosts.flatMap(({ host }) => (host?.freshness === 'live' ? [host.id] : []));
  if (hostIds.length === 0) return null;
  const { vcpus, memory } = row.shown.vm;
  return (
    <LoadCharts subject={{ hostIds, vm: row.uuid }} cpuMax={100 * vcpus} memoryMax={memory} marks={marks} />
  );
}
