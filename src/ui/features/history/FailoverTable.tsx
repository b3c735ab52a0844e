import { Td, Tr } from '@patternfly/react-table';
import { downSince, durationOf } from '../../../contract/cluster/failover.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import type { Failover } from '../../../health/site/failovers.ts';
import { formatDuration } from '../../components/format.ts';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { useNow } from '../../components/time/clock.ts';
import { FailoverCells } from './FailoverCells.tsx';
import { texts } from './texts.ts';

const words = texts.table;

/** Failovers only, with the outcome for their VMs. */
export function FailoverTable({ cluster, failovers }: { cluster: Cluster; failovers: Failover[] }) {
  return (
    <div className="mm-panel mm-scroll-x">
      <DataTable
        label={words.failovers(cluster.name)}
        columns={[
          words.when,
          words.what,
          words.state,
          words.by,
          [words.running, 'figure'],
          [words.down, 'figure'],
          [words.refused, 'figure'],
          [words.duration, 'figure'],
        ]}
      >
        {failovers.map((failover) => (
          <FailoverRow key={failover.id} failover={failover} clusterKey={cluster.key} />
        ))}
      </DataTable>
    </div>
  );
}

function FailoverRow({ failover, clusterKey }: { failover: Failover; clusterKey: string }) {
  const { counts } = failover;
  return (
    <Tr className={failover.state === 'running' ? 'mm-chosen' : ''}>
      <FailoverCells failover={failover} clusterKey={clusterKey} />
      <Td dataLabel={words.running} className="mm-figure">
        {counts.running} <span className="mm-dim">{words.ofAll(counts.total)}</span>
      </Td>
      <Td dataLabel={words.down} className="mm-figure">
        <Count number={counts.down} />
      </Td>
      <Td dataLabel={words.refused} className="mm-figure">
        <Count number={counts.refused} />
      </Td>
      <Td dataLabel={words.duration} className="mm-figure">
        <Took failover={failover} />
      </Td>
    </Tr>
  );
}

const Count = ({ number }: { number: number }) =>
  number === 0 ? <span className="mm-dim">0</span> : <strong>{number}</strong>;

function Took({ failover }: { failover: Failover }) {
  const now = useNow();
  const took = durationOf(failover);
  const from = downSince(failover);
  if (took !== null) return <>{formatDuration(took)}</>;
  if (failover.state === 'running') return <>{formatDuration(Math.floor((now - from) / 1000) * 1000)}</>;
  return <span className="mm-dim">{words.durationUnknown}</span>;
}
