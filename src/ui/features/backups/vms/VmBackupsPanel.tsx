import { SearchInput } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { type ReactNode, useState } from 'react';
import { isChosen } from '../../../../contract/backups/chosenVms.ts';
import { isUpToDate } from '../../../../health/site/backups.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { NightLegend } from '../../../components/nights/NightStrip.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { routeHref } from '../../../routes/routes.ts';
import type { BackupVm, BackupVms } from '../../../store/useBackupVms.ts';
import { type BackupSite } from '../backupSite.ts';
import { worstFirst } from '../backupWords.ts';
import type { StoredVm } from '../recovery/proposal.ts';
import { texts } from '../texts/index.ts';
import { BackupLine } from './BackupLine.tsx';
import { sizesOf } from './trend.ts';
import { useNights } from './useNights.ts';

const words = texts.vms;
const { columns } = words;

interface VmBackupsPanelProps extends BackupSite {
  vms: BackupVms;
  stored: readonly StoredVm[];
}

/** Every VM with its last good restore point and its last 30 nights, including VMs that no job backs up. */
export function VmBackupsPanel({ cluster, clusterId, backups, vms, stored }: VmBackupsPanelProps) {
  const [filter, setFilter] = useState('');
  const { nightsOfRow, doubt } = useNights({ cluster, backups });
  const fits = (name: string) => name.toLowerCase().includes(filter.trim().toLowerCase());
  const rows = worstFirst(backups.rows.filter(({ name }) => fits(name)));
  const covered = new Set(backups.rows.map(({ uuid }) => uuid));
  const bare = vms.rows.filter(({ uuid, name }) => !covered.has(uuid) && fits(name));
  const hasJob = (vm: BackupVm) => backups.settings.jobs.some((job) => !job.from && isChosen(job.vms, vm));
  const unlisted = vms.rows.filter(({ uuid }) => !covered.has(uuid));
  const awaited = unlisted.filter(hasJob).length;
  const good = new Set(backups.rows.filter(isUpToDate).map(({ uuid }) => uuid));
  const summary = words.summary(good.size, covered.size + awaited, unlisted.length - awaited);
  const label = words.table(cluster.name);
  const jobs = new Set(
    [...backups.rows, ...backups.copies].map(({ uuid, repository }) => `${uuid}/${repository}`),
  );
  const unlinked = stored.filter(
    ({ uuid, repository, points }) => points > 0 && !jobs.has(`${uuid}/${repository}`),
  );
  /** After a recovery, its points are where no job writes. */
  const otherPoints = (uuid: string): ReactNode =>
    unlinked
      .filter((each) => each.uuid === uuid)
      .map(({ repository, points }) => (
        <div key={repository}>
          <a href={routeHref({ screen: 'restore-points', key: cluster.key, uuid, repository })}>
            {words.pointsIn(points, repository)}
          </a>
        </div>
      ));
  return (
    <Panel
      title={words.title}
      summary={<span className="mm-dim">{summary}</span>}
      actions={
        backups.rows.length + unlisted.length > 12 ? (
          <SearchInput
            aria-label={words.filter}
            placeholder={columns.name}
            value={filter}
            onChange={(_event, value) => setFilter(value)}
            onClear={() => setFilter('')}
            className="mm-filter"
          />
        ) : null
      }
    >
      <DataTable
        label={label}
        rows={rows.length + bare.length}
        columns={[
          columns.name,
          columns.backup,
          columns.nights,
          [columns.stored, 'figure'],
          [columns.points, 'figure'],
          [columns.actions, 'actions'],
        ]}
      >
        {rows.map((row) => (
          <BackupLine
            key={`${row.job}/${row.uuid}`}
            cluster={cluster}
            clusterId={clusterId}
            row={row}
            nights={nightsOfRow(row)}
            otherPoints={otherPoints(row.uuid)}
            copies={backups.copies.filter(({ uuid, from }) => uuid === row.uuid && from === row.repository)}
            isOneOfSeveral={backups.settings.jobs.filter(({ from }) => from === undefined).length > 1}
            task={backups.tasks.find(
              ({ kind, endedAt, vm, repository }) =>
                kind === 'back-up' &&
                endedAt === undefined &&
                vm.uuid === row.uuid &&
                repository === row.repository,
            )}
            sizes={sizesOf(
              stored.find(({ uuid, repository }) => uuid === row.uuid && repository === row.repository),
              row.last,
            )}
          />
        ))}
        {bare.map((vm) => (
          <BareLine key={vm.uuid} vm={vm} hasJob={hasJob(vm)} otherPoints={otherPoints(vm.uuid)} />
        ))}
      </DataTable>
      {backups.rows.length === 0 ? null : <NightLegend />}
      {doubt === undefined || backups.rows.length === 0 ? null : <div className="mm-because">{doubt}</div>}
    </Panel>
  );
}

function BareLine({ vm, hasJob, otherPoints }: { vm: BackupVm; hasJob: boolean; otherPoints: ReactNode }) {
  return (
    <Tr>
      <Td dataLabel={columns.name}>{vm.name}</Td>
      <Td dataLabel={columns.backup} colSpan={5}>
        <Status tone={hasJob ? 'unknown' : 'off'}>{hasJob ? words.unreported : words.noJob}</Status>
        {otherPoints}
      </Td>
    </Tr>
  );
}
