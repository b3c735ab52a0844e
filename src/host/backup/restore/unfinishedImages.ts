import { lstat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { dayMs } from '../../../util/units.ts';
import { formatBytes } from '../../../util/words.ts';
import { rm } from '../../util/files.ts';
import { namesIn } from '../../util/filesIfThere.ts';

/** The image of a disk that a restore has begun, under its temporary name. */
export interface Unfinished {
  partial: string;
  /** The name that it would have got. */
  path: string;
  /** The space that it takes. */
  bytes: number;
  writtenAt: number;
}

const keptDays = 30;

/**
 * Those in a folder, the largest first. A file that another user could have put there or opened is none: it would become
 * the disk of a VM.
 */
async function unfinishedIn(folder: string): Promise<Unfinished[]> {
  const found: Unfinished[] = [];
  for (const name of await namesIn(folder).catch(() => [])) {
    const final = /^\.(.+)\.[0-9a-f]{8}\.partial$/s.exec(name)?.[1];
    const partial = join(folder, name);
    const about = final === undefined ? undefined : await lstat(partial).catch(() => undefined);
    if (final === undefined || about?.isFile() !== true || about.nlink !== 1) continue;
    const user = process.geteuid?.();
    if (user === undefined || (about.uid === user && (about.mode & 0o077) === 0))
      found.push({ partial, path: join(folder, final), bytes: about.blocks * 512, writtenAt: about.mtimeMs });
  }
  return found.sort((one, other) => other.bytes - one.bytes);
}

export const unfinishedOf = async (path: string): Promise<Unfinished | undefined> =>
  (await unfinishedIn(dirname(path))).find((each) => basename(each.path) === basename(path));

/**
 * Names the unfinished images in the folders of a restore to `paths`, and unless it is a preview, removes those that
 * nobody has continued for long. `continues`: this restore goes on from its own.
 */
export async function tidyUnfinished(
  paths: readonly string[],
  { continues, preview }: { continues: boolean; preview: boolean },
): Promise<string[]> {
  const notes: string[] = [];
  for (const folder of new Set(paths.map((path) => dirname(path))))
    for (const { partial, path, bytes, writtenAt } of await unfinishedIn(folder)) {
      const what = `unfinished image ${partial} (${formatBytes(bytes)})`;
      if (paths.includes(path)) {
        if (continues) notes.push(`It continues from the ${what}, as far as that matches the restore point.`);
        // The time of a file is that of the machine, never that of a simulated clock.
      } else if (writtenAt < Date.now() - keptDays * dayMs) {
        if (!preview) await rm(partial, { force: true });
        notes.push(
          `The ${what} is ${preview ? 'to be ' : ''}removed: nothing has written to it for ${keptDays} days.`,
        );
      } else
        notes.push(`Another restore has the ${what}. If that one has ended, repeat it or delete the file.`);
    }
  return notes.length > 10
    ? [...notes.slice(0, 9), `There are ${notes.length - 9} more unfinished images.`]
    : notes;
}

export const staysText = 'What is downloaded stays';

export const keptText = (partials: readonly string[]): string =>
  `${staysText} in ${partials.join(', ')}. Restore to the same place again to continue, or delete ${partials.length === 1 ? 'it' : 'them'}.`;
