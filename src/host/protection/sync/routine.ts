import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { SyncReport } from '../../../contract/host-api/hostState.ts';
import { noteOutage } from '../../cluster/history/note.ts';
import type { NewEvent } from '../../cluster/history/outages.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { releaseBlockedDisks } from './blockedDisks.ts';
import { collectEvents } from './collectEvents.ts';
import { noteSystemDisk } from './noteSystemDisk.ts';
import { notePaused } from './paused.ts';
import { restoreSnapshots } from './snapshots.ts';
import { sync } from './sync.ts';

/**
 * Runs the regular sync, and the chores that go with it. It records in the history when syncs fail and work
 * again, and what the cluster engine has noticed since the last sync. Rejects whenever `sync` does.
 */
export async function syncRoutine(host: Host): Promise<SyncReport> {
  // The snapshots must be restored before the sync, because the saved definitions include them.
  await restoreSnapshots(host);
  try {
    const report = await sync(host);
    await noteSync(
      host,
      report.problems.find(({ severity }) => severity === 'error'),
    );
    return report;
  } catch (error) {
    // Another sync is in progress, or this host belongs to no cluster.
    const expected = error instanceof MinimeError && ['busy', 'not-found'].includes(error.kind);
    if (!expected) await noteSync(host, { title: toErrorInfo(error).message });
    throw error;
  } finally {
    await notePaused(host);
    await noteSystemDisk(host);
    await collectEvents(host);
    await releaseBlockedDisks(host);
  }
}

/** Records in the history that syncs fail or, without a `problem`, that they work again. */
async function noteSync(host: Host, problem: Pick<Finding, 'title' | 'cause'> | undefined): Promise<void> {
  const self = await nodeNameOf(host);
  const event: NewEvent = {
    kind: 'sync-failed',
    severity: 'error',
    host: self,
    text: `The definitions of the VMs of ${self} could not be saved to its quorum disk.`,
    details: [problem?.title, problem?.cause].filter((line) => line !== undefined),
  };
  const { told } = await noteOutage(host, event, { over: problem === undefined });
  // This waits until the other hosts have the event, or did not answer.
  await told;
}
