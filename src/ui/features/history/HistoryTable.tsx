import { Td, Tr } from '@patternfly/react-table';
import type { ClusterEvent } from '../../../contract/cluster/events.ts';
import { durationOf } from '../../../contract/cluster/failover.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import type { Failover } from '../../../health/site/failovers.ts';
import { formatDuration } from '../../components/format.ts';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { Status } from '../../components/status/Status.tsx';
import { eventStatus } from './eventWords.ts';
import { FailoverCells } from './FailoverCells.tsx';
import { countsText } from './failoverWords.ts';
import type { HistoryRow } from './historyList.ts';
import { texts } from './texts.ts';
import { WhenCell } from './WhenCell.tsx';

const words = texts.table;

/** Failovers and all other events in one list. */
export function HistoryTable({ cluster, rows }: { cluster: Cluster; rows: HistoryRow[] }) {
  return (
    <div className="mm-panel mm-scroll-x">
      <DataTable label={words.events(cluster.name)} columns={[words.when, words.what, words.state, words.by]}>
        {rows.map((row) =>
          row.kind === 'failover' ? (
            <FailoverRow key={row.failover.id} failover={row.failover} clusterKey={cluster.key} />
          ) : (
            <EventRow key={row.event.id} event={row.event} />
          ),
        )}
      </DataTable>
    </div>
  );
}

function FailoverRow({ failover, clusterKey }: { failover: Failover; clusterKey: string }) {
  const { state } = failover;
  const took = durationOf(failover);
  const counts = countsText(failover.counts);
  return (
    <Tr className={state === 'running' ? 'mm-chosen' : ''}>
      <FailoverCells failover={failover} clusterKey={clusterKey}>
        <div className="mm-dim">{took === null ? counts : words.took(counts, formatDuration(took))}</div>
      </FailoverCells>
    </Tr>
  );
}

function EventRow({ event }: { event: ClusterEvent }) {
  const { at, text, details = [], by, notedBy } = event;
  const status = eventStatus(event);
  return (
    <Tr>
      <WhenCell at={at} />
      <Td dataLabel={words.what}>
        {text}
        <Details lines={details} />
      </Td>
      <Td dataLabel={words.state}>
        <Status tone={status.tone}>{status.word}</Status>
      </Td>
      <Td dataLabel={words.by}>
        {by ?? notedBy}
        {by === undefined ? null : <div className="mm-dim">{words.reportedBy(notedBy)}</div>}
      </Td>
    </Tr>
  );
}

/** More lines than this are folded away. */
const FEW = 2;

function Details({ lines }: { lines: string[] }) {
  const list = (
    <ul className="mm-event-details">
      {lines.map((line) => (
        <li key={line}>{line}</li>
      ))}
    </ul>
  );
  if (lines.length <= FEW) return lines.length === 0 ? null : list;
  return (
    <details>
      <summary>{words.details(lines.length)}</summary>
      {list}
    </details>
  );
}
