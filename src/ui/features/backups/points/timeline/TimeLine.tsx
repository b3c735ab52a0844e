import { differenceInDays, format } from 'date-fns';
import type { SVGProps } from 'react';
import type { Retention } from '../../../../../contract/backups/backup.ts';
import { minuteMs } from '../../../../../util/units.ts';
import { formatBytes } from '../../../../../util/words.ts';
import { useNow } from '../../../../components/time/clock.ts';
import { momentWord } from '../../../../components/time/moment.ts';
import { barsPath } from '../../bars.ts';
import { texts } from '../../texts/index.ts';
import { datedSlots, heightsOf, isDamaged, type Lane, lanePath, lanesOf, type Slot } from './timeLine.ts';

const words = texts.timeLine;

/** Above this number only some have a date. */
const allDated = 10;
const someDated = 6;
/** Wide enough for a date. */
const widestSlot = '3.5rem';

interface TimeLineProps {
  /** Oldest first; at least one. */
  slots: readonly Slot[];
  retention: Retention | undefined;
  chosen: Slot;
  choose: (slot: Slot) => void;
}

/**
 * All restore points of a VM side by side: how much each stored, its state, and what keeps it. One is selected with
 * the mouse or the arrow keys, however many there are.
 */
export function TimeLine({ slots, retention, chosen, choose }: TimeLineProps) {
  const now = useNow(minuteMs);
  const lanes = lanesOf(slots, retention);
  const width = { maxWidth: `calc(${slots.length} * ${widestSlot})` };
  const drawing = { viewBox: `0 0 ${slots.length} 1`, preserveAspectRatio: 'none', style: width };
  return (
    <div className="mm-restores">
      <span className="mm-restores-name">{words.stored}</span>
      <svg className="mm-restores-bars" {...drawing} aria-hidden="true">
        <path d={barsPath(heightsOf(slots))} />
      </svg>
      {lanes.map((lane, index) => (
        <LaneRow key={lane.kind} lane={lane} row={index + 2} retention={retention} drawing={drawing} />
      ))}
      <input
        type="range"
        aria-label={words.label}
        aria-valuetext={summaryOf(chosen, now)}
        min={0}
        max={slots.length - 1}
        value={slots.indexOf(chosen)}
        style={{ ...width, gridRow: `1 / span ${lanes.length + 1}` }}
        ref={(input) => {
          input?.style.setProperty('--mm-slots', String(slots.length));
        }}
        onChange={({ target }) => {
          const slot = slots[Number(target.value)];
          if (slot !== undefined) choose(slot);
        }}
      />
      <div className="mm-restores-dates" style={{ ...width, gridRow: lanes.length + 2 }} aria-hidden="true">
        {datedSlots(slots.length, slots.length > allDated ? someDated : allDated).map((index) => (
          <span key={index} style={{ insetInlineStart: `${(100 * (index + 0.5)) / slots.length}%` }}>
            {dateWord(slots, index)}
          </span>
        ))}
      </div>
    </div>
  );
}

interface LaneRowProps {
  lane: Lane;
  /** Row of the grid. */
  row: number;
  retention: Retention | undefined;
  drawing: SVGProps<SVGSVGElement>;
}

function LaneRow({ lane, row, retention, drawing }: LaneRowProps) {
  const { kind, marks } = lane;
  const name = words.lanes[kind](retention?.[kind as keyof Retention] ?? 0);
  const all = marks.filter((mark) => mark !== undefined).length;
  const bad = marks.filter((mark) => mark === 'bad').length;
  return (
    <>
      <span className="mm-restores-name" style={{ gridRow: row }} aria-hidden="true">
        {name}
      </span>
      <svg
        className="mm-restores-lane"
        {...drawing}
        style={{ ...drawing.style, gridRow: row }}
        role="img"
        aria-label={words.marked(name, all - bad, bad, marks.length)}
      >
        {(['good', 'bad', 'neutral'] as const).map((mark) => (
          <path key={mark} className={`mm-mark-${mark}`} d={lanePath(lane, mark)} />
        ))}
      </svg>
    </>
  );
}

/** A restore point in one line. */
function summaryOf({ at, point }: Slot, now: number): string {
  const moment = momentWord(at, now);
  if (point === undefined) return words.summary([moment, texts.point.unusable]);
  const { stored, consistency, verified } = point;
  return words.summary([
    moment,
    formatBytes(stored),
    texts.point.consistency[consistency],
    verified === undefined
      ? texts.point.notVerified
      : isDamaged(point)
        ? texts.point.damaged
        : texts.point.verified,
  ]);
}

/** Dates of restore points that are all from one or two days would not differ. */
function dateWord(slots: readonly Slot[], index: number): string {
  const [first, last] = [slots[0]?.at ?? 0, slots.at(-1)?.at ?? 0];
  const days = differenceInDays(last, first);
  return format(slots[index]?.at ?? 0, days < 2 ? 'HH:mm' : days < 365 ? 'd MMM' : 'MMM yyyy');
}
