import type { Cluster } from '../../../health/site/clusters.ts';
import { Pair } from '../../components/layout/Pair.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { useNow } from '../../components/time/clock.ts';
import { momentWord } from '../../components/time/moment.ts';
import { texts } from './texts.ts';

const words = texts.panel;

/** Stands in for the panels about the cluster engine while that is stopped. */
export function PausePanel({ cluster: { view, viewFrom } }: { cluster: Cluster }) {
  const now = useNow(60_000);
  const { pause, leaving } = view;
  if (pause === undefined) return null;
  const moment = (at: number): string => momentWord(at - (viewFrom.connection.clockAheadMs ?? 0), now);
  return (
    <Panel
      title={leaving?.forcedAt === undefined ? words.title : words.stopping}
      summary={viewFrom.freshness === 'live' ? null : <StaleBadge since={viewFrom.staleSince} />}
    >
      <div className="mm-stack">
        <dl className="mm-pairs">
          <Pair name={words.since}>
            {moment(pause.since)}
            {pause.by === undefined ? '' : words.by(pause.by)}
          </Pair>
          <Pair name={words.until}>{moment(pause.until)}</Pair>
          {pause.without.length === 0 ? null : <Pair name={words.without}>{words.off(pause.without)}</Pair>}
        </dl>
        <p className="mm-dim">{words.hidden}</p>
      </div>
    </Panel>
  );
}
