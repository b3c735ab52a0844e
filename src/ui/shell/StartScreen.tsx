import { Button } from '@patternfly/react-core';
import { useEffect, useState } from 'react';
import { selectClusters } from '../../health/site/clusters.ts';
import { ErrorNotice } from '../components/findings/ErrorNotice.tsx';
import { Screen } from '../components/layout/Screen.tsx';
import { useAction } from '../components/useAction.ts';
import { TryEmbeddedButton } from '../features/embedded/TryEmbeddedButton.tsx';
import { AddHostDialog } from '../features/host-connection/AddHostDialog.tsx';
import { ClustersScreen } from '../features/start/ClustersScreen.tsx';
import { goals } from '../features/start/texts.ts';
import { navigate } from '../routes/useRoute.ts';
import { useCall, useConsole } from '../store/ConsoleContext.tsx';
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
  const call = useCall();
  const choose = useAction((goal: string) => call('settings.set', { goal }));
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
      <ul className="mm-goals">
        {Object.entries(goals).map(([goal, [title, what]]) => (
          <li key={goal} className="mm-panel">
            <Button onClick={() => void choose.run(goal).then(setAdding)}>{title}</Button>
            <p>{what}</p>
          </li>
        ))}
        <li className="mm-panel">
          <TryEmbeddedButton />
          <p>{words.embeddedHint}</p>
        </li>
      </ul>
      <p>
        {words.hint}{' '}
        <Button variant="link" isInline onClick={() => setAdding(true)}>
          {words.addHost}
        </Button>
      </p>
      <ErrorNotice error={choose.error} />
      {adding ? <AddHostDialog close={() => setAdding(false)} /> : null}
    </Screen>
  );
}
