import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import {
  obstaclesOf,
  type UpdatePreview,
  type UpdateWish,
  vmsToStop,
} from '../../../contract/cluster/update.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { firstOf } from '../../../util/words.ts';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useAction } from '../../components/useAction.ts';
import { useAnswer } from '../../components/useAnswer.ts';
import { routeHref } from '../../routes/routes.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { needsUpdate } from '../deploy/cluster/updates.ts';
import { PreviewTable } from './PreviewTable.tsx';
import { texts } from './texts.ts';

const words = texts.preview;

interface OfCluster {
  cluster: Cluster;
  clusterId: string;
}

/** What an update would do now, and the button that begins it. */
export function PreviewPanel({ cluster, clusterId, checksAtOnce }: OfCluster & { checksAtOnce: boolean }) {
  const [checks, setChecks] = useState(checksAtOnce ? 1 : 0);
  const [alwaysReboot, setAlwaysReboot] = useState(false);
  const isProgramOld = useConsole(needsUpdate(cluster));
  return (
    <Panel
      title={words.title}
      actions={
        <div className="mm-bar">
          <Checkbox
            label={words.alwaysReboot[siteAbilities(cluster).noun]}
            isChecked={alwaysReboot}
            onChange={setAlwaysReboot}
          />
          <Button variant="secondary" size="sm" onClick={() => setChecks(checks + 1)}>
            {checks === 0 ? words.check : words.again}
          </Button>
        </div>
      }
    >
      <div className="mm-stack">
        {isProgramOld ? (
          <Status tone="warning">
            {words.oldProgram}{' '}
            <a href={routeHref({ screen: 'cluster', key: cluster.key, tab: 'overview' })}>
              {words.toOverview}
            </a>
          </Status>
        ) : null}
        {checks === 0 ? null : (
          // With a new key, neither an old preview nor the consent to it outlasts a new question.
          <Checked
            key={`${checks} ${alwaysReboot}`}
            cluster={cluster}
            clusterId={clusterId}
            wish={alwaysReboot ? { alwaysReboot } : {}}
          />
        )}
      </div>
    </Panel>
  );
}

function Checked({ cluster, clusterId, wish }: OfCluster & { wish: UpdateWish }) {
  const call = useCall();
  const { answer, error } = useAnswer(() => call('update.preview', { clusterId, ...wish }), clusterId);
  if (error !== null) return <ErrorNotice error={error} />;
  if (answer === null) return <Status tone="working">{words.fetching}</Status>;
  const obstacles = obstaclesOf(answer);
  return (
    <>
      {answer.hosts.length === 0 ? null : (
        <PreviewTable hosts={answer.hosts} alwaysReboot={wish.alwaysReboot === true} />
      )}
      {obstacles.length === 0 ? (
        <Begin cluster={cluster} clusterId={clusterId} wish={wish} preview={answer} />
      ) : (
        <p>{words.blocked}</p>
      )}
      {obstacles.map((obstacle) => (
        <ErrorNotice key={`${obstacle.host} ${obstacle.message}`} error={obstacle} />
      ))}
    </>
  );
}

function Begin({
  cluster,
  clusterId,
  wish,
  preview,
}: OfCluster & { wish: UpdateWish; preview: UpdatePreview }) {
  const call = useCall();
  const [agrees, setAgrees] = useState(false);
  const stopping = vmsToStop(preview);
  const mayStop = stopping.map(({ uuid }) => uuid);
  const { run, pending, error } = useAction(() => call('update.begin', { clusterId, ...wish, mayStop }));
  const hosts = preview.hosts.filter(({ isSkipped }) => !isSkipped).length;
  if (hosts === 0) return <Status tone="ok">{words.upToDate}</Status>;
  const { noun } = siteAbilities(cluster);
  const names = firstOf(
    stopping.map(({ name }) => name),
    10,
  );
  return (
    <>
      <p className="mm-dim">{words.plan[noun]}</p>
      {stopping.length === 0 ? null : (
        <Checkbox label={words.consent(stopping.length, names)} isChecked={agrees} onChange={setAgrees} />
      )}
      <div>
        <Button
          isLoading={pending}
          isDisabled={pending || (stopping.length > 0 && !agrees)}
          onClick={() => void run()}
        >
          {words.begin(hosts)}
        </Button>
      </div>
      <ErrorNotice error={error} />
    </>
  );
}
