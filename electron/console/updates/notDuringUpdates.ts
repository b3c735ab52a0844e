import { turnOf } from '../../../src/contract/cluster/update.ts';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import type { OperationKind } from '../../../src/contract/console-api/operation.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { isOnline } from '../clusters/clusterRef.ts';
import type { Operations } from '../operations/operations.ts';

/** These take a further host away, or restart what an update relies on. A pause and a stop of the site cannot wait. */
const conflicting: ReadonlySet<OperationKind> = new Set([
  ...(['deploy', 'add-host', 'remove-host', 'remove-cluster', 'update-host-program'] as const),
  ...(['fence-test', 'drill', 'host-power'] as const),
]);

/** Refuses such work on a cluster whose update is running. After a failure it is allowed, since it may be the remedy. */
export const notDuringUpdates = (operations: Operations, views: () => readonly HostView[]): Operations => ({
  ...operations,
  start(request) {
    const clusters = views().flatMap(({ entry, sections: { cluster } }) =>
      request.changes.includes(entry.id) ? (cluster?.id ?? []) : [],
    );
    // A host that is away or has no quorum may report a run that has stopped since.
    const run = views()
      .filter((view) => isOnline(view) && view.sections.cluster?.quorate === true)
      .filter(({ sections }) => clusters.includes(sections.cluster?.id ?? ''))
      .map(({ sections }) => sections.policy?.update)
      .find((update) => update?.state === 'running');
    if (run === undefined || !conflicting.has(request.kind)) return operations.start(request);
    throw new MinimeError({
      kind: 'busy',
      message: `"${request.title}" cannot begin while the hosts are being updated.`,
      cause: `${turnOf(run)?.host} has the turn, and may leave the cluster at any moment.`,
      remedy: 'Wait until the update has ended, or end it early on the page Hosts.',
    });
  },
});
