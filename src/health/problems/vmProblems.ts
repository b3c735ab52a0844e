import type { FindingId } from '../../contract/findingIds.ts';
import { isActive } from '../../contract/vm/vm.ts';
import { firstOf } from '../../util/words.ts';
import type { VmProblem } from '../site/vmProblem.ts';
import { storageProblems, type VmStorageRow } from '../site/vmStorage.ts';
import type { VmRow } from '../site/vms.ts';
import { deadGuests } from './deadGuests.ts';
import { pausedProblems } from './pausedVms.ts';

/** Id of the finding about a VM that runs on several hosts. */
export const RUNNING_TWICE = 'vm-running-twice';

/** Number of VMs that a summary names before "and n more". */
const NAMED = 5;

/** Problems of VMs: one line for each danger, and a summary for each kind of shortcoming. */
export function vmProblems(rows: VmRow[], storage: readonly VmStorageRow[] = []): VmProblem[] {
  const paused = pausedProblems(rows, storage);
  const full = new Set(
    storage.flatMap(({ folder }) =>
      paused.some(({ finding }) => finding.subject === `no-space ${folder}`) ? [folder] : [],
    ),
  );
  // Tampered and unreadable definitions have findings of their own.
  const unprotected = rows.filter(
    (row) => row.live && isActive(row.state) && !row.protected && !isSpoilt(row),
  );
  return [
    ...rows.filter((row) => row.runningOn.length > 1).map(runningTwice),
    ...paused,
    ...storageProblems(storage, full),
    ...rows.filter((row) => row.sync === 'tampered').map(tampered),
    ...deadGuests(rows),
    ...rows.filter((row) => row.state === 'crashed' && row.live && !row.shown.vm.guest?.dead).map(crashed),
    ...summary(
      rows.filter((row) => row.sync === 'unreadable'),
      'definitions-unreadable',
      (count) => `${count} on a quorum disk cannot be read`,
      'A failover could not start these VMs.',
      'Sync the home hosts now. If that does not help, check the quorum disk.',
    ),
    ...summary(
      unprotected.filter(({ shown }) => !shown.vm.protection.alone),
      'vms-unprotected',
      (count) => `${count} could not start on another host`,
      'VMs that can run on only one host stay down when that host fails. Others may be unprotected too, for lack of quorum, fencing or room.',
      'Virtual machines shows why, and what to do.',
    ),
    ...summary(
      unprotected.filter(({ shown }) => shown.vm.protection.alone),
      'vms-unprotected',
      (count) => `${count} may not be started again`,
      'Such a VM may stay off after a crash or a reboot.',
      'Virtual machines shows why, and what to do.',
    ),
  ];
}

const isSpoilt = ({ sync }: VmRow): boolean => sync === 'tampered' || sync === 'unreadable';

function runningTwice(row: VmRow): VmProblem {
  const on = row.runningOn
    .map((host) => host.name)
    .sort()
    .join(' and ');
  return {
    host: row.runningOn[0] ?? null,
    finding: {
      id: RUNNING_TWICE,
      severity: 'error',
      subject: row.name,
      title: `${row.name} is running on ${on} at the same time`,
      cause: 'Two guests that write to the same disk destroy it, within seconds.',
      remedy: `Power off all but one of them now ("virsh destroy" on the host that should not run it), then check the guest's file systems.`,
    },
  };
}

function tampered(row: VmRow): VmProblem {
  return {
    host: row.shown.host,
    finding: {
      id: 'definition-tampered',
      severity: 'error',
      host: row.home,
      subject: row.name,
      title: `The stored definition of ${row.name} was changed by someone else`,
      cause: 'Its signature does not match the cluster key, so a failover refuses to start it.',
      remedy: `Find out who can write to the quorum disk of ${row.home}, then sync that host to store it again.`,
    },
  };
}

function crashed(row: VmRow): VmProblem {
  return {
    host: row.shown.host,
    finding: {
      id: 'vm-crashed',
      severity: 'error',
      host: row.shown.host.name,
      subject: row.name,
      title: `${row.name} has crashed`,
      cause: `The hypervisor on ${row.shown.host.name} reports that its guest crashed.`,
      remedy: 'Look at its console and log, then start it again.',
    },
  };
}

function summary(
  rows: VmRow[],
  id: FindingId,
  title: (count: string) => string,
  cause: string,
  remedy: string,
): VmProblem[] {
  if (rows.length === 0) return [];
  const names = rows.map((row) => row.name);
  const count =
    id === 'vms-unprotected'
      ? `${rows.length} running ${rows.length === 1 ? 'VM' : 'VMs'}`
      : `${rows.length} ${rows.length === 1 ? 'definition' : 'definitions'}`;
  return [
    {
      host: null,
      finding: {
        id,
        severity: 'warning',
        title: title(count),
        cause: `${firstOf(names, NAMED)}. ${cause}`,
        remedy,
      },
    },
  ];
}
