import { Td, Tr } from '@patternfly/react-table';
import { selectBackups } from '../../../health/site/backups.ts';
import { Panel } from '../../components/layout/Panel.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useNow } from '../../components/time/clock.ts';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { backupWord, worstFirst } from '../backups/backupWords.ts';
import { texts } from './texts.ts';

const words = texts.backups;
/** Those that need attention come first, and each cluster lists all of its own. */
const mostRows = 200;

/** The backups of all clusters and single hosts. */
export function AllBackupsPanel() {
  const now = useNow();
  const all = Object.entries(useConsole(selectBackups)).flatMap(([key, { rows }]) =>
    rows.map((row) => ({ ...row, key })),
  );
  if (all.length === 0) return null;
  const rows = worstFirst(all).slice(0, mostRows);
  return (
    <Panel
      title={words.title}
      summary={<span className="mm-dim">{words.shown(rows.length, all.length)}</span>}
    >
      <DataTable label={words.title} rows={rows.length} columns={Object.values(words.columns)}>
        {rows.map((row) => {
          const { key, uuid, name, host, repository, job } = row;
          const { tone, word } = backupWord(row, undefined, now);
          return (
            <Tr key={[key, job, uuid].join('/')}>
              <Td dataLabel={words.columns.vm}>
                <a href={routeHref({ screen: 'restore-points', key, repository, uuid })}>{name}</a>
              </Td>
              <Td dataLabel={words.columns.host}>{host.name}</Td>
              <Td dataLabel={words.columns.last}>
                <Status tone={tone}>{word}</Status>{' '}
                {host.freshness === 'live' ? null : <StaleBadge since={host.staleSince} />}
              </Td>
              <Td dataLabel={words.columns.repository}>{repository}</Td>
            </Tr>
          );
        })}
      </DataTable>
    </Panel>
  );
}
