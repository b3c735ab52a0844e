import type { BackupSettings } from '../../../contract/backups/backup.ts';
import type { BackupTask } from '../../../contract/backups/backupStatus.ts';
import { backupDefaults } from '../../../contract/backups/defaults.ts';
import { GiB, MiB } from '../../../util/units.ts';
import type { Known } from './due.ts';

/** What bounds the number of backups on a host. */
export interface Capacity {
  cores: number;
  /** Bytes. */
  freeMemory: number;
  /** How many hosts the cluster has. */
  hosts: number;
  /** By UUID of each VM on VMware: its host, and the datastore of its `.vmx`. */
  onVmware: ReadonlyMap<string, readonly string[]>;
}

/** `later`: tasks behind it may begin meanwhile. `next`: they may not. */
export type Admission = 'now' | 'later' | 'next';

export type Candidate = Pick<BackupTask, 'vm' | 'repository'>;

interface Situation {
  settings: BackupSettings;
  capacity: Capacity;
  known: (repository: string, uuid: string) => Known;
}

/** With the tools that it starts. */
const memoryOfBackup = 256 * MiB;

/** Takes minutes at the default limit. */
const longReading = 20 * GiB;

function placesOnHost({ perHost }: BackupSettings, { cores, freeMemory }: Capacity): number {
  const { least, most } = backupDefaults.perHost;
  const wanted = perHost ?? Math.min(most, Math.max(least, Math.floor(cores / 2)));
  return Math.min(wanted, Math.floor(freeMemory / memoryOfBackup));
}

/** Whether a backup may begin beside those that run on this host, which are at least one. Pure. */
export function admission(
  task: Candidate,
  running: readonly Candidate[],
  { settings, capacity, known }: Situation,
): Admission {
  if (running.length >= placesOnHost(settings, capacity)) return 'next';
  // It may have failed because of the others: they share the scratch space and the memory, and make it take longer.
  const hasFailed = ({ repository, vm }: Candidate): boolean => {
    const { error } = known(repository, vm.uuid);
    return error !== undefined && error.kind !== 'busy';
  };
  if ([task, ...running].some(hasFailed)) return 'next';
  // One of these uses up the limit. Two would only keep their snapshots open, and growing, for twice as long.
  const isLong = ({ repository, vm }: Candidate): boolean =>
    (known(repository, vm.uuid).read ?? 0) > longReading;
  if (settings.perHost === undefined && isLong(task) && running.some(isLong)) return 'later';
  // On VMware, each snapshot or clone counts on the free space of its datastore as if it were the only one.
  const needsOf = ({ vm }: Candidate): string[] => [vm.uuid, ...(capacity.onVmware.get(vm.uuid) ?? [])];
  const taken = new Set(running.flatMap(needsOf));
  if (needsOf(task).some((need) => taken.has(need))) return 'later';
  // With all places of a repository, one host would keep the others waiting for hours, and be no faster under its limit.
  const { atOnce = backupDefaults.maxConcurrent } =
    settings.repositories.find(({ name }) => name === task.repository) ?? {};
  const there = running.filter(({ repository }) => repository === task.repository);
  return there.length < Math.ceil(atOnce / capacity.hosts) ? 'now' : 'later';
}
