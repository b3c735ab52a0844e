import { closeSync, constants, mkdirSync, openSync, readSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Log } from '../../host.ts';

/** `rate`: the reader's limit in bytes per second. Times are Unix milliseconds, which all processes agree on. */
interface Reading {
  bytes: number;
  rate: number;
  now: number;
}

/** Books the time that a reading takes, after all earlier ones. Returns when it may begin. */
export type Timetable = (reading: Reading) => number;

/** When the last booking ends; the highest limit among the readers, and when that reader last booked. */
const emptyTable = (): Float64Array => new Float64Array(3);

/** Timers fire late. So much of that is made up for, and no more of a pause. */
const lateMs = 10;
/** A reader's limit counts for so long after its last booking. */
const activeMs = 500;
/** Readers book a fraction of a second each. If the table reaches further, the clock was set back. */
const furthestMs = 5000;

function book(table: Float64Array, { bytes, rate, now }: Reading): number {
  const [until = 0, highest = 0, seenAt = 0] = table;
  const start = until < now + furthestMs ? Math.max(until, now - lateMs) : now;
  const isOutdone = highest > rate && Math.abs(now - seenAt) < activeMs;
  const together = isOutdone ? highest : rate;
  table.set([start + (bytes / together) * 1000, together, isOutdone ? seenAt : now]);
  return start;
}

export function ownTimetable(): Timetable {
  const table = emptyTable();
  return (reading) => book(table, reading);
}

/**
 * One for all processes that name this file, which must be in memory. It has no lock, which a stopped process could
 * keep. Its calls block instead, so two processes rarely book the same moment, and then only one step too many is read.
 */
export function sharedTimetable(path: string, log: Pick<Log, 'warn'>): Timetable {
  let hasFolder = false;
  let hasWarned = false;
  return (reading) => {
    try {
      if (!hasFolder) mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
      hasFolder = true;
      return bookInFile(path, reading);
    } catch (error) {
      if (!hasWarned) log.warn({ error }, 'cannot share the read limit with other backups; using it alone');
      hasWarned = true;
      return reading.now;
    }
  };
}

function bookInFile(path: string, reading: Reading): number {
  const table = emptyTable();
  const file = openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW, 0o600);
  try {
    readSync(file, table, 0, table.byteLength, 0);
    const start = book(table, reading);
    writeSync(file, table, 0, table.byteLength, 0);
    return start;
  } finally {
    closeSync(file);
  }
}
