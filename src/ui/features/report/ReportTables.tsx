import { format } from 'date-fns';
import type { ReactNode } from 'react';
import type { ClusterEvent } from '../../../contract/cluster/events.ts';
import { durationOf } from '../../../contract/cluster/failover.ts';
import type { Checks, VmMonth } from '../../../health/logbook/month.ts';
import type { Failover } from '../../../health/site/failovers.ts';
import { formatDuration } from '../../components/format.ts';
import { NightStrip } from '../../components/nights/NightStrip.tsx';
import { dayWord } from '../../components/nights/texts.ts';
import { Status } from '../../components/status/Status.tsx';
import { countsText, statusOf, titleOf } from '../history/failoverWords.ts';
import { texts } from './texts.ts';

interface TableProps {
  label: string;
  columns: readonly string[];
  rows: readonly { key: string; cells: readonly ReactNode[] }[];
  /** The sentence that stands in place of a table without rows. */
  empty: string;
}

/** A plain table, since PatternFly's turns into a list at the width of a sheet of paper. */
function ReportTable({ label, columns, rows, empty }: TableProps) {
  if (rows.length === 0) return <p>{empty}</p>;
  return (
    <table aria-label={label} className="mm-report-table">
      <thead>
        <tr>
          {columns.map((column) => (
            <th key={column}>{column}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map(({ key, cells }) => (
          <tr key={key}>
            {columns.map((column, index) => (
              <td key={column}>{cells[index]}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

const none = <Status tone="off">{texts.none}</Status>;
const moment = (at: number): string => format(at, 'd MMM, HH:mm');

function checksCell({ passed, unclear, failed, lastPassed }: Checks): ReactNode {
  if (passed + unclear + failed === 0) return none;
  return (
    <>
      {lastPassed === undefined ? null : <div>{texts.passed(passed, dayWord(lastPassed))}</div>}
      {unclear === 0 ? null : <div>{texts.unclear(unclear)}</div>}
      {failed === 0 ? null : <Status tone="error">{texts.failed(failed)}</Status>}
    </>
  );
}

const copiesCell = ({ copied, locked, lockedUntil }: VmMonth['copies']): ReactNode => (
  <>
    <div>{lockedUntil === undefined ? none : texts.locked(locked, lockedUntil)}</div>
    {copied === locked ? null : <div className="mm-dim">{texts.unlocked(copied - locked)}</div>}
  </>
);

function nightsCell({ name, repositories }: VmMonth): ReactNode {
  if (repositories.length === 0) return <Status tone="off">{texts.notBackedUp}</Status>;
  return repositories.map(({ repository, nights }) => (
    <div key={repository}>
      {repositories.length === 1 ? null : <div className="mm-dim">{repository}</div>}
      <NightStrip vm={name} nights={nights} />
    </div>
  ));
}

export const VmTable = ({ vms }: { vms: readonly VmMonth[] }) => (
  <ReportTable
    label={texts.vms}
    columns={texts.vmColumns}
    empty={texts.noVms}
    rows={vms.map((vm) => ({
      key: vm.uuid,
      cells: [
        vm.name,
        nightsCell(vm),
        vm.points,
        checksCell(vm.verifications),
        checksCell(vm.testBoots),
        copiesCell(vm.copies),
      ],
    }))}
  />
);

function resultCell(failover: Failover): ReactNode {
  const { tone, word } = statusOf(failover);
  return <Status tone={tone}>{word}</Status>;
}

function tookCell(failover: Failover): string {
  const took = durationOf(failover);
  return took === null ? '–' : formatDuration(took);
}

export const FailoversTable = ({
  failovers,
  ...words
}: { failovers: readonly Failover[] } & Pick<TableProps, 'label' | 'empty'>) => (
  <ReportTable
    {...words}
    columns={texts.failoverColumns}
    rows={failovers.map((failover) => ({
      key: failover.id,
      cells: [
        moment(failover.begun),
        titleOf(failover),
        resultCell(failover),
        countsText(failover.counts),
        tookCell(failover),
      ],
    }))}
  />
);

export const UpdatesTable = ({ updates }: { updates: readonly ClusterEvent[] }) => (
  <ReportTable
    label={texts.updates}
    columns={texts.updateColumns}
    empty={texts.noUpdates}
    rows={updates.map(({ id, at, text, by }) => ({ key: id, cells: [moment(at), text, by] }))}
  />
);
