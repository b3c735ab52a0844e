import { MinimeError } from '../../../../../contract/errors.ts';
import type { VmwareHost } from '../../../../ports/vmware.ts';
import { until } from '../../wire/until.ts';
import { must, mustBeNew, pathWord, topFolderOf } from '../shell/files.ts';
import { cannot, clonedShare } from '../shell/output.ts';
import { type Context, notInTime } from './context.ts';

/** For one per cent, which may be 600 GB. */
const stallMs = 6 * 3_600_000;

export async function cloneDisk(
  context: Context,
  ...[file, to, options]: Parameters<VmwareHost['cloneDisk']>
): Promise<void> {
  const { signal } = options;
  const what = `clone ${file}`;
  const mustGoOn = (): void => {
    if (signal.aborted)
      throw new MinimeError({ kind: 'cancelled', message: `The clone of ${file} was cancelled.` });
  };
  mustGoOn();
  await must(context.shell, what, mustBeNew(pathWord(to)));
  const job = await context.jobs.start(
    `vmkfstools -i ${pathWord(file)} ${pathWord(to)} -d thin`,
    topFolderOf(to),
  );
  let progress = { share: 0, at: performance.now() };
  const hasEnded = async (): Promise<boolean> => {
    mustGoOn();
    const { code, said } = await job.poll();
    // Its progress would hide the error.
    if (code !== undefined && code !== 0)
      throw cannot(context.name, what, said.replace(/Clone: \d+% done\./g, ''));
    const share = code === 0 ? 1 : clonedShare(said);
    if (share > progress.share) {
      progress = { share, at: performance.now() };
      options.onShare(share);
    }
    if (performance.now() - progress.at > stallMs)
      throw notInTime(context, `get on with the clone of ${file}`, stallMs);
    return code === 0;
  };
  try {
    await until(Number.POSITIVE_INFINITY, hasEnded, signal);
  } catch (error) {
    // If this fails too, the removal of the folder ends it.
    await job.kill().catch(() => undefined);
    throw error;
  }
  await job.forget();
}
