import { format, parseISO } from 'date-fns';
import { count, firstOf } from '../../../util/words.ts';

const monthWord = (month: string): string => format(parseISO(`${month}-01`), 'MMMM yyyy');
const dateWord = (day: string | number): string =>
  format(typeof day === 'string' ? parseISO(day) : day, 'd MMM yyyy');
/** A report for an auditor names every VM, up to a length that a page can bear. */
const vmsOf = (names: readonly string[]): string => firstOf(names, 40);

export const texts = {
  open: 'Monthly report',
  title: (site: string, month: string) => `${site} in ${monthWord(month)}`,
  context: 'Report on backups and availability',
  month: 'Month',
  monthWord,
  print: 'Print or save as PDF…',
  reading: 'Reading the logbook',
  again: 'Try again',
  made: (moment: string) =>
    `Minime made this report on ${moment}, from the records of the hosts. Nights are those of the hosts' time zone, and times of day those of this computer.`,
  scope:
    'A restore point counts for the night in which it was made, also if the retention has deleted it since. A verification in a vault reads a sample. Verifications and test boots that were run from a shell are not recorded.',

  missing: 'What is missing',
  nothingMissing: 'Nothing is missing.',
  gaps: {
    notOver: (today: string) => `The month is not over: this report ends with ${dateWord(today)}.`,
    noLogbook: 'The hosts have no record of any backup in this month.',
    begins: (day: string) => `The records of backups begin on ${dateWord(day)}.`,
    historyBegins: (day: string) =>
      `The hosts no longer have their whole history from before ${dateWord(day)}, so earlier failovers, drills and updates may be left out.`,
    nights: (vm: string, nights: number, repository: string, days: readonly string[], error?: string) =>
      `${vm} got no restore point in the repository "${repository}" in ${count(nights, 'night')}: ${days.join(', ')}.${error === undefined ? '' : ` The last error: ${error}`}`,
    lacks: (vm: string, disks: string, days: readonly string[]) =>
      `The restore points of ${vm} lack ${disks} on ${days.join(', ')}.`,
    lateCopies: (vm: string, days: number, last: string) =>
      `The copies of ${vm} were overdue on ${count(days, 'day')}, last on ${dateWord(last)}.`,
    noPoints: (names: readonly string[]) => `No restore point is recorded for ${vmsOf(names)}.`,
    mayBeNewer: 'A VM that was created after this month is listed too.',
    failed: (what: string, vm: string, day: string, error: string) =>
      `A ${what} of ${vm} failed on ${dateWord(day)}: ${error}`,
    work: { verifications: 'verification', testBoots: 'test boot', copies: 'copy' },
    notVerified: (names: readonly string[]) => `No verification has passed for ${vmsOf(names)}.`,
    notBooted: (names: readonly string[]) => `No test boot has passed for ${vmsOf(names)}.`,
    notLocked: (names: readonly string[]) => `No locked copy was made of ${vmsOf(names)}.`,
    unfinished: (title: string, day: number, counts: string) =>
      `${title} on ${dateWord(day)}: not all VMs were restarted (${counts}).`,
    drillsWithoutFailover: (drills: number) =>
      `${count(drills, 'fire drill')} began, but led to no failover.`,
    noDrill: 'No fire drill was held.',
    updateStopped: (text: string, day: number) => `On ${dateWord(day)}: ${text}`,
    noUpdate: 'No host was updated through Minime.',
  },

  vms: 'Virtual machines',
  noVms: 'The site has no VMs.',
  vmColumns: ['VM', 'Nights', 'Restore points', 'Verifications', 'Test boots', 'Locked copies'] as const,
  none: 'None',
  notBackedUp: 'Not backed up',
  passed: (times: number, last: string) => `${times} passed, last on ${last}`,
  unclear: (times: number) => `${times} unclear`,
  failed: (times: number) => `${times} failed`,
  locked: (points: number, until: number) => `${points}, the longest until ${dateWord(until)}`,
  unlocked: (points: number) => `${count(points, 'copy', 'copies')} without a lock`,

  failovers: 'Failovers',
  noFailovers: 'No host has failed over.',
  drills: 'Fire drills',
  noDrills: 'No drill has restarted any VMs.',
  failoverColumns: ['When', 'What', 'Result', 'VMs', 'Took'] as const,
  updates: 'Updates',
  noUpdates: 'No update is recorded.',
  updateColumns: ['When', 'What', 'By'] as const,
};
