import { Td, Tr } from '@patternfly/react-table';
import type { PointView } from '../../../../contract/backups/backupWork.ts';
import { lockText } from '../../../../contract/backups/vault.ts';
import { minuteMs } from '../../../../util/units.ts';
import { formatBytes } from '../../../../util/words.ts';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { ChangeMap } from '../changes/ChangeMap.tsx';
import { texts } from '../texts/index.ts';
import { DeleteButton, type PointActions, PointButtons } from './PointButtons.tsx';
import { BootState, VerifiedState } from './PointStates.tsx';
import type { Slot } from './timeline/timeLine.ts';

const words = texts.point;
const { columns } = words;

interface PointsTableProps {
  label: string;
  /** Oldest first. */
  slots: readonly Slot[];
  actions: PointActions;
}

/** Newest first, each with a map of what changed. */
export function PointsTable({ label, slots, actions }: PointsTableProps) {
  return (
    <DataTable
      label={label}
      rows={slots.length}
      columns={[
        [columns.taken, 20],
        [columns.state, 20],
        columns.changes,
        [columns.stored, 'figure'],
        [columns.actions, 'actions'],
      ]}
    >
      {slots
        .toReversed()
        .map((slot) =>
          slot.point === undefined ? (
            <UnusableLine key={slot.name} slot={slot} remove={actions.remove} />
          ) : (
            <PointLine key={slot.name} point={slot.point} actions={actions} />
          ),
        )}
    </DataTable>
  );
}

function UnusableLine({ slot, remove }: { slot: Slot; remove: PointActions['remove'] }) {
  const moment = momentWord(slot.at, useNow(minuteMs));
  return (
    <Tr>
      <Td dataLabel={columns.taken}>
        <strong>{moment}</strong>
      </Td>
      <Td dataLabel={columns.state} colSpan={3}>
        <Status tone="error">{words.unusable}</Status>
        <div className="mm-because">{slot.problem}</div>
      </Td>
      <Td dataLabel={columns.actions} modifier="fitContent">
        {remove && <DeleteButton moment={moment} onClick={() => remove(slot)} />}
      </Td>
    </Tr>
  );
}

function PointLine({ point, actions }: { point: PointView; actions: PointActions }) {
  const now = useNow(minuteMs);
  const { at, host, kept, usedBy, disks, stored, consistency } = point;
  const readAll = disks.find((disk) => disk.readAll !== undefined)?.readAll;
  return (
    <Tr>
      <Td dataLabel={columns.taken}>
        <strong>{momentWord(at, now)}</strong>
        {kept ? <span className="mm-after">{words.kept}</span> : null}
        <div className="mm-dim">
          <Age at={at} /> {words.on(host)}
        </div>
        {point.seal === undefined ? null : <div className="mm-dim">{lockText(point.seal, now)}</div>}
        {usedBy.length === 0 ? null : <div className="mm-because">{words.usedBy(usedBy)}</div>}
      </Td>
      <Td dataLabel={columns.state}>
        <div>{words.consistency[consistency]}</div>
        <VerifiedState point={point} />
        <BootState point={point} showScreen={actions.showScreen} />
      </Td>
      <Td dataLabel={columns.changes}>
        <div className="mm-lines">
          {disks.map((disk) => (
            <ChangeMap key={disk.target} disk={disk} />
          ))}
        </div>
        {readAll === undefined ? null : <div className="mm-because">{words.readInFull(readAll)}</div>}
      </Td>
      <Td dataLabel={columns.stored} className="mm-figure">
        {formatBytes(stored)}
      </Td>
      <Td dataLabel={columns.actions} modifier="fitContent">
        <PointButtons point={point} actions={actions} />
      </Td>
    </Tr>
  );
}
