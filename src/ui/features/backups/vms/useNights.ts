import { useMemo } from 'react';
import { localDay } from '../../../../contract/backups/logbook.ts';
import { addDays } from '../../../../health/logbook/days.ts';
import { linesByVm, type Night, nightsOf, presentOf } from '../../../../health/logbook/nights.ts';
import type { BackupRow } from '../../../../health/site/backups.ts';
import { minuteMs } from '../../../../util/units.ts';
import { silentHosts } from '../../../components/nights/texts.ts';
import { useNow } from '../../../components/time/clock.ts';
import { useLogbook } from '../../../store/useLogbook.ts';
import type { BackupSite } from '../backupSite.ts';

const shownNights = 30;

/** Gives the last 30 nights of each row once they are read. `doubt` says why they are absent, or may be wrong. */
export function useNights({ cluster, backups }: Pick<BackupSite, 'cluster' | 'backups'>): {
  nightsOfRow: (row: BackupRow) => Night[] | undefined;
  doubt: string | undefined;
} {
  const rangeUntil = (to: string): { from: string; to: string } => ({
    from: addDays(to, 1 - shownNights),
    to,
  });
  const { logbook, error } = useLogbook(cluster, rangeUntil(localDay(useNow(10 * minuteMs))));
  const lines = useMemo(() => linesByVm(logbook ?? { pages: [] }), [logbook]);
  const nightsOfRow = (row: BackupRow): Night[] | undefined =>
    logbook === null
      ? undefined
      : nightsOf(
          lines.get(row.uuid) ?? [],
          row.repository,
          rangeUntil(logbook.today),
          presentOf({ rows: [row], tasks: backups.tasks }, row, logbook.today),
        );
  if (error !== null) return { nightsOfRow, doubt: [error.message, error.remedy].filter(Boolean).join(' ') };
  return { nightsOfRow, doubt: logbook?.silent.length ? silentHosts(logbook.silent) : undefined };
}
