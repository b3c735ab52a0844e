import { Button } from '@patternfly/react-core';
import { isOpenRun } from '../../../contract/cluster/update.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { selectUpdateRuns } from '../../store/selectors/updateRuns.ts';
import { texts } from './texts.ts';

/** Leads to the preview, or to the run that is open. */
export function UpdateLink({ cluster }: { cluster: Cluster }) {
  const run = useConsole(selectUpdateRuns)[cluster.key]?.run;
  if (cluster.id === null) return null;
  return (
    <Button variant="secondary" onClick={() => navigate({ screen: 'update', key: cluster.key })}>
      {run !== undefined && isOpenRun(run) ? texts.show : texts.title[siteAbilities(cluster).noun]}
    </Button>
  );
}
