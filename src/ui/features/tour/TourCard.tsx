import { Button } from '@patternfly/react-core';
import { useEffect, useRef } from 'react';
import { selectClusters } from '../../../health/site/clusters.ts';
import type { ClusterTab } from '../../routes/routes.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { selectEmbeddedClusters } from '../../store/selectors/embedded.ts';
import { useTour } from './TourContext.tsx';
import { texts } from './texts.ts';

/**
 * The current stop of the tour, in a corner. The screen changes to what the stop is about, and stays usable.
 */
export function TourCard() {
  const { at } = useTour();
  const embedded = useConsole(selectEmbeddedClusters)[0] ?? null;
  const first = useConsole(selectClusters)[0] ?? null;
  const cluster = embedded ?? first;
  if (at === null || cluster === null) return null;
  return <Card key={at} at={at} clusterKey={cluster.key} isEmbedded={embedded !== null} />;
}

function Card({ at, clusterKey, isEmbedded }: { at: number; clusterKey: string; isEmbedded: boolean }) {
  const { go, end } = useTour();
  const heading = useRef<HTMLHeadingElement>(null);
  const stop = stops[at];
  const tab = stop?.tab;
  const part = stop?.part;
  useEffect(() => {
    if (tab !== undefined) navigate({ screen: 'cluster', key: clusterKey, tab });
    // Waits for the screen, which moves the focus to its own heading when it opens.
    const timer = setTimeout(() => {
      document
        .querySelector(`[data-tour="${part ?? ''}"]`)
        ?.scrollIntoView({ block: 'center', behavior: 'instant' });
      heading.current?.focus({ preventScroll: true });
    }, 200);
    document.body.dataset.tourAt = part ?? '';
    return () => {
      clearTimeout(timer);
      delete document.body.dataset.tourAt;
    };
  }, [tab, part, clusterKey]);
  if (stop === undefined) return null;
  const isLast = at === stops.length - 1;
  return (
    // oxlint-disable-next-line jsx-a11y/no-noninteractive-element-interactions -- Escape, wherever in it the focus is
    <aside
      className="mm-tour"
      aria-label={texts.label}
      onKeyDown={(event) => {
        if (event.key === 'Escape') end();
      }}
    >
      <p className="mm-dim">{texts.stop(at + 1, stops.length)}</p>
      <h2 ref={heading} tabIndex={-1}>
        {stop.title}
      </h2>
      <p>{stop.text}</p>
      {isLast ? <p>{isEmbedded ? texts.endEmbedded : texts.endReal}</p> : null}
      <div className="mm-tour-actions">
        {isLast ? (
          <Button
            variant="primary"
            size="sm"
            onClick={() => {
              end();
              navigate({ screen: 'cluster', key: clusterKey, tab: 'overview' });
            }}
          >
            {texts.done}
          </Button>
        ) : (
          <Button variant="primary" size="sm" onClick={() => go(at + 1)}>
            {texts.next}
          </Button>
        )}
        {at === 0 ? null : (
          <Button variant="secondary" size="sm" onClick={() => go(at - 1)}>
            {texts.back}
          </Button>
        )}
        {isLast ? null : (
          <Button variant="link" size="sm" onClick={end}>
            {texts.skip}
          </Button>
        )}
      </div>
    </aside>
  );
}

interface Stop {
  title: string;
  text: string;
  tab: ClusterTab;
  /** The part of the screen to highlight: `tour` of its panel. */
  part?: string;
}

/** In the order in which the tour leads through them. */
export const stops: readonly Stop[] = [
  { ...texts.stops.problems, tab: 'overview', part: 'problems' },
  { ...texts.stops.readiness, tab: 'overview', part: 'readiness' },
  { ...texts.stops.priorities, tab: 'priorities' },
  { ...texts.stops.vms, tab: 'vms' },
  { ...texts.stops.history, tab: 'history' },
];
