import { Button } from '@patternfly/react-core';
import { bringBackVotes } from '../../../../contract/cluster/lastVote.ts';
import {
  overCpuText,
  refusalText,
  staysDownText,
  yieldedTexts,
} from '../../../../contract/cluster/planText.ts';
import { isOff } from '../../../../contract/vm/vm.ts';
import { type PlannedVm, wouldRestart } from '../../../../health/restart/restart.ts';
import { selectRestartSites } from '../../../../health/restart/site.ts';
import { type Cluster } from '../../../../health/site/clusters.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { formatForecast } from '../../../components/format.ts';
import { Status } from '../../../components/status/Status.tsx';
import { useAnswer } from '../../../components/useAnswer.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { selectPolicies } from '../../../store/selectors/policy.ts';
import { StartFromReplica } from '../../replicas/StartFromReplica.tsx';
import { ProtectDialog } from '../../vmware/failover/ProtectDialog.tsx';
import { offeredActions } from '../actions/targets.ts';
import { actionLabel, useAct } from '../actions/VmActions.tsx';
import { Protection } from '../details/Protection.tsx';
import { type ShownVm } from '../rows/shownVm.ts';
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
  const { restart } = row;
  const planned = useConsole((state) =>
    failed.length === 0 || row.leavesPlatform
      ? undefined
      : selectRestartSites(state).get(key)?.plans?.get(row.uuid),
  );
  const start = wouldRestart(restart) && planned?.outcome === 'start' ? planned : undefined;
  const { answer } = useAnswer(
    async () => start && policy && (await call('policy.forecast', { clusterId, policy, failed })),
    [failed, policy?.revision, start?.position].join(),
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
  const remedies = offeredActions([row], new Map()).filter(
    ({ action }) => action === 'replicate' || action === 'kvm-fallback',
  );
  const waits = restart === 'awaits-admin';
  const afterS = waits ? undefined : answer?.startedAtS[row.uuid];
  const headline = start
    ? words.restarts(start.host, afterS === undefined ? undefined : formatForecast(afterS))
    : verdictOf(row);
  return (
    <>
      <div>
        <Status tone={isOff(row.state) ? 'off' : row.protection.tone}>{headline}</Status>
        <Protection row={row} hasWord={false} />
        {notesOf(row, planned, cluster).map((text) => (
          <div key={text} className="mm-because">
            {text}
          </div>
        ))}
      </div>
      {fromReplica}
      {restart === 'rule' || restart === 'no-host' ? (
        <a href={routeHref({ screen: 'cluster', key, tab: 'priorities' })}>{words.priorities}</a>
      ) : null}
      <DialogButton
        text={words.protect}
        size="sm"
        isOffered={row.vmware !== undefined && !row.vmware.host.known.protected}
      >
        {(close) => vmware && <ProtectDialog clusterId={clusterId} vmware={vmware} close={close} />}
      </DialogButton>
      {(restart === 'unprotected' || restart === 'unproved' ? remedies : []).map((wanted) => (
        <Button key={wanted.action} variant="secondary" size="sm" onClick={() => act?.(wanted)}>
          {actionLabel(wanted)}
        </Button>
      ))}
    </>
  );
}

/** The answer in a few words, if no plan names the host on which the VM restarts. */
function verdictOf({ state, restart, protection }: ShownVm): string {
  if (isOff(state)) return words.isOff;
  if (wouldRestart(restart)) return words.restartsElsewhere(protection.word);
  if (restart === 'unknown') return words.unknown;
  return restart === 'unproved' ? words.mayStayDown : words.staysDown;
}

/** What the plan and the cluster add to the verdict. They never give a verdict of their own. */
function notesOf(row: ShownVm, planned: PlannedVm | undefined, { view }: Cluster): string[] {
  const { restart } = row;
  if (isOff(row.state)) return [];
  if (restart === 'last-vote') return [bringBackVotes(view)];
  if (restart === 'no-host' && planned?.outcome === 'stays-down')
    return [staysDownText(planned), ...planned.refused.map(refusalText)];
  const caveats = [
    ...(restart === 'awaits-admin' ? [words.awaitsAdmin] : []),
    ...(restart === 'untried' ? [words.untried] : []),
  ];
  if (!wouldRestart(restart) || planned?.outcome !== 'start') return caveats;
  return [
    ...caveats,
    ...(planned.overCpu ? [overCpuText(planned) ?? ''] : []),
    ...yieldedTexts({ host: planned.host, yielded: planned.yielded ?? [] }),
    ...(row.isReplicated ? [] : [words.noLoss]),
  ];
}
