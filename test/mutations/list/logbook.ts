import type { Mutation } from '../mutation.ts';

/** These changes make the last 30 nights or the monthly report look better than the month was. */
export const logbook: Mutation[] = [
  {
    name: 'logged-lock-bypassed',
    promise: 'The logbook calls a copy locked only if no host can get around its lock.',
    file: 'src/host/backup/schedule/logbookWriter.ts',
    from: 'seal?.isLocked === true && !isBypassed',
    to: 'seal?.isLocked === true',
    caughtBy: {
      file: 'src/host/backup/schedule/logbookWriter.test.ts',
      name: 'calls a copy locked only while no host can get around its lock',
    },
  },
  {
    name: 'logged-point-lacks-disk',
    promise: 'The logbook says which disks a restore point lacks.',
    file: 'src/host/backup/schedule/logbookWriter.ts',
    from: 'lacks.length === 0',
    to: 'true',
    caughtBy: {
      file: 'src/host/backup/schedule/logbookWriter.test.ts',
      name: 'counts a backup that is made after midnight for the night in which it was due, with its failures',
    },
  },
  {
    name: 'logged-night-owed',
    promise: 'A night whose backup could not begin is in the logbook.',
    file: 'src/host/backup/schedule/logbookWriter.ts',
    from: 'isOwed && owed !== before?.owed',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/schedule/logbookWriter.test.ts',
      name: 'notes a night whose backup cannot even begin, but not one whose backup is still running',
    },
  },
  {
    name: 'logged-unclear-boot',
    promise: 'A test boot that could not tell does not count as passed.',
    file: 'src/host/backup/schedule/taskWorks.ts',
    from: "outcome === 'booted' ? 'passed' : 'unclear'",
    to: "'passed'",
    caughtBy: {
      file: 'src/embedded/backup/logbook.test.ts',
      name: 'has the backups and checks of a host on the others, after its death and the deletion of a point',
    },
  },
  {
    name: 'logbook-of-another-host',
    promise: 'No host can write the logbook of another.',
    file: 'src/host/store/logbook/copies.ts',
    from: '!book.startsWith(`${writer}.`)',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/schedule/logbookWriter.test.ts',
      name: 'stores only the own book of a sender, never an older version, and 400 days at most',
    },
  },
  {
    name: 'night-without-a-line',
    promise: 'A night in which the host was off is shown as missing.',
    file: 'src/health/logbook/nights.ts',
    from: "day === today ? 'open' : 'missing'",
    to: "'open'",
    caughtBy: {
      file: 'src/health/logbook/nights.test.ts',
      name: 'shows the nights of a host that was off, and recorded nothing',
    },
  },
  {
    name: 'night-that-lacks-a-disk',
    promise: 'A night whose restore point lacks a disk is not shown as made.',
    file: 'src/health/logbook/nights.ts',
    from: 'points.some(({ lacks }) => lacks === undefined)',
    to: 'points.length > 0',
    caughtBy: {
      file: 'src/health/logbook/nights.test.ts',
      name: 'shows the nights of a point that lacks a disk',
    },
  },
  {
    name: 'report-of-unlocked-copies',
    promise: 'The monthly report counts only locked copies as locked.',
    file: 'src/health/logbook/month.ts',
    from: 'locked: locks.size,',
    to: 'locked: pointsOf(copies).size,',
    caughtBy: {
      file: 'src/ui/features/report/gaps.test.ts',
      name: 'says: No locked copy was made of web.',
    },
  },
  {
    name: 'report-of-unknown-vm',
    promise: 'The monthly report names a VM of which nothing is recorded.',
    file: 'src/health/logbook/month.ts',
    from: 'sources.vms.map(({ uuid, name }) => [uuid, name])',
    to: '[]',
    caughtBy: {
      file: 'src/ui/features/report/gaps.test.ts',
      name: 'says: No restore point is recorded for db.',
    },
  },
];
