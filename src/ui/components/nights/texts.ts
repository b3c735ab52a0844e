import { format, parseISO } from 'date-fns';
import type { Night, NightState } from '../../../health/logbook/nights.ts';
import { count, firstOf } from '../../../util/words.ts';

/** Turns a day of the logbook into "3 Dec". */
export const dayWord = (day: string): string => format(parseISO(day), 'd MMM');

export const nightStates: Record<NightState, string> = {
  made: 'Restore point made',
  partly: 'A disk is left out',
  missing: 'No restore point',
  open: 'Still to come',
  idle: 'Not scheduled',
  unknown: 'No record',
};

export const nightText = ({ day, state, why }: Night): string =>
  `${format(parseISO(day), 'EEE d MMM')}: ${nightStates[state]}${why === undefined ? '' : `: ${why}`}`;

/** Names a run of days by its ends: "3 Dec", "7 Dec to 9 Dec". */
export function runsOf(nights: readonly Night[], state: NightState): string[] {
  const runs: string[] = [];
  let first = '';
  for (const [index, night] of nights.entries()) {
    if (night.state !== state) continue;
    if (nights[index - 1]?.state !== state) first = dayWord(night.day);
    const last = dayWord(night.day);
    if (nights[index + 1]?.state !== state) runs.push(first === last ? last : `${first} to ${last}`);
  }
  return runs;
}

/** What a screen reader says in place of the picture. */
export function nightsSummary(vm: string, nights: readonly Night[]): string {
  const made = nights.filter(({ state }) => state === 'made').length;
  const faults = (['missing', 'partly'] as const).flatMap((state) => {
    const runs = runsOf(nights, state);
    return runs.length === 0 ? [] : `${nightStates[state]} on ${firstOf(runs, 8)}.`;
  });
  return [`${vm} was backed up in ${count(made, 'night')}.`, ...faults].join(' ');
}

export const legend = 'Meaning of the marks for nights';
export const silentHosts = (names: readonly string[]): string =>
  `The logbook of ${firstOf(names, 5)} could not be read, so backups that were made there may be shown as missing.`;
