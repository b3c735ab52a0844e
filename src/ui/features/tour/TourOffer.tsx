import { Button } from '@patternfly/react-core';
import { selectOpenProblems } from '../../../health/problems/concerns.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { useTour } from './TourContext.tsx';
import { texts } from './texts.ts';

/** Offers the tour until the admin takes or declines it, but not while something else is more urgent. */
export function TourOffer() {
  const seen = useConsole((state) => state.settings.tourSeen === true);
  const { at, go, end } = useTour();
  const isUrgent = useConsole((state) =>
    selectOpenProblems(state).some(({ finding }) => finding.severity === 'error'),
  );
  // The tour is about failover.
  const applies = useConsole((state) => {
    const sites = selectClusters(state);
    return sites.length === 0 || sites.some((site) => siteAbilities(site).failsOver);
  });
  if (seen || at !== null || isUrgent || !applies) return null;
  return (
    <p className="mm-tour-offer">
      <span>{texts.offer}</span>
      <Button variant="link" isInline onClick={() => go(0)}>
        {texts.take}
      </Button>
      <Button variant="link" isInline onClick={end}>
        {texts.decline}
      </Button>
    </p>
  );
}
