import { Button, Pagination, SearchInput, ToggleGroup, ToggleGroupItem } from '@patternfly/react-core';
import { HistoryIcon } from '@patternfly/react-icons';
import { type ReactNode, useDeferredValue, useMemo, useState } from 'react';
import type { Cluster } from '../../../health/site/clusters.ts';
import { selectEvents } from '../../../health/site/events.ts';
import { selectFailovers } from '../../../health/site/failovers.ts';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { ExportCsv } from '../../components/lists/ExportCsv.tsx';
import { routeHref } from '../../routes/routes.ts';
import { kindOf } from '../../routes/site.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { ClusterHealth } from '../problems/ClusterHealth.tsx';
import { FailoverTable } from './FailoverTable.tsx';
import { HistoryTable } from './HistoryTable.tsx';
import { historyLines } from './historyLines.ts';
import { type HistoryRow, historyRows, inView, matches } from './historyList.ts';
import { type HistoryView, historyViews, texts } from './texts.ts';

const PER_PAGE = 50;

/** Everything that happened in the cluster, as far as its hosts have recorded it. */
export function HistoryScreen({ cluster }: { cluster: Cluster }) {
  const failovers = useConsole(selectFailovers)[cluster.key];
  const events = useConsole(selectEvents)[cluster.key];
  const rows = useMemo(() => historyRows(failovers ?? [], events ?? []), [failovers, events]);
  return rows.length === 0 ? (
    <HistoryFrame cluster={cluster}>
      <NoHistory cluster={cluster} />
    </HistoryFrame>
  ) : (
    <HistoryList cluster={cluster} rows={rows} />
  );
}

interface HistoryFrameProps {
  cluster: Cluster;
  actions?: ReactNode;
  children: ReactNode;
}

function HistoryFrame({ cluster, actions, children }: HistoryFrameProps) {
  return (
    <Screen
      title={texts.title(cluster.name)}
      context={kindOf(cluster)}
      status={<ClusterHealth cluster={cluster} />}
      actions={actions}
    >
      {children}
    </Screen>
  );
}

function HistoryList({ cluster, rows }: { cluster: Cluster; rows: HistoryRow[] }) {
  const [view, setView] = useState<HistoryView>('all');
  const [filter, setFilter] = useState('');
  const [page, setPage] = useState(1);
  const words = useDeferredValue(filter);
  const shown = useMemo(
    () => rows.filter((row) => inView(row, view) && matches(row, words)),
    [rows, view, words],
  );
  const last = Math.max(1, Math.ceil(shown.length / PER_PAGE));
  const now = Math.min(page, last);
  const onPage = shown.slice((now - 1) * PER_PAGE, now * PER_PAGE);
  const show = (next: HistoryView, text: string) => {
    setView(next);
    setFilter(text);
    setPage(1);
  };
  return (
    <HistoryFrame
      cluster={cluster}
      actions={<ExportCsv name={texts.file(cluster.name)} lines={() => historyLines(shown)} />}
    >
      <div className="mm-bar">
        <SearchInput
          aria-label={texts.filter}
          placeholder={texts.placeholder}
          value={filter}
          onChange={(_event, value) => show(view, value)}
          onClear={() => show(view, '')}
          className="mm-filter"
        />
        <ToggleGroup aria-label={texts.show}>
          {historyViews
            .filter((name) => rows.some((row) => inView(row, name)))
            .map((name) => (
              <ToggleGroupItem
                key={name}
                text={texts.view(name, rows.filter((row) => inView(row, name)).length)}
                isSelected={view === name}
                onChange={() => show(name, filter)}
              />
            ))}
        </ToggleGroup>
        {last === 1 ? null : (
          <Pagination
            isCompact
            itemCount={shown.length}
            perPage={PER_PAGE}
            perPageOptions={[]}
            page={now}
            onSetPage={(_event, next) => setPage(next)}
            titles={{ paginationAriaLabel: texts.pages }}
          />
        )}
      </div>
      {shown.length === 0 ? (
        <Nothing
          title={texts.noMatch}
          actions={
            <Button variant="link" onClick={() => show('all', '')}>
              {texts.showAll}
            </Button>
          }
        >
          {texts.hidden(rows.length)}
        </Nothing>
      ) : view === 'failovers' || view === 'rejoins' || view === 'not-all' ? (
        <FailoverTable
          cluster={cluster}
          failovers={onPage.flatMap((row) => (row.kind === 'failover' ? [row.failover] : []))}
        />
      ) : (
        <HistoryTable cluster={cluster} rows={onPage} />
      )}
      <p className="mm-dim">{texts.kept}</p>
    </HistoryFrame>
  );
}

function NoHistory({ cluster }: { cluster: Cluster }) {
  const told = useConsole((state) =>
    cluster.hosts.some(({ host }) => host !== null && state.sections.history[host.id] !== undefined),
  );
  return (
    <Nothing
      title={told ? texts.none : texts.unknown}
      icon={HistoryIcon}
      actions={
        <Button
          variant="link"
          component="a"
          href={routeHref({ screen: 'cluster', key: cluster.key, tab: told ? 'overview' : 'hosts' })}
        >
          {told ? texts.noneAction : texts.unknownAction}
        </Button>
      }
    >
      {told ? texts.noneBody : texts.unknownBody}
    </Nothing>
  );
}
