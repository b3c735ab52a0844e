import { type BackupRow, selectBackups } from '../../../../health/site/backups.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { backupWord, copiedWord, reasonOf } from '../../backups/backupWords.ts';
import { texts } from '../texts/page.ts';

const words = texts.details;

/**
 * The latest restore point of a VM in each repository, with links to all of them. Empty if its cluster makes
 * no backups.
 */
export function VmBackups({ row: { uuid, clusterKey: key } }: { row: VmRow }) {
  const backups = useConsole((state) => (key === null ? undefined : selectBackups(state)[key]));
  if (key === null || backups === undefined || backups.settings.jobs.length === 0) return null;
  const rows = [...backups.rows, ...backups.copies].filter((each) => each.uuid === uuid);
  return (
    <>
      <dt>{words.backups}</dt>
      <dd>
        {rows.length === 0 ? words.noBackups : null}
        {rows.map((row) => (
          <BackupState key={row.job} row={row} clusterKey={key} />
        ))}
      </dd>
    </>
  );
}

function BackupState({ row, clusterKey: key }: { row: BackupRow; clusterKey: string }) {
  const now = useNow();
  const { uuid, repository, last, from } = row;
  const { tone, word } = from === undefined ? backupWord(row, undefined, now) : copiedWord(row, now);
  const reason = reasonOf(row);
  const state =
    last !== undefined && tone === 'ok' ? (
      words.backedUp(momentWord(last.at, now), repository)
    ) : (
      <Status tone={tone}>{word}</Status>
    );
  return (
    <div>
      {last === undefined ? (
        state
      ) : (
        <a href={routeHref({ screen: 'restore-points', key, repository, uuid })}>{state}</a>
      )}
      {reason === undefined ? null : <div className="mm-because">{reason}</div>}
    </div>
  );
}
