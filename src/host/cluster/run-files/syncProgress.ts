import { join } from 'node:path';
import { toErrorInfo } from '../../../contract/errors.ts';
import type { QuorumDisksSection } from '../../../contract/host-api/hostState.ts';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { readIfExists } from '../../util/filesIfThere.ts';
import { readRecord } from '../quorum-disk/syncMark.ts';

/**
 * After this time we check whether a sync still runs. Each check takes a process, and during a failover one sync
 * follows the other.
 */
const doubtfulMs = 30_000;

/** Contains the time at which the current sync began. Programs that follow this host watch the folder. */
const markOf = (host: Host): string => join(host.paths.run, 'syncing');

/**
 * Shows other processes of this host that a sync is in progress, until `work` is done. A sync does not fail
 * if this cannot be shown.
 */
export async function withSyncShown<T>(host: Host, work: () => Promise<T>): Promise<T> {
  const mark = markOf(host);
  const tried = (error: unknown): void => host.log.warn({ error }, 'cannot show a running sync');
  await writeUntilReboot(mark, String(host.clock.now())).catch(tried);
  try {
    return await work();
  } finally {
    await rm(mark, { force: true }).catch(tried);
  }
}

/** Call this only on a host that belongs to a cluster. */
export async function readSyncState(host: Host): Promise<NonNullable<QuorumDisksSection['sync']>> {
  const runningSince = await readRunningSince(host);
  const last = (await readRecord(host.paths.run))?.report;
  return { runningSince, last };
}

async function readRunningSince(host: Host): Promise<number | undefined> {
  const text = await readIfExists(markOf(host));
  if (text === undefined) return undefined;
  const since = Number(text);
  const age = host.clock.now() - since;
  // A sync that was killed leaves this file behind, but not its lock.
  return (age >= 0 && age < doubtfulMs) || (await isSyncing(host)) ? since : undefined;
}

async function isSyncing(host: Host): Promise<boolean> {
  try {
    await host.exclusively('sync', () => rm(markOf(host), { force: true }), 0);
    return false;
  } catch (error) {
    if (toErrorInfo(error).kind === 'busy') return true;
    throw error;
  }
}
