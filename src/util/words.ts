import { GiB, MiB } from './units.ts';

/** At most `most` names: "n1, n2, n3 and 5 more". */
export const firstOf = (names: readonly string[], most: number): string =>
  `${names.slice(0, most).join(', ')}${names.length > most ? ` and ${names.length - most} more` : ''}`;

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** Bytes in binary units, with at most three significant digits. */
export function formatBytes(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit += 1;
  }
  const digits = unit === 0 || value >= 100 ? 0 : 1;
  return `${value.toFixed(digits).replace(/\.0$/, '')} ${units[unit]}`;
}

/** Sizes of backups, whose form scripts may read: "12.0 MiB", and GiB from 10,000 MiB. */
export const size = (bytes: number): string =>
  bytes < 10_000 * MiB ? `${(bytes / MiB).toFixed(1)} MiB` : `${(bytes / GiB).toFixed(1)} GiB`;

/** "1 host", "3 hosts". */
export function count(number: number, singular: string, plural = `${singular}s`): string {
  return `${number} ${number === 1 ? singular : plural}`;
}

/** Puts n2 before n10. `localeCompare` with options would make a collator for each pair. */
export const compareNames = (a: string, b: string): number =>
  (collator ??= new Intl.Collator('en', { numeric: true })).compare(a, b);
let collator: Intl.Collator | undefined;

/** Words that have a capital only because they begin a sentence. Any other may be a name, such as that of a VM. */
const ordinaryStart =
  /^(?:An?|The|Th(?:is|at|ese|ose|ere|ey|eir)|Its?|No(?:ne|thing|t)?|One|Only|All|Another|Some|Each|Neither|In|On|At|You|Permission)(?= )/;

/** A reason that may be a whole sentence, fit to follow "because" or to stand in brackets. */
export const asClause = (reason: string): string =>
  reason.replace(ordinaryStart, (word) => word.toLowerCase()).replace(/\.$/, '');
