import { isTwin } from '../../../../health/inventory/inventoryVm.ts';
import { wouldRestart } from '../../../../health/restart/restart.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { type VmRow } from '../../../../health/site/vms.ts';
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
import { MovesPanel } from '../../vmware/moves/MovesPanel.tsx';
import { Migrations } from '../actions/Migrations.tsx';
import { VmActions } from '../actions/VmActions.tsx';
import { VmProblems } from '../actions/VmProblems.tsx';
import { GuestWatch, VmwareGuestWatch } from '../details/GuestWatch.tsx';
import { VmDetails } from '../details/VmDetails.tsx';
import { VmLosses } from '../losses/VmLosses.tsx';
import { VmNeeds } from '../needs/VmNeeds.tsx';
import { statusDuring, useVm } from '../rows/inventory.ts';
import { SnapshotsPanel } from '../snapshots/SnapshotsPanel.tsx';
import { texts } from '../texts/page.ts';
import { VmCpu } from '../VmCpu.tsx';
import { VmsLink } from '../VmsLink.tsx';
import { VmTabs } from '../VmTabs.tsx';
import { VmHistory } from './VmHistory.tsx';
import { VmPriority } from './VmPriority.tsx';

/** Everything known about one VM, and all actions on it. */
export function VmPage({ cluster, uuid: id }: { cluster: Cluster; uuid: string }) {
  // Its rules may name VMs of ESXi hosts.
  const { nameOf } = useBackupVms(cluster);
  const row = useVm(cluster.key, id);
  const action = useConsole((state) => selectVmActions(state).get(row?.uuid ?? ''));
  if (row === undefined) return <UnknownPlace what="VM" />;
  const status = statusDuring(row, action);
  const { uuid, vcpus, memory, protection, kvm } = row;
  return (
    <Screen
      title={row.name}
      context={<VmsLink cluster={cluster} />}
      status={
        <>
          <Status tone={status.tone}>{status.word}</Status>
          {row.views.down ? null : <Status tone={protection.tone}>{protection.word}</Status>}
        </>
      }
    >
      {row.hasScreens ? (
        <VmTabs clusterKey={cluster.key} uuid={uuid} name={row.name} active="overview" />
      ) : null}
      <VmActions cluster={cluster}>
        <VmProblems rows={[row]} />
        {kvm && <GuestWatch cluster={cluster} row={kvm} />}
        {row.vmware && <VmwareGuestWatch vm={row.vmware} />}
        {row.copy === undefined && !isTwin(row) ? <VmLosses cluster={cluster} row={row} /> : null}
        {isTwin(row) ? null : <MovesPanel cluster={cluster} vm={uuid} />}
        <Panel
          title={texts.thisVm}
          summary={
            <span className="mm-dim">
              {row.platform}, {texts.size(vcpus, formatBytes(memory))} <VmCpu vm={row} />
            </span>
          }
        >
          <VmDetails row={row} isOnPage />
        </Panel>
        <Migrations rows={[row]} />
      </VmActions>
      <VmPriority cluster={cluster} uuid={uuid} nameOf={nameOf} />
      {kvm && (
        <>
          <ReplicaPanel cluster={cluster} row={kvm} />
          {cluster.hosts.length > 1 ? (
            <VmNeeds key={uuid} clusterId={cluster.id} row={kvm} restarts={wouldRestart(row.restart)} />
          ) : null}
          {row.copy === undefined ? <SnapshotsPanel clusterId={cluster.id} row={kvm} /> : null}
          <VmCharts cluster={cluster} row={kvm} />
        </>
      )}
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
  return <LoadCharts subject={{ hostIds, vm: row.uuid }} vcpus={vcpus} memoryMax={memory} marks={marks} />;
}
