import type { VmBackup } from '../../../../contract/backups/backupStatus.ts';
import type { LoadSection } from '../../../../contract/host-api/hostState.ts';
import type { SyncState } from '../../../../health/site/vmObstacles.ts';
import { shareOfVcpus } from '../../load/loadSeries.ts';
import { type ShownVm } from '../rows/shownVm.ts';
import { type VmColumn, type VmView, vmColumns } from '../texts/list.ts';

/** The list would be useless without the first three columns. */
export const hideableColumns = vmColumns.slice(3);

export interface VmSort {
  column: VmColumn;
  direction: 'asc' | 'desc';
}

type Loads = Record<string, LoadSection>;
export type MeasuredVm = Pick<ShownVm, 'reporterId' | 'uuid' | 'cpuPercent' | 'live' | 'state' | 'vcpus'>;

export const inView = ({ views }: ShownVm, view: VmView): boolean => view === 'all' || views[view] === true;

/** CPU use of a VM in percent of one core. Null if it is not known. */
export const cpuOf = (
  { cpuPercent, reporterId, uuid, live, state }: MeasuredVm,
  loads: Loads,
): number | null =>
  live && state !== 'shut-off' ? (cpuPercent ?? loads[reporterId]?.vms[uuid]?.cpuPercent ?? null) : null;

/** Screens show the CPU use of a VM as they show that of a host: in percent of all its processors. */
export function cpuShareOf(vm: MeasuredVm, loads: Loads): number | null {
  const ofOneCore = cpuOf(vm, loads);
  return ofOneCore === null ? null : shareOfVcpus(ofOneCore, vm.vcpus);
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
type Compare = (a: ShownVm, b: ShownVm) => number;

/** Returns a sorted copy. Equal rows are sorted by name, so that the list does not jump. */
export function sortRows(
  rows: ShownVm[],
  sort: VmSort,
  loads: Loads,
  backups: LastBackups = new Map(),
): ShownVm[] {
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
function comparisonByName(rows: readonly ShownVm[]): Compare {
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
    case 'platform':
    case 'home':
      return (a, b) => words.compare(a[column], b[column]);
    case 'host':
      return (a, b) => words.compare(a.runningOn[0]?.name ?? '', b.runningOn[0]?.name ?? '');
    case 'memory':
    case 'vcpus':
      return (a, b) => a[column] - b[column];
    case 'cpu':
      return (a, b) => (cpuShareOf(a, loads) ?? -1) - (cpuShareOf(b, loads) ?? -1);
    case 'sync':
      return (a, b) => syncRank[a.sync ?? 'current'] - syncRank[b.sync ?? 'current'];
    case 'protection':
      return (a, b) => Number(b.views.unprotected) - Number(a.views.unprotected);
  }
}
