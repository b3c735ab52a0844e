import { Alert, Bullseye, Spinner } from '@patternfly/react-core';
import { platformAbilities } from '../../../health/site/abilities.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { type FailoverState, selectFailovers } from '../../../health/site/failovers.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { FindingList } from '../../components/findings/FindingLine.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { Status } from '../../components/status/Status.tsx';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { statusOf, titleOf } from './failoverWords.ts';
import { DrillPanel } from './record/DrillPanel.tsx';
import { ExportMenu } from './record/ExportMenu.tsx';
import { RecordFacts } from './record/RecordFacts.tsx';
import { RecordTimeline } from './record/RecordTimeline.tsx';
import { RecordVmsPanel } from './record/RecordVmsPanel.tsx';
import { texts as words } from './record/texts.ts';
import { useRecord } from './record/useRecord.ts';
import { texts } from './texts.ts';

/** One failover from beginning to end, also while it is in progress. */
export function RecordScreen({ cluster, id }: { cluster: Cluster; id: string }) {
  const summary = useConsole(selectFailovers)[cluster.key]?.find((known) => known.id === id) ?? null;
  const { record, error, load } = useRecord(cluster.id ?? cluster.key, id, summary);
  const told = record ?? summary;
  const state: FailoverState =
    summary?.state ?? (record?.times.ended === undefined ? 'interrupted' : 'ended');
  const status = summary === null ? null : statusOf(summary);
  return (
    <Screen
      title={told === null ? words.failover : titleOf(told)}
      context={
        <a href={routeHref({ screen: 'cluster', key: cluster.key, tab: 'history' })}>
          {texts.title(cluster.name)}
        </a>
      }
      status={status === null ? null : <Status tone={status.tone}>{status.word}</Status>}
      actions={record === null ? null : <ExportMenu record={record} clusterName={cluster.name} />}
    >
      {error === null ? null : <ErrorNotice error={error} retry={{ label: words.tryAgain, run: load }} />}
      {record === null && error === null ? (
        <Bullseye>
          <Spinner aria-label={words.fetching} />
        </Bullseye>
      ) : null}
      {record === null ? null : (
        <>
          {state === 'interrupted' ? (
            <Alert variant="warning" isInline component="p" title={words.notFinished}>
              {platformAbilities(record).hasQuorumDisk ? words.notFinishedWhy : words.notFinishedEsxi}
            </Alert>
          ) : null}
          <p className="mm-dim">{texts.failovers.kinds[record.kind]}</p>
          <DrillPanel record={record} />
          <RecordFacts record={record} state={state} />
          <RecordTimeline record={record} />
          {record.findings.length === 0 ? null : (
            <Panel title={words.findings}>
              <FindingList findings={record.findings} />
            </Panel>
          )}
          <RecordVmsPanel record={record} isRunning={state === 'running'} />
        </>
      )}
    </Screen>
  );
}
