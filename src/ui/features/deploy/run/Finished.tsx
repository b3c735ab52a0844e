import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { Status } from '../../../components/status/Status.tsx';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { selectClusters } from '../../../store/selectors/clusters.ts';
import { useDeploy, useDeployStore } from '../DeployContext.tsx';
import { restartDeployment } from '../draft/deployStore.ts';
import { FenceTestDialog } from '../FenceTestDialog.tsx';
import { texts } from '../texts/index.ts';

const words = texts.run;

/** Links to the new cluster, and offers the fencing test, the only proof that is still missing. */
export function Finished() {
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
