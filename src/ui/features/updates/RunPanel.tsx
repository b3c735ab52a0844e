import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import {
  isOpenRun,
  leftText,
  turnOf,
  type UpdatedHost,
  type UpdateRun,
  type UpdateStep,
  updateSteps,
} from '../../../contract/cluster/update.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import { type Cluster, isPaused } from '../../../health/site/clusters.ts';
import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status } from '../../components/status/Status.tsx';
import { Age, Since } from '../../components/time/Age.tsx';
import { useAction } from '../../components/useAction.ts';
import { routeHref } from '../../routes/routes.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import type { ReportedRun } from '../../store/selectors/updateRuns.ts';
import { finishedHosts, runStatus } from './runWords.ts';
import { texts } from './texts.ts';

const words = texts.run;
const [hostColumn, stateColumn, installedColumn] = words.columns;
/** A host that has stopped at any other step returns to service by itself. */
const outSteps: readonly UpdateStep[] = ['installing', 'rebooting', 'proving'];
const workingSteps = Object.keys(words.stoppedAt);

/** The state of each host in a run, and what the admin can do about it. */
export function RunPanel({
  cluster,
  clusterId,
  run,
  from,
}: ReportedRun & { cluster: Cluster; clusterId: string }) {
  const call = useCall();
  const about = { clusterId, id: run.id };
  const again = useAction(() => call('update.continue', about));
  const cancel = () => call('update.cancel', about);
  const { tone, word } = runStatus(run);
  const aheadMs = from.connection.clockAheadMs ?? 0;
  const isStopped = run.state === 'stopped';
  const turn = turnOf(run);
  return (
    <Panel
      title={isOpenRun(run) ? words.title.open : words.title.ended}
      summary={
        <>
          <span role="status">
            <Status tone={tone}>{word}</Status>
          </span>
          <span>{words.progress(finishedHosts(run), run.hosts.length)}</span>
          <span className="mm-dim">
            <Age at={run.startedAt - aheadMs} prefix={words.begun} />
            {run.by === undefined ? null : words.by(run.by)}
          </span>
          {from.freshness === 'live' ? null : <StaleBadge since={from.staleSince} />}
        </>
      }
      actions={
        <div className="mm-bar">
          {isStopped ? (
            <Button
              size="sm"
              isLoading={again.pending}
              isDisabled={again.pending}
              onClick={() => void again.run()}
            >
              {words.continue}
            </Button>
          ) : null}
          <DialogButton text={words.close.open} size="sm" isOffered={isStopped}>
            {(close) => (
              <ActionDialog
                title={words.close.title}
                action={words.close.action}
                perform={cancel}
                close={close}
              >
                <p>{words.close.body}</p>
                <ul>
                  {run.hosts.map((host) => (
                    <li key={host.host}>{leftText(host)}</li>
                  ))}
                </ul>
                {turn !== undefined && outSteps.includes(turn.step) ? (
                  <>
                    {siteAbilities(cluster).hostActions.includes('maintenance') ? (
                      <p>{words.close.inMaintenance(turn.host)}</p>
                    ) : null}
                    {turn.stoppedVms === undefined ? null : <p>{words.close.stayOff}</p>}
                  </>
                ) : null}
              </ActionDialog>
            )}
          </DialogButton>
          <DialogButton
            text={words.cancel.open}
            size="sm"
            isOffered={run.state === 'running' && !run.isCancelled}
          >
            {(close) => (
              <ActionDialog
                title={words.cancel.title}
                action={words.cancel.action}
                perform={cancel}
                close={close}
              >
                <p>{words.cancel.body}</p>
              </ActionDialog>
            )}
          </DialogButton>
        </div>
      }
    >
      <div className="mm-stack mm-update-table">
        {isOpenRun(run) && isPaused(cluster) ? <Status tone="warning">{words.paused}</Status> : null}
        <ErrorNotice error={isStopped ? again.error : null} />
        <ErrorNotice error={run.state === 'running' ? null : run.failure} />
        <DataTable
          label={words.table}
          columns={[
            [hostColumn, 15],
            [stateColumn, 60],
            [installedColumn, 25],
          ]}
        >
          {run.hosts.map((one) => {
            const hostId = cluster.hosts.find(({ name }) => name === one.host)?.host?.id;
            const hasInstalled = ['rebooting', 'proving', 'filling', 'done'].includes(one.step);
            return (
              <Tr key={one.host}>
                <Td dataLabel={hostColumn}>
                  {hostId === undefined ? (
                    one.host
                  ) : (
                    <a href={routeHref({ screen: 'host', hostId })}>{one.host}</a>
                  )}
                </Td>
                <Td dataLabel={stateColumn}>
                  <Step host={one} state={run.state} aheadMs={aheadMs} />
                </Td>
                <Td dataLabel={installedColumn}>
                  {hasInstalled ? (
                    words.installed(one.packages ?? 0, one.hasRebooted === true)
                  ) : (
                    <span className="mm-dim">–</span>
                  )}
                </Td>
              </Tr>
            );
          })}
        </DataTable>
      </div>
    </Panel>
  );
}

function Step({ host, state, aheadMs }: { host: UpdatedHost; state: UpdateRun['state']; aheadMs: number }) {
  const { step, since, detail, stoppedVms = [] } = host;
  if (step === 'done' || step === 'skipped') return <Status tone="ok">{updateSteps[step]}</Status>;
  if (step === 'waiting')
    return state === 'running' ? (
      <Status tone="waiting">{updateSteps.waiting}</Status>
    ) : (
      <Status tone="off">{words.notUpdated}</Status>
    );
  if (state !== 'running')
    return (
      <>
        <Status tone={state === 'stopped' ? 'error' : 'warning'}>{words.stoppedAt[step]}</Status>
        <div className="mm-because">{leftText(host)}</div>
      </>
    );
  return (
    <>
      <Status tone="working">{updateSteps[step]}</Status>
      <span className="mm-dim mm-after">
        {words.stepOf(workingSteps.indexOf(step) + 1, workingSteps.length)}
        {since === undefined ? null : (
          <>
            , <Since at={since - aheadMs} />
          </>
        )}
      </span>
      {detail === undefined ? null : <div className="mm-because">{detail}</div>}
      {stoppedVms.length === 0 ? null : (
        <div className="mm-because">{words.shutDown(stoppedVms.join(', '))}</div>
      )}
    </>
  );
}
