import { Alert, Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { Operation } from '../../../../contract/console-api/operation.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { OperationView } from '../../operations/OperationView.tsx';
import { useDeploy, useDeployStore } from '../DeployContext.tsx';
import { restartDeployment } from '../draft/deployStore.ts';
import { FenceTestDialog } from '../FenceTestDialog.tsx';
import { StepFrame } from '../steps/StepFrame.tsx';
import { texts } from '../texts/index.ts';
import { Consents } from './Consents.tsx';
import { phasesOf } from './phases.ts';
import type { Deployment } from './useDeployment.ts';

const words = texts.run;

/** The deployment from its check to its verification, and what to do if it fails. */
export function RunStep({ deployment }: { deployment: Deployment }) {
  const runId = useDeploy((state) => state.runId);
  const operation = useConsole((state) => state.operations.find(({ id }) => id === runId));
  const again = <RunAgain deployment={deployment} />;
  return (
    <StepFrame title={words.title} intro={operation?.state === 'done' ? words.done : words.underWay}>
      {operation === undefined ? (
        <>
          <Alert variant="info" isInline component="p" title={words.gone}>
            {words.goneHint}
          </Alert>
          {again}
        </>
      ) : (
        <>
          <Phases operation={operation} />
          {operation.state === 'done' ? <Finished /> : null}
          <OperationView
            operation={operation}
            next={['failed', 'cancelled'].includes(operation.state) ? again : null}
          />
        </>
      )}
    </StepFrame>
  );
}

function Phases({ operation }: { operation: Operation }) {
  return (
    <ol className="mm-bar mm-phases" aria-label={words.progress}>
      {phasesOf(operation).map(({ title, tone }) => (
        <li key={title} {...(tone === 'working' ? { 'aria-current': 'step' } : {})}>
          <Status tone={tone}>{title}</Status>
        </li>
      ))}
    </ol>
  );
}

function RunAgain({ deployment }: { deployment: Deployment }) {
  const { start, pending, gap, obstacle, error, problems } = deployment;
  const store = useDeployStore();
  return (
    <>
      {error === null ? null : <ErrorNotice error={error} />}
      <Alert
        variant="warning"
        isInline
        component="p"
        title={words.settingsKept}
        actionLinks={
          <div className="mm-bar">
            <Button
              variant="primary"
              isDisabled={obstacle !== null || pending}
              isLoading={pending}
              onClick={() => void start()}
            >
              {words.again}
            </Button>
            <Button variant="secondary" onClick={() => store.setState({ step: 'proposal' })}>
              {words.changeSettings}
            </Button>
          </div>
        }
      >
        {words.settingsKeptHint} {problems.hosts['hosts'] ?? gap ?? ''}
        {gap === null && obstacle !== null ? <Consents /> : null}
      </Alert>
    </>
  );
}

/** Links to the new cluster, and offers the fencing test, the only proof that is still missing. */
function Finished() {
  const store = useDeployStore();
  const hostIds = useDeploy((state) => state.draft.hostIds);
  const cluster = useConsole(selectClusters).find(({ hosts }) =>
    hosts.some(({ host }) => host !== null && hostIds.includes(host.id)),
  );
  const [testing, setTesting] = useState(false);
  const clusterId = cluster?.id ?? null;
  if (cluster === undefined || clusterId === null) {
    return <Status tone="working">{words.waiting}</Status>;
  }
  return (
    <>
      <Status tone="ok">{words.running(cluster.name)}</Status>
      <div className="mm-bar">
        <Button
          variant="primary"
          component="a"
          href={routeHref({ screen: 'cluster', key: cluster.key, tab: 'overview' })}
          onClick={() => restartDeployment(store)}
        >
          {words.open(cluster.name)}
        </Button>
        <Button variant="secondary" onClick={() => setTesting(true)}>
          {words.testFencing}
        </Button>
      </div>
      <p className="mm-dim">{words.whyTest}</p>
      {testing ? (
        <FenceTestDialog cluster={cluster} clusterId={clusterId} close={() => setTesting(false)} />
      ) : null}
    </>
  );
}
