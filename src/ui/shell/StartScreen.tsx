import { Button } from '@patternfly/react-core';
import { ServerIcon } from '@patternfly/react-icons';
import { useEffect, useState } from 'react';
import { selectClusters } from '../../health/site/clusters.ts';
import { Nothing } from '../components/layout/Nothing.tsx';
import { Screen } from '../components/layout/Screen.tsx';
import { TryEmbeddedButton } from '../features/embedded/TryEmbeddedButton.tsx';
import { AddHostDialog } from '../features/host-connection/AddHostDialog.tsx';
import { ClustersScreen } from '../features/start/ClustersScreen.tsx';
import { navigate } from '../routes/useRoute.ts';
import { useConsole } from '../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.start;

/** Opens the only cluster, or lists all of them. If there are no hosts yet, explains how to begin. */
export function StartScreen() {
  const clusters = useConsole(selectClusters);
  const onlyCluster = clusters.length === 1 ? (clusters[0]?.key ?? null) : null;
  const several = clusters.length > 1;
  const hosts = useConsole((state) => state.hostIds.length);
  const embedded = useConsole((state) => state.embedded !== null);
  const [adding, setAdding] = useState(false);
  useEffect(() => {
    // The dialog would close, with what was entered.
    if (several || adding) return;
    if (onlyCluster !== null) navigate({ screen: 'cluster', key: onlyCluster, tab: 'overview' });
    else if (embedded) navigate({ screen: 'embedded' });
    else if (hosts > 0) navigate({ screen: 'hosts' });
  }, [several, onlyCluster, embedded, hosts, adding]);
  if (several && !adding) return <ClustersScreen />;
  return (
    <Screen title={words.title}>
      <Nothing
        title={words.noHosts}
        icon={ServerIcon}
        actions={
          <>
            <Button variant="primary" onClick={() => setAdding(true)}>
              {words.addHost}
            </Button>
            <TryEmbeddedButton />
          </>
        }
      >
        <div className="mm-stack">
          <p>{words.hint}</p>
          <p>{words.embeddedHint}</p>
        </div>
      </Nothing>
      {adding ? <AddHostDialog close={() => setAdding(false)} /> : null}
    </Screen>
  );
}
