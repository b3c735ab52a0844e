import { join } from 'node:path';
import { coalesce } from '../../../util/queue.ts';
import { readActivity } from '../../cluster/run-files/activity.ts';
import { readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
import { expectsVm } from '../../cluster/run-files/expectedVms.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { readMoves } from '../../cluster/run-files/moves.ts';
import { startingVms } from '../../cluster/run-files/starting.ts';
import type { Host } from '../../host.ts';
import { mkdir, stat, watchFolder } from '../../util/files.ts';

/**
 * With less free memory, a trial could take what a guest needs. QEMU takes about 60 MB for a VM that is
 * paused from its start.
 */
const leastFreeMemory = 512 * 2 ** 20;

/** Within this time a lost host is fenced, and its failover begins. */
const lossMs = 60_000;

/**
 * The folders in which all processes of this host record their work on VMs, and the one in which the loss of
 * a host is recorded.
 */
const watchedFolders = (host: Host): string[] => [
  ...['', 'starting', 'expect'].map((folder) => join(host.paths.run, folder)),
  host.paths.state,
];

/**
 * When the alert agent last recorded that a host was lost, came back or was fenced. 0 if never. Asking the
 * cluster engine would take longer than a trial.
 */
async function clusterChangedAt(host: Host): Promise<number> {
  const { mtimeMs } = await stat(join(host.paths.state, 'events.log')).catch(() => ({ mtimeMs: 0 }));
  return mtimeMs;
}

/** Why this host should try no VM now, for the log. Undefined if nothing is more urgent. */
export async function urgentWork(host: Host): Promise<string | undefined> {
  const [work, changedAt] = await Promise.all([vmWork(host), clusterChangedAt(host)]);
  const changedAgo = host.clock.now() - changedAt;
  // Negative if the clock was set back since, which must not delay the trials for years.
  const isRecent = changedAgo >= 0 && changedAgo < lossMs;
  return work ?? (isRecent ? 'a host was lost, or came back, just now' : undefined);
}

/** What this host is doing for VMs, or about to do. Undefined if it is idle. */
export async function vmWork(host: Host): Promise<string | undefined> {
  const [down, up, failover, rejoin, starting, moves, expected, backups, { free }] = await Promise.all([
    hasFlag(host, 'shutting-down'),
    hasFlag(host, 'rejoined'),
    readActivity(host, 'failover'),
    readActivity(host, 'rejoin'),
    startingVms(host),
    readMoves(host),
    expectsVm(host),
    readBackupStatus(host),
    host.machine.memory(),
  ]);
  if (down) return 'this host shuts down';
  if (!up || rejoin.running.length > 0) return 'this host starts its own VMs';
  if (failover.running.length > 0) return 'a failover is under way';
  if (starting.some(({ endedAt }) => endedAt === undefined)) return 'a VM is being started';
  if (expected || (moves !== undefined && moves.endedAt === undefined)) return 'VMs are being moved';
  if (backups?.tasks.some(({ state }) => state === 'running') === true) return 'a backup is being made';
  return free < leastFreeMemory ? 'this host is short of memory' : undefined;
}

/**
 * Runs `work`, and aborts its signal as soon as any process of this host begins something more urgent, according
 * to `find`.
 */
export async function unlessUrgent<T>(
  host: Host,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
  find: typeof urgentWork = urgentWork,
): Promise<T> {
  const urgent = new AbortController();
  // Each write in these folders is several events, and each look reads a dozen files.
  const look = coalesce(() =>
    find(host).then(
      (why) => {
        if (why !== undefined) urgent.abort();
      },
      (error: unknown) => host.log.warn({ error }, 'cannot check for a running trial start'),
    ),
  );
  const giveUp = (): void => urgent.abort();
  signal.addEventListener('abort', giveUp, { once: true });
  if (signal.aborted) giveUp();
  const folders = watchedFolders(host);
  for (const folder of folders) await mkdir(folder, { recursive: true, mode: 0o700 });
  const watches = folders.map((folder) => watchFolder(folder, () => void look(), giveUp));
  // Something may have begun since the caller looked, before these folders were watched.
  void look();
  try {
    return await work(urgent.signal);
  } finally {
    signal.removeEventListener('abort', giveUp);
    for (const watch of watches) watch.stop();
  }
}
