import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { type ReactNode } from 'react';
import type { Night } from '../../../../health/logbook/nights.ts';
import type { BackupRow, TaskRow } from '../../../../health/site/backups.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { formatBytes } from '../../../../util/words.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { formatSpan } from '../../../components/format.ts';
import { CellAction } from '../../../components/lists/CellAction.tsx';
import { Meter } from '../../../components/Meter.tsx';
import { NightStrip } from '../../../components/nights/NightStrip.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useAction } from '../../../components/useAction.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { backupWord, copiedWord, reasonOf } from '../backupWords.ts';
import { barsPath } from '../bars.ts';
import { texts } from '../texts/index.ts';
import { timesUsual } from './trend.ts';

const words = texts.vms;
const { columns } = words;

interface BackupLineProps {
  cluster: Cluster;
  clusterId: string;
  row: BackupRow;
  /** Undefined until the logbook is read. */
  nights: readonly Night[] | undefined;
  /** Copies of its restore points in other repositories. */
  copies: readonly BackupRow[];
  otherPoints: ReactNode;
  isOneOfSeveral: boolean;
  task: TaskRow | undefined;
  /** What its latest backups stored, oldest first. */
  sizes: readonly number[];
}

/** A VM with its last good restore point. */
export function BackupLine(props: BackupLineProps) {
  const { cluster, clusterId, row, nights, copies, isOneOfSeveral, task, sizes } = props;
  const now = useNow();
  const call = useCall();
  const { uuid, name, host, last, points, repository, job } = row;
  const live = host.freshness === 'live';
  const ask = useAction(() =>
    call('backups.ask', {
      clusterId,
      node: host.name,
      request: { kind: 'back-up', vm: { uuid, name }, repository },
    }),
  );
  const { tone, word } = backupWord(row, task, now);
  const reason = reasonOf(row);
  const times = timesUsual(sizes);
  const href = routeHref({ screen: 'restore-points', key: cluster.key, uuid, repository });
  return (
    <Tr className={live ? '' : 'mm-stale'}>
      <Td dataLabel={columns.name}>
        <a href={href}>{name}</a>
        {isOneOfSeveral ? <div className="mm-dim">{job}</div> : null}
      </Td>
      <Td dataLabel={columns.backup} className="mm-backup-state">
        <Status tone={tone}>{word}</Status>
        {reason === undefined ? null : <div className="mm-because">{reason}</div>}
        {copies.map((copy) => (
          <CopyLine key={copy.job} cluster={cluster} copy={copy} known={reason} />
        ))}
        {props.otherPoints}
        {ask.error === null ? null : <ErrorNotice error={ask.error} />}
      </Td>
      <Td dataLabel={columns.nights}>
        <div>{nights === undefined ? null : <NightStrip vm={name} nights={nights} />}</div>
        <BackupAge row={row} />
      </Td>
      <Td dataLabel={columns.stored} className="mm-figure">
        {last === undefined ? (
          <span className="mm-dim">–</span>
        ) : (
          <span className="mm-size">
            <SizeTrend sizes={sizes} />
            {formatBytes(last.stored)}
          </span>
        )}
        {times === undefined ? null : <div className="mm-because">{words.unusual(times)}</div>}
      </Td>
      <Td dataLabel={columns.points} className="mm-figure">
        {points}
      </Td>
      <Td dataLabel={columns.actions} modifier="fitContent">
        <div className="mm-cell-actions">
          <CellAction
            text={words.backUp}
            label={words.backUpVm(name)}
            isDisabled={!live || task !== undefined}
            isLoading={ask.pending}
            onClick={() => void ask.run()}
          />
          <Button variant="link" isInline component="a" href={href} aria-label={words.restoreVm(name)}>
            {words.restore}
          </Button>
        </div>
      </Td>
    </Tr>
  );
}

/** The age of the last restore point, against the age that the job allows. */
function BackupAge({ row: { name, last, interval, late, next } }: { row: BackupRow }) {
  const now = useNow();
  if (last === undefined) return <span className="mm-dim">–</span>;
  const age = now - last.at;
  return (
    <span title={next === undefined ? words.due : words.next(momentWord(next, now))}>
      <Meter
        value={(100 * age) / interval}
        // A backup that waits for those of other VMs is no problem yet.
        warnAt={Infinity}
        errorAt={late ? 0 : Infinity}
        label={words.ageOf(name)}
        text={words.age(formatSpan(age), formatSpan(interval))}
      />
    </span>
  );
}

interface CopyLineProps {
  cluster: Cluster;
  copy: BackupRow;
  /** What is wrong with the backups of the VM itself, and need not be repeated. */
  known: string | undefined;
}

function CopyLine({ cluster, copy, known }: CopyLineProps) {
  const { uuid, repository } = copy;
  const { tone, word } = copiedWord(copy, useNow());
  const reason = reasonOf(copy);
  return (
    <div className="mm-dim">
      <a href={routeHref({ screen: 'restore-points', key: cluster.key, uuid, repository })}>
        {tone === 'ok' ? word : <Status tone={tone}>{word}</Status>}
      </a>
      {reason === undefined || reason === known ? null : <div className="mm-because">{reason}</div>}
    </div>
  );
}

/** What the latest backups of a VM stored, as small bars. `sizes`: oldest first. */
function SizeTrend({ sizes }: { sizes: readonly number[] }) {
  const [least, most] = [Math.min(...sizes), Math.max(...sizes)];
  if (sizes.length < 2 || most === 0) return null;
  return (
    <svg
      className={timesUsual(sizes) === undefined ? 'mm-trend' : 'mm-trend mm-trend-unusual'}
      viewBox={`0 0 ${sizes.length} 1`}
      preserveAspectRatio="none"
      role="img"
      aria-label={words.trend(sizes.length, formatBytes(least), formatBytes(most))}
    >
      <title>{words.trend(sizes.length, formatBytes(least), formatBytes(most))}</title>
      <path d={barsPath(sizes.map((size) => Math.max(0.05, size / most)))} />
    </svg>
  );
}
