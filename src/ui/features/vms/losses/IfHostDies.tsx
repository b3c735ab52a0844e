import { Button } from '@patternfly/react-core';
import { type Plan } from '../../../../contract/cluster/plan.ts';
import {
  overCpuText,
  refusalText,
  staysDownText,
  yieldedTexts,
} from '../../../../contract/cluster/planText.ts';
import { isOff } from '../../../../contract/vm/vm.ts';
import { type Cluster, isPaused } from '../../../../health/site/clusters.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { formatForecast } from '../../../components/format.ts';
import { Status } from '../../../components/status/Status.tsx';
import { useAnswer } from '../../../components/useAnswer.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { selectPolicies } from '../../../store/selectors/policy.ts';
import { texts as pauseTexts } from '../../pause/texts.ts';
import { StartFromReplica } from '../../replicas/StartFromReplica.tsx';
import { ProtectDialog } from '../../vmware/failover/ProtectDialog.tsx';
import { offeredActions } from '../actions/targets.ts';
import { actionLabel, useAct } from '../actions/VmActions.tsx';
import { Protection } from '../details/Protection.tsx';
import { awaitsAdmin, blockerOf, planFor, type ShownVm } from '../rows/shownVm.ts';
import { texts } from '../texts/page.ts';

const words = texts.losses;

/** Where the VM restarts, when, and with what loss. */
export function IfHostDies({ cluster, row }: { cluster: Cluster; row: ShownVm }) {
  const call = useCall();
  const act = useAct();
  const { key } = cluster;
  const clusterId = cluster.id ?? '';
  const failed = row.runningOn.map(({ name }) => name);
  const policy = useConsole(selectPolicies)[key]?.policy;
  const vmware = useConsole(selectVmware)[key];
  const readiness = useConsole((state) => state.readiness[clusterId]);
  const blocking = blockerOf(row, cluster, readiness?.problems);
  const plan = readiness?.hosts.find(({ host }) => host === failed[0])?.plan;
  const planned = planFor(
    row,
    plan?.vms.find(({ uuid }) => uuid === row.uuid),
  );
  const { answer } = useAnswer(
    async () => planned && policy && (await call('policy.forecast', { clusterId, policy, failed })),
    [failed, policy?.revision, planned?.outcome === 'start' && planned.position].join(),
  );
  if (row.kvm && cluster.hosts.length < 2)
    return (
      <>
        <Status tone="info">{words.noOtherHost}</Status>
        <a href={routeHref({ screen: 'hosts' })}>{words.addHost}</a>
      </>
    );
  const fromReplica = (
    <StartFromReplica
      clusterId={clusterId}
      clusterKey={key}
      uuids={row.views.running || (row.kvm && !row.kvm.left && !row.views.down) ? [] : [row.uuid]}
    />
  );
  if (row.views.down)
    return (
      <>
        <Status tone={row.status.tone}>
          {words.isDown} {row.status.because}
        </Status>
        <a href={routeHref({ screen: 'cluster', key, tab: 'overview' })}>{words.toIncident}</a>
        {fromReplica}
      </>
    );
  if (isPaused(cluster)) return <Status tone="warning">{pauseTexts.nothingFailsOver}</Status>;
  const waits = awaitsAdmin(row, cluster) && planned?.outcome !== 'stays-down';
  const remedies = offeredActions([row], new Map()).filter(
    ({ action }) => action === 'replicate' || action === 'kvm-fallback',
  );
  const isPlanned = planned !== undefined && !row.views.unprotected && blocking === undefined;
  return (
    <>
      {blocking && <Status tone="error">{blocking.title}</Status>}
      {isOff(row.state) && !row.views.down ? <Status tone="off">{words.isOff}</Status> : null}
      {isPlanned ? (
        <Planned planned={planned} afterS={waits ? undefined : answer?.startedAtS[row.uuid]} />
      ) : null}
      <div>
        <Protection row={row} hasWord={!isPlanned || !['ok', 'info'].includes(row.protection.tone)} />
      </div>
      {isPlanned && planned.outcome === 'start' && row.failsOver && !row.isReplicated ? (
        <p className="mm-dim">{words.noLoss}</p>
      ) : null}
      {waits ? <Status tone="warning">{words.awaitsAdmin}</Status> : null}
      {fromReplica}
      {row.failsOver && planned?.outcome === 'stays-down' ? (
        <a href={routeHref({ screen: 'cluster', key, tab: 'priorities' })}>{words.priorities}</a>
      ) : null}
      <DialogButton
        text={words.protect}
        size="sm"
        isOffered={row.vmware !== undefined && !row.vmware.host.known.protected}
      >
        {(close) => vmware && <ProtectDialog clusterId={clusterId} vmware={vmware} close={close} />}
      </DialogButton>
      {(row.failsOver ? [] : remedies).map((wanted) => (
        <Button key={wanted.action} variant="secondary" size="sm" onClick={() => act?.(wanted)}>
          {actionLabel(wanted)}
        </Button>
      ))}
    </>
  );
}

function Planned({ planned, afterS }: { planned: Plan['vms'][number]; afterS: number | undefined }) {
  const notes =
    planned.outcome === 'start'
      ? [
          ...(planned.overCpu ? [overCpuText(planned)] : []),
          ...yieldedTexts({ host: planned.host, yielded: planned.yielded ?? [] }),
        ]
      : [];
  return (
    <div>
      {planned.outcome === 'start' ? (
        <Status tone={planned.overCpu === undefined ? 'ok' : 'warning'}>
          {words.restarts(planned.host, afterS === undefined ? undefined : formatForecast(afterS))}
        </Status>
      ) : (
        <Status tone={planned.cause === 'rule' ? 'off' : 'error'}>
          {words.staysDown(staysDownText(planned))}
        </Status>
      )}
      {[...notes, ...planned.refused.map((refusal) => refusalText(refusal))].map((text) => (
        <div key={text} className="mm-because">
          {text}
        </div>
      ))}
    </div>
  );
}
