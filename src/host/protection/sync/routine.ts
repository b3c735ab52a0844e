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
 * Runs the agent's regular sync, and the chores that go with it, even if the sync fails. The history gets an
 * event when syncs fail or work again, when VMs are paused, when the system disk has trouble, and for what
 * the cluster engine has noticed. Quorum disks that are blocked by a failed stop are released last. Rejects
 * whenever `sync` does.
 */
export async function syncRoutine(host: Host): Promise<SyncReport> {
  // The snapshots must be restored before the sync, because the saved definitions include them.
  await restoreSnapshots(host);
  try {
    const report = await sync(host);
    const firstError = report.problems.find(({ severity }) => severity === 'error');
    await noteSync(host, firstError);
    return report;
  } catch (error) {
    // It is no failure that another sync is in progress (`busy`), or that this host belongs to no cluster
    // (`not-found`).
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
  const { told: sentToOtherHosts } = await noteOutage(host, event, { over: problem === undefined });
  await sentToOtherHosts;
}
