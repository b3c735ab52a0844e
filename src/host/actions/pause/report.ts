import type { PauseReport } from '../../../contract/cluster/pause.ts';
import { withTimeout } from '../../../util/time.ts';
import { readActivity } from '../../cluster/run-files/activity.ts';
import { type BackupStatus, readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
import { readMoves } from '../../cluster/run-files/moves.ts';
import { readPause } from '../../cluster/run-files/pause.ts';
import { readLeaving } from '../../cluster/run-files/siteStop.ts';
import { isStartingVms } from '../../cluster/run-files/starting.ts';
import { runningWatchdogTest } from '../../cluster/run-files/watchdogTest.ts';
import { type Host, nodeNameOf } from '../../host.ts';

const engineMs = { usual: 3000, leaving: 1000 };

/** What this host tells another that pauses, resumes or stops the site. */
export async function pauseReport(host: Host): Promise<PauseReport> {
  const [self, pause, leaving, busyWith] = await Promise.all([
    nodeNameOf(host),
    readPause(host),
    readLeaving(host),
    runningWork(host),
  ]);
  // Hosts that shut down take one that does not answer soon to be off, so a slow engine must not delay this.
  const state = await withTimeout(
    host.engine.state(),
    leaving === undefined ? engineMs.usual : engineMs.leaving,
    {
      clock: host.clock,
    },
  ).catch(() => undefined);
  const { members = [], quorate = false, witness, fencing } = state ?? {};
  return {
    pause,
    leaving,
    busyWith,
    members: members.filter(({ online }) => online).map(({ name }) => name),
    quorate,
    hasWitnessVote: witness?.votes,
    unreadableDisks: fencing?.devices.filter(({ readable }) => !readable).map(({ path }) => path) ?? [],
    isArmed: members.some(({ name, pacemaker }) => name === self && pacemaker?.state === 'online'),
  };
}

/** The work that a stop of the engine would cut off, and that would leave VMs down or half moved. */
async function runningWork(host: Host): Promise<string[]> {
  const [failover, rejoin, vmware, moves, isStarting, watchdogTest, backups] = await Promise.all([
    readActivity(host, 'failover'),
    readActivity(host, 'rejoin'),
    readActivity(host, 'vmware'),
    readMoves(host),
    isStartingVms(host),
    runningWatchdogTest(host),
    readBackupStatus(host),
  ]);
  return [
    ...(failover.running.length + vmware.running.length > 0 ? ['a failover'] : []),
    ...(rejoin.running.length > 0 || isStarting ? ['the start of VMs'] : []),
    ...(moves !== undefined && moves.endedAt === undefined ? ['a migration'] : []),
    ...(backups === undefined ? [] : restoresOf(backups)),
    ...(watchdogTest === undefined ? [] : ['a test of the watchdog']),
  ];
}

/**
 * A VM that was started directly from its restore point needs that until its disks are copied, also between
 * two attempts. A pause unmounts the backup disks of the cluster, which would end such a VM.
 */
function restoresOf({ tasks, problems }: BackupStatus): string[] {
  const isRestoring = tasks.some(({ kind, state }) => kind === 'restore' && state === 'running');
  const unfinished = new Set([
    ...tasks.flatMap(({ kind, endedAt, vm }) =>
      kind === 'finish-restore' && endedAt === undefined ? vm.name : [],
    ),
    ...problems.flatMap(({ id, subject }) => (id === 'restore-unfinished' ? (subject ?? []) : [])),
  ]);
  return [...(isRestoring ? ['a restore'] : []), ...[...unfinished].map((vm) => `the restore of ${vm}`)];
}
