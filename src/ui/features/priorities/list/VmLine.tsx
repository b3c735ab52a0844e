import { GripVerticalIcon } from '@patternfly/react-icons';
import { type MouseEvent, memo, useEffect, useRef } from 'react';
import { staysDownText } from '../../../../contract/cluster/planText.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import { formatBytes } from '../../../../util/words.ts';
import { formatForecast } from '../../../components/format.ts';
import { Status } from '../../../components/status/Status.tsx';
import type { PolicyVm } from '../members.ts';
import type { VmListRow } from '../model/listRows.ts';
import { texts } from '../texts/list.ts';
import { texts as whatIf } from '../texts/whatif.ts';
import { type Outcome, resultText } from '../whatif/outcomes.ts';

export interface VmLineProps {
  row: VmListRow;
  index: number;
  top: number;
  name: string;
  vm: PolicyVm | undefined;
  marks: string | undefined;
  outcome: Outcome | undefined;
  failed: readonly string[];
  isSelected: boolean;
  isActive: boolean;
  isCarried: boolean;
  onClick: (index: number, event: MouseEvent) => void;
  /** Makes the line draggable, and returns a function that undoes this. Null if nothing can be moved. */
  register: ((uuid: string, element: HTMLElement) => () => void) | null;
}

export const VmLine = memo(function VmLine(props: VmLineProps) {
  const { row, index, top, name, vm, marks, outcome, isSelected, isActive, isCarried, register } = props;
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (register === null || element.current === null) return undefined;
    return register(row.uuid, element.current);
  }, [register, row.uuid]);
  const classes = ['mm-prio-line', 'mm-prio-vm'];
  if (isSelected) classes.push('mm-prio-selected');
  if (isCarried) classes.push('mm-prio-carried');
  if (row.tier === null) classes.push('mm-prio-unlisted');
  return (
    // oxlint-disable-next-line jsx-a11y/click-events-have-key-events -- the grid handles the keys of all its rows
    <div
      ref={element}
      role="row"
      id={`prio-${row.key}`}
      className={classes.join(' ')}
      aria-rowindex={index + 2}
      aria-selected={isSelected}
      tabIndex={isActive ? 0 : -1}
      data-key={row.key}
      onClick={(event) => props.onClick(index, event)}
      style={{ transform: `translateY(${top}px)` }}
    >
      <span role="gridcell" className="mm-prio-handle">
        {register === null ? null : <GripVerticalIcon aria-hidden />}
      </span>
      <span role="gridcell" className="mm-prio-number">
        {row.tier === null ? '–' : row.position}
      </span>
      <span
        role="gridcell"
        className={vm === undefined ? 'mm-prio-name mm-dim' : 'mm-prio-name'}
        title={name}
      >
        {name}
      </span>
      <span role="gridcell" className="mm-prio-cut">
        {vm?.home ?? texts.notSeen}
      </span>
      <span role="gridcell" className="mm-prio-number">
        {vm === undefined ? '–' : formatBytes(vm.shown.vm.memory)}
      </span>
      <span role="gridcell" className="mm-prio-cut mm-dim" title={marks}>
        {marks}
      </span>
      <span role="gridcell" className="mm-prio-outcome">
        <OutcomeCell vm={vm} outcome={outcome} failed={props.failed} />
      </span>
    </div>
  );
});

const words = texts.outcome;

interface OutcomeCellProps {
  vm: PolicyVm | undefined;
  outcome: Outcome | undefined;
  failed: readonly string[];
}

/** What happens to a VM if the selected hosts fail, in one line. */
function OutcomeCell({ vm, outcome, failed }: OutcomeCellProps) {
  if (outcome === undefined) {
    const text = undisturbed(vm, failed);
    return (
      <span className="mm-dim" title={text}>
        {text}
      </span>
    );
  }
  const { planned, startedAtS, otherwise } = outcome;
  return (
    <>
      {planned.outcome === 'start' ? (
        <span title={words.starts(planned.host)}>
          {startedAtS === null
            ? words.starts(planned.host)
            : words.startsAfter(planned.host, formatForecast(startedAtS))}
        </span>
      ) : (
        <span title={staysDownText(planned)}>
          <Status tone="warning">{words.down(whatIf.briefCauses[planned.cause])}</Status>
        </span>
      )}
      {otherwise === null ? null : (
        <span className="mm-prio-otherwise" title={words.current(resultText(otherwise))}>
          {words.now(resultText(otherwise))}
        </span>
      )}
    </>
  );
}

function undisturbed(vm: PolicyVm | undefined, failed: readonly string[]): string {
  if (vm === undefined) return '';
  if (!isActive(vm.state)) return words.notRunning;
  // The forecast has not arrived, or has failed.
  if (vm.runningOn.some(({ name }) => failed.includes(name))) return words.notKnown;
  return words.stays(vm.runningOn.map(({ name }) => name));
}
