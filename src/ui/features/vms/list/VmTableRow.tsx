import { EllipsisVIcon } from '@patternfly/react-icons';
import { Td, Tr } from '@patternfly/react-table';
import { memo, useLayoutEffect, useRef } from 'react';
import { selectLastBackups } from '../../../../health/site/backups.ts';
import { formatBytes } from '../../../../util/words.ts';
import { ToggleCell } from '../../../components/fields/ToggleCell.tsx';
import { shortenMiddle } from '../../../components/format.ts';
import { Cell } from '../../../components/lists/Cell.tsx';
import { StaleBadge } from '../../../components/status/StaleBadge.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { momentWord } from '../../../components/time/moment.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { selectVmActions } from '../../../store/selectors/vmActions.ts';
import { useOtherCopies } from '../../../store/useOtherCopies.ts';
import { backupWord } from '../../backups/backupWords.ts';
import { CopyLines } from '../../copies/OtherCopies.tsx';
import { Protection } from '../details/Protection.tsx';
import { VmDetails } from '../details/VmDetails.tsx';
import { statusDuring, vmRoute } from '../rows/inventory.ts';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts as actions } from '../texts/actions.ts';
import { texts } from '../texts/list.ts';
import { texts as states } from '../texts/states.ts';
import { VmCpu } from '../VmCpu.tsx';
import { syncTone } from '../vmWords.ts';

const { columns, row: words } = texts;

interface VmTableRowProps {
  row: ShownVm;
  index: number;
  observe: (element: HTMLElement | null) => void;
  onShown: (element: HTMLElement) => void;
  isOpen: boolean;
  onToggle: (key: string) => void;
  isChosen: boolean;
  onChoose: (keys: readonly string[], isChosen: boolean) => void;
  onMenu: (row: ShownVm, button: HTMLButtonElement) => void;
}

/** One VM: a line, with its details below when it is open. */
export const VmTableRow = memo(function VmTableRow({
  row,
  index,
  observe,
  onShown,
  isOpen,
  onToggle,
  isChosen,
  onChoose,
  onMenu,
}: VmTableRowProps) {
  const body = useRef<HTMLTableSectionElement>(null);
  useLayoutEffect(() => {
    observe(body.current);
    return () => observe(null);
  }, [observe]);
  useLayoutEffect(() => {
    if (body.current !== null) onShown(body.current);
  }, [onShown, index, row, isOpen]);
  const { key } = row;
  const keyBefore = useRef(key);
  useLayoutEffect(() => {
    if (keyBefore.current === key) return;
    keyBefore.current = key;
    // Otherwise an admin who uses the keyboard would end up at another VM without having moved there.
    if (body.current?.contains(document.activeElement)) {
      body.current.closest('section')?.focus({ preventScroll: true });
    }
  }, [key]);
  const action = useConsole((state) => selectVmActions(state).get(row.uuid));
  const copies = useOtherCopies(row.clusterKey, row.uuid);
  const status = statusDuring(row, action);
  const because = status.because && <div className="mm-because">{status.because}</div>;
  return (
    <tbody ref={body} data-index={index}>
      <tr
        aria-rowindex={index + 2}
        className={`mm-row${isOpen ? ' mm-open' : ''}${row.live ? '' : ' mm-stale'}`}
      >
        <TickCell
          label={words.choose(row.name)}
          isTicked={isChosen}
          onTick={(ticked) => onChoose([key], ticked)}
        />
        <ToggleCell isOpen={isOpen} id={`vm-${index}`} onToggle={() => onToggle(key)} />
        <Cell label={columns.name} title={row.name} truncate>
          <a href={routeHref(vmRoute(row))}>{row.name}</a>
        </Cell>
        <Cell label={columns.state}>
          {row.copy === undefined ? <Status tone={status.tone}>{status.word}</Status> : null}
          {row.views.down ? null : because}
          {row.live ? null : <StaleBadge since={row.staleSince} />}
          <CopyLines copies={copies} />
        </Cell>
        <Cell label={columns.protection}>
          {row.views.down ? (because ?? <span className="mm-dim">–</span>) : <Protection row={row} />}
        </Cell>
        <Cell label={columns.backup} className="mm-col-backup">
          <LastBackup uuid={row.uuid} />
        </Cell>
        <Cell label={columns.platform} className="mm-col-platform">
          {row.platform}
        </Cell>
        <Cell label={columns.home} className="mm-col-home" title={row.home} truncate>
          {row.home}
        </Cell>
        <Cell label={columns.host} className="mm-col-host">
          {row.runningOn.length === 0 ? <span className="mm-dim">–</span> : null}
          {row.runningOn.map((host, position) => (
            <span key={position}>
              {position > 0 ? ', ' : ''}
              <a href={host.href} className="mm-truncate" title={host.name}>
                {host.name}
              </a>
            </span>
          ))}
          {row.awaySince !== null ? (
            <div className="mm-because">{movedText(row.home, row.awaySince)}</div>
          ) : row.views.away ? (
            <span className="mm-dim"> {words.away}</span>
          ) : null}
        </Cell>
        <Cell label={columns.memory} className="mm-col-memory">
          {formatBytes(row.memory)}
        </Cell>
        <Cell label={columns.vcpus} className="mm-col-vcpus">
          {row.vcpus}
        </Cell>
        <Cell label={columns.cpu} className="mm-col-cpu">
          <VmCpu vm={row} />
        </Cell>
        <Cell label={columns.sync} className="mm-col-sync">
          {row.sync && <Status tone={syncTone[row.sync]}>{states.definitions[row.sync]}</Status>}
        </Cell>
        <MenuCell label={actions.menu.of(row.name)} onOpen={(button) => onMenu(row, button)} />
      </tr>
      {isOpen ? (
        <Tr isExpanded>
          <Td className="mm-vm-below">
            <VmDetails key={key} row={row} />
          </Td>
        </Tr>
      ) : null}
    </tbody>
  );
});

/** The day changes too rarely to render every row with the clock. */
const today = (): number => Date.now();
const movedText = (home: string, at: number): string =>
  words.movedFrom(shortenMiddle(home, 13), momentWord(at, today()));

function LastBackup({ uuid }: { uuid: string }) {
  const backup = useConsole((state) => selectLastBackups(state).get(uuid));
  if (backup === undefined) return <span className="mm-dim">{words.noJob}</span>;
  const { tone, word } = backupWord(backup, undefined, today());
  return <Status tone={tone}>{word.replace(/^Last backup /, '')}</Status>;
}

/** The cell that opens the menu of its row. Made for long lists, like `Cell`. */
function MenuCell({ label, onOpen }: { label: string; onOpen: (button: HTMLButtonElement) => void }) {
  return (
    <td className="mm-menu-cell">
      <button
        type="button"
        className="mm-toggle"
        aria-label={label}
        aria-haspopup="menu"
        onClick={({ currentTarget }) => onOpen(currentTarget)}
      >
        <EllipsisVIcon />
      </button>
    </td>
  );
}

interface TickCellProps {
  label: string;
  isTicked: boolean;
  onTick: (isTicked: boolean) => void;
}

/** The cell that selects its row. Made for long lists, like `Cell`. */
function TickCell({ label, isTicked, onTick }: TickCellProps) {
  return (
    <td className="mm-tick-cell">
      <input
        type="checkbox"
        aria-label={label}
        checked={isTicked}
        onChange={({ currentTarget }) => onTick(currentTarget.checked)}
      />
    </td>
  );
}
