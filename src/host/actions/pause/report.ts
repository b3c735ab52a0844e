import type { PauseReport } from '../../../contract/cluster/pause.ts';
import { withTimeout } from '../../../util/time.ts';
import { readActivity } from '../../cluster/run-files/activity.ts';
import { readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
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
  const isRestoring = backups?.tasks.some(({ kind, state }) => kind === 'restore' && state === 'running');
  return [
    ...(failover.running.length + vmware.running.length > 0 ? ['a failover'] : []),
    ...(rejoin.running.length > 0 || isStarting ? ['the start of VMs'] : []),
    ...(moves !== undefined && moves.endedAt === undefined ? ['a migration'] : []),
    ...(isRestoring === true ? ['a restore'] : []),
    ...(watchdogTest === undefined ? [] : ['a test of the watchdog']),
  ];
}
