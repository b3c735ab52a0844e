import { selectClusters } from '../../../health/site/clusters.ts';
import { EmbeddedBar } from '../../features/embedded/EmbeddedBar.tsx';
import { TourOffer } from '../../features/tour/TourOffer.tsx';
import { useRoute } from '../../routes/useRoute.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { currentCluster } from './currentCluster.ts';

/** Shown above the screens of a cluster. The key closes the bar's panel when the overview opens or closes. */
export function ScreenHead() {
  const route = useRoute();
  const here = currentCluster(route, useConsole(selectClusters));
  const onOverview = route.screen === 'cluster' && route.tab === 'overview';
  return (
    <>
      <EmbeddedBar key={onOverview ? 'overview' : 'elsewhere'} clusterKey={here} />
      {onOverview && here !== null ? <TourOffer /> : null}
    </>
  );
}
