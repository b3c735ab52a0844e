import { formatBytes } from '../../util/words.ts';

/** "6.2 of 100 MiB": both numbers, with the unit only once if it is the same. */
export function formatPart(part: number, whole: number): string {
  const [first, second] = [formatBytes(part), formatBytes(whole)];
  const [figure, unit] = first.split(' ');
  return `${second.endsWith(` ${unit}`) ? figure : first} of ${second}`;
}

/** Microseconds as milliseconds, precise enough to tell a LAN from a slow link. */
export function formatLatency(microseconds: number): string {
  const ms = microseconds / 1000;
  return `${ms.toFixed(ms < 10 ? 2 : ms < 100 ? 1 : 0)} ms`;
}

export function formatPercent(value: number): string {
  return `${Math.round(value)} %`;
}

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** A time span in one unit, as an admin would say it: "12 s", "3 min", "5 h", "12 days". */
export function formatSpan(ms: number): string {
  if (ms < MINUTE) return `${Math.max(0, Math.floor(ms / SECOND))} s`;
  if (ms < HOUR) return `${Math.floor(ms / MINUTE)} min`;
  if (ms < 2 * DAY) return `${Math.floor(ms / HOUR)} h`;
  return `${Math.floor(ms / DAY)} days`;
}

/** A measured duration, precise enough to compare: "0.4 s", "11.5 s", "2 min 05 s", "1 h 04 min". */
export function formatDuration(ms: number): string {
  if (ms < MINUTE - 50) return `${(Math.max(0, ms) / SECOND).toFixed(1)} s`;
  const [unit, part, words] = ms < HOUR - 500 ? [MINUTE, SECOND, ['min', 's']] : [HOUR, MINUTE, ['h', 'min']];
  const parts = Math.round(ms / part);
  const rest = String(parts % 60).padStart(2, '0');
  return `${Math.floor((parts * part) / unit)} ${words[0]} ${rest} ${words[1]}`;
}

/** A predicted duration. Tenths would suggest a precision that the forecast does not have. */
export const formatForecast = (seconds: number): string => `${Math.round(seconds)} s`;

/** How long ago. If the other clock is slightly ahead, the result is still not in the future. */
export function formatAge(at: number, now: number): string {
  return `${formatSpan(now - at)} ago`;
}

/** Replaces the middle of a long text by "…", so that it has `most` characters. The beginning keeps more than the end. */
export function shortenMiddle(text: string, most: number): string {
  if (text.length <= most) return text;
  const end = Math.floor((most - 1) / 3);
  return `${text.slice(0, most - 1 - end)}…${text.slice(-end)}`;
}
