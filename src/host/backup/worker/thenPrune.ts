import { z } from 'zod';
import type { Retention } from '../../../contract/backups/backup.ts';
import type { BackupWorkResult, WorkProgress } from '../../../contract/backups/backupWork.ts';
import { toErrorInfo } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { parseJson } from '../../util/json.ts';
import { Revisions } from '../../util/revisions.ts';
import { ownerOf } from '../run/inTurn.ts';
import { mergerOf } from '../run/merger.ts';
import { allPoints } from '../targets/findPoints.ts';
import type { Storage } from '../targets/openRepository.ts';
import { recordPoints } from '../targets/recordedPoints.ts';
import type { Point } from '../targets/repository/points/points.ts';
import { isSlowToClone } from '../targets/repository/points/slowToClone.ts';
import { disposable, finishMerges, notOfJobs, prune } from '../targets/repository/prune.ts';
import { type MergeOptions, writable } from '../targets/repository/repository.ts';
import { withExplainedErrors } from '../targets/repository/trouble.ts';

interface Pruning {
  folder: string;
  vm: string;
  retention: Retention | undefined;
  prunesOthers: boolean | undefined;
  merging: MergeOptions;
}

type Afterwards = Omit<BackupWorkResult<'copy'>, 'point' | 'read' | 'made' | 'warnings'>;

/** Reports merges as the progress of a task. */
export const mergeOptions = (task: {
  signal: AbortSignal;
  onProgress: (progress: WorkProgress) => void;
}): MergeOptions => ({
  signal: task.signal,
  onProgress: (share) => task.onProgress({ share, read: 0, isMerging: true }),
});

/** Waits for a new restore point, then deletes what the retention no longer keeps. If that fails, the point is good all the same. */
export async function thenPrune<T>(
  storage: Storage,
  writing: Promise<T>,
  pruning: Pruning,
): Promise<[T, Afterwards]> {
  const since = storage.host.clock.now();
  const written = await writing.catch(async (error: unknown) => {
    // If the repository is full, an admin may have chosen to keep fewer points.
    if (toErrorInfo(error).kind === 'storage')
      await applyRetention(storage, pruning, since).catch(() => undefined);
    throw error;
  });
  return [written, await applyRetention(storage, pruning, since)];
}

async function applyRetention(
  storage: Storage,
  { folder, vm, retention, prunesOthers, merging }: Pruning,
  since: number,
): Promise<Afterwards> {
  const { host, images } = storage;
  const { repository, ...points } = await allPoints(storage, folder, vm);
  await recordPoints(host, points.good);
  // Embedded hosts would make whole copies.
  const isSlow = images.fill !== undefined && isSlowToClone(points.good.map(({ manifest }) => manifest));
  const found = { points: points.good.length, deleted: 0, isSlowToClone: isSlow || undefined };
  try {
    const merger = mergerOf(host, writable(repository), merging);
    // The next backup deletes them.
    if (retention === undefined || (await mayHaveChanged(host, since))) {
      await withExplainedErrors(repository, () => finishMerges(points, merger));
      return found;
    }
    const [now, isSpared] = [host.clock.now(), notOfJobs(await ownerOf(host), prunesOthers)];
    const held = (await disposable(points, retention, now, { merges: merger !== undefined }))
      .filter(isSpared)
      .map(({ manifest }) => manifest.name);
    const pruning = (): Promise<Point[]> => prune(points, retention, now, { isSpared, merger });
    const { length: deleted } = await withExplainedErrors(repository, pruning);
    return { ...found, points: found.points - deleted, deleted, held: held.length === 0 ? undefined : held };
  } catch (error) {
    return { ...found, notDeleted: toErrorInfo(error).message };
  }
}

/** The agent of each host learns of new settings within this time. Shorter work need not ask the cluster again. */
const learnMs = 60_000;
const keptSchema = z.object({ editedAt: z.number() });

/**
 * True if an admin may have changed the backup settings since long work began, which got its retention at that time.
 * `since`: Unix milliseconds.
 */
async function mayHaveChanged({ clock, engine }: Host, since: number): Promise<boolean> {
  if (clock.now() - since < learnMs) return false;
  const { text = '' } = await new Revisions('backups').read(engine);
  const kept = keptSchema.safeParse(parseJson(text)).data;
  return kept !== undefined && kept.editedAt > since - learnMs;
}
