import type { VmBackup } from '../../../../contract/backups/backupStatus.ts';
import type { LoadSection } from '../../../../contract/host-api/hostState.ts';
import { isOutdated } from '../../../../contract/vm/copies.ts';
import { isRunning } from '../../../../contract/vm/vm.ts';
import { isMissed, isWaiting } from '../../../../health/site/leftVms.ts';
import type { SyncState } from '../../../../health/site/vmObstacles.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import { type VmColumn, type VmView, vmColumns } from '../texts/list.ts';

/** The list would be useless without the first three columns. */
export const hideableColumns = vmColumns.slice(3);

export interface VmSort {
  column: VmColumn;
  direction: 'asc' | 'desc';
}

/** Key of a row in the list. A VM that two hosts claim as theirs has two rows. */
export const vmRowKey = ({ uuid, home }: VmRow): string => `${uuid}@${home}`;

type Loads = Record<string, LoadSection>;

export function inView(row: VmRow, view: VmView): boolean {
  switch (view) {
    case 'all':
      return true;
    case 'running':
      return row.live && isRunning(row.state) && !isOutdated(row.shown.vm);
    case 'down':
      return isMissed(row.left) || isWaiting(row.left);
    case 'paused':
      return row.live && row.state === 'paused';
    case 'away':
      return isAway(row);
    case 'unprotected':
      // What a VM that is down needs is a host, not protection.
      return !row.protected && !isMissed(row.left);
    case 'not-current':
      return row.sync !== 'current';
  }
}

/**
 * True if the VM is not on its home host. One that moved and was then shut down is still away: it starts again
 * where it was moved to.
 */
export const isAway = (row: VmRow): boolean =>
  row.awaySince !== null || (row.runningOn.length === 1 && row.runningOn[0]?.name !== row.home);

/** CPU use of a VM in percent of one core, on the host that the row shows. Null if it is not known. */
export function cpuOf(row: VmRow, loads: Loads): number | null {
  return loads[row.shown.host.id]?.vms[row.uuid]?.cpuPercent ?? null;
}

/** What needs attention comes first. */
const syncRank: Record<SyncState, number> = {
  tampered: 0,
  unreadable: 1,
  never: 2,
  stale: 3,
  unknown: 4,
  current: 5,
};

const words = new Intl.Collator('en', { numeric: true, sensitivity: 'base' });

type LastBackups = ReadonlyMap<string, Pick<VmBackup, 'last'>>;
type Compare = (a: VmRow, b: VmRow) => number;

/** Returns a sorted copy. Equal rows are sorted by name, so that the list does not jump. */
export function sortRows(
  rows: VmRow[],
  sort: VmSort,
  loads: Loads,
  backups: LastBackups = new Map(),
): VmRow[] {
  const byName = comparisonByName(rows);
  const compare = sort.column === 'name' ? byName : comparison(sort.column, loads, backups);
  const sign = sort.direction === 'asc' ? 1 : -1;
  return rows.toSorted((a, b) => sign * compare(a, b) || byName(a, b));
}

/** Position of each name in alphabetical order, from the last sort. */
let places: ReadonlyMap<string, number> = new Map();

/**
 * Remembers the order of names: comparing strings is slow, lists are sorted again whenever any VM changes,
 * and names hardly ever change.
 */
function comparisonByName(rows: readonly VmRow[]): Compare {
  if (rows.some(({ name }) => !places.has(name))) {
    const ordered = [...new Set(rows.map(({ name }) => name))].toSorted((a, b) => words.compare(a, b));
    places = new Map(ordered.map((name, place) => [name, place]));
  }
  const known = places;
  return (a, b) => (known.get(a.name) ?? 0) - (known.get(b.name) ?? 0);
}

function comparison(column: Exclude<VmColumn, 'name'>, loads: Loads, backups: LastBackups): Compare {
  switch (column) {
    case 'state':
      return (a, b) => b.runningOn.length - a.runningOn.length || words.compare(a.state, b.state);
    case 'backup':
      return (a, b) => (backups.get(a.uuid)?.last?.at ?? 0) - (backups.get(b.uuid)?.last?.at ?? 0);
    case 'home':
      return (a, b) => words.compare(a.home, b.home);
    case 'host':
      return (a, b) => words.compare(a.runningOn[0]?.name ?? '', b.runningOn[0]?.name ?? '');
    case 'memory':
      return (a, b) => a.shown.vm.memory - b.shown.vm.memory;
    case 'vcpus':
      return (a, b) => a.shown.vm.vcpus - b.shown.vm.vcpus;
    case 'cpu':
      return (a, b) => (cpuOf(a, loads) ?? -1) - (cpuOf(b, loads) ?? -1);
    case 'sync':
      return (a, b) => syncRank[a.sync] - syncRank[b.sync];
    case 'protection':
      return (a, b) => Number(a.protected) - Number(b.protected);
  }
}
