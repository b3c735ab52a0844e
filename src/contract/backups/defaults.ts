import type { Retention } from './backup.ts';

/** What applies unless an admin chooses otherwise: in the console, in jobs and on the command line. */
export const backupDefaults = {
  /** Maximum read rate of the backups of a host, and of copying the disks of a VM that runs from a restore point. MiB per second. */
  limit: 100,
  /** MiB that must stay free where QEMU keeps what a running VM overwrites during its backup. */
  reserve: 2048,
  /** How many backups all hosts together write to a repository at a time. */
  maxConcurrent: 4,
  /** How many VMs a host backs up at a time: one for every two of its cores, within these bounds. */
  perHost: { least: 2, most: 4 },
  retention: { last: 3, days: 7, weeks: 4, months: 6, years: 0 } satisfies Retention,
};
