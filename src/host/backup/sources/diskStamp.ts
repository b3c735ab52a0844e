import { createHash } from 'node:crypto';
import type { Clock } from '../../ports/clock.ts';
import type { DiskFiles } from '../../ports/diskFiles.ts';
import { timedFileSystems } from './fileSystems.ts';

/** Longer than a tick of the clock that sets the times of files: a kernel's, or one that counts whole seconds. */
const tickMs = { fine: 30, coarse: 2100 };

export const stampPrefix = 'off-';

/**
 * A text that is the same later only if nothing has written to the disk after this call. Undefined if its files cannot
 * show that. `layout`: whatever else decides what the guest sees.
 */
export async function diskStamp(
  clock: Pick<Clock, 'sleep'>,
  { bootId, files }: DiskFiles,
  layout?: object,
): Promise<string | undefined> {
  const timed = Object.values(timedFileSystems);
  if (files.length === 0 || files.some(({ fileSystem }) => !timed.includes(fileSystem))) return undefined;
  // A second write in the same tick changes no time. So that tick must end before the disk is read. We cannot tell
  // whether it has, since a file server has its own clock.
  const isCoarse = files.some(({ changedNs }) => changedNs.endsWith('000000000'));
  await clock.sleep(isCoarse ? tickMs.coarse : tickMs.fine);
  // It holds for one boot: after a power cut, a file can have new data and its old times.
  const facts = JSON.stringify([bootId, files, layout]);
  return stampPrefix + createHash('sha256').update(facts).digest('hex');
}
