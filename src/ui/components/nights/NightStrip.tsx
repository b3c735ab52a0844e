import type { PointerEvent } from 'react';
import type { Night, NightState } from '../../../health/logbook/nights.ts';
import { legend, nightStates, nightsSummary, nightText } from './texts.ts';

const cell = { width: 7, height: 14 };

/** Each state has a shape of its own, so that it can be told without colours, and on paper. */
const shapes: Record<NightState, string> = {
  made: 'm1 1h5v12h-5z',
  partly: 'm1 7h5v6h-5z',
  missing: 'm1.2 3l4.6 8m0 -8l-4.6 8',
  open: 'm1.5 1.5h4v11h-4z',
  idle: 'm1 12.5h5',
  unknown: 'm3 7h1',
};
const states = Object.keys(shapes) as NightState[];

/** One path for each state keeps a table of thousands of VMs small. */
function Marks({ of }: { of: readonly NightState[] }) {
  return states
    .filter((state) => of.includes(state))
    .map((state) => (
      <path
        key={state}
        className={`mm-night-${state}`}
        d={of
          .map((each, index) => (each === state ? `M${index * cell.width} 0${shapes[state]}` : ''))
          .join('')}
      />
    ));
}

/** A mark for each night of a VM, oldest first. The tooltip names the night under the pointer. */
export function NightStrip({ vm, nights }: { vm: string; nights: readonly Night[] }) {
  const point = ({ currentTarget, clientX }: PointerEvent<HTMLElement>): void => {
    const { left, width } = currentTarget.getBoundingClientRect();
    const night = nights[Math.floor(((clientX - left) / width) * nights.length)];
    currentTarget.title = night === undefined ? '' : nightText(night);
  };
  return (
    <span className="mm-nights" onPointerMove={point}>
      <svg
        width={nights.length * cell.width}
        height={cell.height}
        role="img"
        aria-label={nightsSummary(vm, nights)}
      >
        <Marks of={nights.map(({ state }) => state)} />
      </svg>
    </span>
  );
}

export const NightLegend = () => (
  <ul className="mm-night-legend" aria-label={legend}>
    {states.map((state) => (
      <li key={state} className="mm-nights">
        <svg {...cell} aria-hidden="true">
          <Marks of={[state]} />
        </svg>
        {nightStates[state]}
      </li>
    ))}
  </ul>
);
