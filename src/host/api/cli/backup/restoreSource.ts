import type { DiskGaps } from '../../../../contract/backups/diskGaps.ts';
import { downloadText } from '../../../../vault/setup/downloadText.ts';
import { Gaps, gapsText } from '../../../backup/restore/gaps.ts';
import { waitingForStores } from '../../../backup/restore/waitForStore.ts';
import type { Source } from '../../../backup/targets/repository/images/readChecked.ts';
import { untilStopped } from '../untilStopped.ts';
import type { BackupContext } from './context.ts';
import { type FindOptions, findPoint } from './findPoints.ts';

export const pastDamageOption = [
  '--past-damage',
  'go on past damage: damaged blocks become zeros and are named, and the exit code is 6. It rolls no VM back',
] as const;

type WithGaps = { gaps?: DiskGaps[] | undefined };

interface RestoreSource {
  found: Pick<Source, 'point' | 'points'>;
  /** Runs a restore until it is stopped. `waits`: for a vault that is away. */
  whileRestoring: <T>(how: { waits: boolean }, work: (source: Source) => Promise<T>) => Promise<T & WithGaps>;
}

/** A vault that is away from the beginning ends the command, since nothing is lost by that. */
export async function sourceFor(
  { platform, terminal }: BackupContext,
  flags: FindOptions & { point?: string; pastDamage?: boolean },
  vm: string,
): Promise<RestoreSource> {
  const stop = new AbortController();
  let isWaiting = false;
  let last = '';
  const onWait = (why: string): void => {
    if (why !== last) terminal.error.write(`${why} Ctrl-C cancels.\n`);
    last = why;
  };
  const patient = waitingForStores(platform, { signal: stop.signal, isWanted: () => isWaiting, onWait });
  const found = await findPoint(patient, flags, vm, flags.point);
  return {
    found,
    whileRestoring: ({ waits }, work) =>
      untilStopped(async (signal) => {
        signal.addEventListener('abort', () => stop.abort(), { once: true });
        isWaiting = waits;
        const pastDamage = flags.pastDamage === true ? new Gaps() : undefined;
        // A download that was begun ahead must not keep the command alive.
        const result = await work({ images: platform.images, ...found, signal, pastDamage }).finally(() =>
          stop.abort(),
        );
        return { ...result, gaps: pastDamage?.found() };
      }),
  };
}

export const gapLines = ({ gaps }: WithGaps): string[] =>
  gaps === undefined ? [] : ['The restore is not complete:', ...gapsText(gaps)];

/** `bytes` is undefined for a repository. */
export function tellDownload(
  { terminal }: Pick<BackupContext, 'terminal'>,
  work: keyof typeof downloadText,
  bytes: number | undefined,
): void {
  if (bytes !== undefined) terminal.error.write(`${downloadText[work](bytes)}\n`);
}
