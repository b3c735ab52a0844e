import { Td, Tr } from '@patternfly/react-table';
import type { Cluster } from '../../../health/site/clusters.ts';
import { HostName } from '../../components/HostName.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { QuorumDiskUse } from '../../components/status/QuorumDiskUse.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status } from '../../components/status/Status.tsx';
import { SyncState } from '../../components/status/SyncState.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { type QuorumDiskRow, quorumDiskRows } from '../../store/selectors/quorumDisks.ts';
import { flawTone, placementStatus } from './quorumDiskStatus.ts';
import { texts } from './texts.ts';

const words = texts.quorumDisks;

export function QuorumDisksPanel({ cluster }: { cluster: Cluster }) {
  const sections = useConsole((state) => state.sections.quorumDisks);
  const rows = quorumDiskRows(cluster, sections);
  const live = cluster.viewFrom.freshness === 'live';
  return (
    <Panel title={words.title} summary={words.purpose}>
      {rows.length === 0 ? (
        <p className="mm-dim">{words.none}</p>
      ) : (
        <DataTable
          label={words.table(cluster.name)}
          rows={rows.length}
          columns={[words.home, words.mounted, words.used, words.lastSync, words.definitions]}
        >
          {rows.map((row) => (
            <DiskRow key={row.home} row={row} live={live} />
          ))}
        </DataTable>
      )}
    </Panel>
  );
}

function DiskRow({ row, live }: { row: QuorumDiskRow; live: boolean }) {
  const status = placementStatus(row, live);
  const told = row.toldBy?.freshness === 'live';
  return (
    <Tr className={told ? '' : 'mm-stale'}>
      <Td dataLabel={words.home} title={row.disk?.source ?? ''} modifier="breakWord">
        <HostName name={row.home} width="half" />
      </Td>
      <Td dataLabel={words.mounted}>
        <Status tone={status.tone}>{status.word}</Status>
        {row.placement.failure === undefined ? null : <div className="mm-dim">{row.placement.failure}</div>}
      </Td>
      <Td dataLabel={words.used}>
        {row.disk === null ? (
          <span className="mm-dim">{words.unknown}</span>
        ) : (
          <QuorumDiskUse disk={row.disk} label={words.use(row.home)} />
        )}
      </Td>
      <Td dataLabel={words.lastSync}>
        <LastSync row={row} told={told} />
      </Td>
      <Td dataLabel={words.definitions}>
        <Definitions row={row} told={told} />
      </Td>
    </Tr>
  );
}

function LastSync({ row, told }: { row: QuorumDiskRow; told: boolean }) {
  if (row.disk === null) return <span className="mm-dim">{words.unknown}</span>;
  return (
    <>
      <SyncState completeAt={row.disk.lastSyncAt} sync={row.sync} />
      {told ? null : (
        <div>
          <StaleBadge since={row.toldBy?.staleSince ?? null} />
        </div>
      )}
    </>
  );
}

function Definitions({ row, told }: { row: QuorumDiskRow; told: boolean }) {
  if (row.disk === null) return <span className="mm-dim">{words.unknown}</span>;
  if (row.total === 0) return <span className="mm-dim">{words.noDefinitions}</span>;
  return (
    <>
      <Status tone={told ? (row.current === row.total ? 'ok' : 'warning') : 'unknown'}>
        {words.current(row.current, row.total)}
      </Status>
      {row.flaws.map(({ state, number }) => (
        <div key={state}>
          <Status tone={flawTone[state]}>{words.flawed(number, state)}</Status>
        </div>
      ))}
    </>
  );
}
