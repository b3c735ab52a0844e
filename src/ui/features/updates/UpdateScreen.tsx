import { useState } from 'react';
import { isOpenRun } from '../../../contract/cluster/update.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { Screen } from '../../components/layout/Screen.tsx';
import { useNow } from '../../components/time/clock.ts';
import { UnknownPlace } from '../../routes/UnknownPlace.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { selectUpdateRuns } from '../../store/selectors/updateRuns.ts';
import { EmbeddedMirror } from './EmbeddedMirror.tsx';
import { PreviewPanel } from './PreviewPanel.tsx';
import { RunPanel } from './RunPanel.tsx';
import { isCurrent } from './runWords.ts';
import { texts } from './texts.ts';
import { WitnessPanel } from './WitnessPanel.tsx';

/** The run comes from the hosts, so every console shows the same. */
export function UpdateScreen({ cluster }: { cluster: Cluster }) {
  const reported = useConsole(selectUpdateRuns)[cluster.key];
  const now = useNow(60_000);
  const [published, setPublished] = useState(0);
  if (cluster.id === null) return <UnknownPlace what="cluster" />;
  const run = reported?.run;
  const isOnTop = run !== undefined && isCurrent(run, now);
  const isOpen = run !== undefined && isOpenRun(run);
  const { witness } = cluster.view;
  const [first] = cluster.hosts;
  const runPanel = reported && <RunPanel cluster={cluster} clusterId={cluster.id} {...reported} />;
  return (
    <Screen title={texts.title[siteAbilities(cluster).noun]} context={cluster.name}>
      {isOnTop ? runPanel : null}
      {isOpen ? null : (
        <PreviewPanel
          key={`${run?.id} ${published}`}
          cluster={cluster}
          clusterId={cluster.id}
          checksAtOnce={!isOnTop || published > 0}
        />
      )}
      {isOpen || witness === undefined ? null : (
        <WitnessPanel clusterId={cluster.id} address={witness.address} />
      )}
      {cluster.viewFrom.embedded && first !== undefined ? (
        <EmbeddedMirror host={first.name} onChange={() => setPublished(published + 1)} />
      ) : null}
      {isOnTop ? null : runPanel}
    </Screen>
  );
}
