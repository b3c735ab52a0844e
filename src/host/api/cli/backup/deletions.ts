import { noteDeletedPoints } from '../../../backup/schedule/deletedPoints.ts';
import { isDeleted } from '../../../backup/targets/repository/points/points.ts';
import type { Repository } from '../../../backup/targets/repository/repository.ts';
import { allTold } from '../../../cluster/history/note.ts';
import type { Host } from '../../../host.ts';
import { adminHere } from '../admin.ts';

/** Runs `work`, which deletes some of the `doomed` points. Notes those that are gone, even if it fails halfway. */
export async function notingDeletions<T>(
  host: Host,
  place: string,
  repository: Repository,
  doomed: readonly { uuid: string; name: string; vm: string }[],
  work: () => Promise<T>,
): Promise<T> {
  let isDone = false;
  try {
    const result = await work();
    isDone = true;
    return result;
  } finally {
    const gone: { vm: string; point: string }[] = [];
    for (const { uuid, name, vm } of doomed) {
      const isGone = await isDeleted(repository, { uuid, name }).catch(() => undefined);
      // A repository that is lost would let each further question wait.
      if (isGone === undefined && !isDone) break;
      if (isGone !== false) gone.push({ vm, point: name });
    }
    await noteDeletedPoints(host, place, gone, await adminHere(host));
    await allTold(host);
  }
}
