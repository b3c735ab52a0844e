import { constants } from 'node:fs';
import { join } from 'node:path';
import { writeAtomically } from '../../../util/atomicFile.ts';
import { mkdir, open, readdir, stat } from '../../../util/files.ts';
import { namesIn } from '../../../util/filesIfThere.ts';
import { readBounded, tooBig } from '../../../util/readBounded.ts';
import { foreignDisk, foreignEntriesOn } from './diskErrors.ts';
import { formatHolder, type Holder } from './holder.ts';
import { foreignOwner, type Owner } from './owner.ts';

/** Files and folders on every quorum disk, relative to its mount point. */
const names = { owner: 'owner.json', holder: 'holder', monitor: 'monitor', definitions: 'definitions' };
/** All that hosts ever use there. Created on the first mount, because a full disk has no room for a folder. */
const folders = [names.definitions, 'failover', 'removed', 'tmp'];

/** Undefined if the disk has no owner yet. */
async function ownerText(folder: string): Promise<string | undefined> {
  try {
    return (await readBounded(join(folder, names.owner)))?.toString('utf8') ?? tooBig;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Rejects with `conflict` if the disk belongs to another cluster or host. */
export async function checkOwner(folder: string, expected: Owner): Promise<void> {
  const text = await ownerText(folder);
  const definitions = text === undefined ? await namesIn(join(folder, names.definitions)) : [];
  const problem = foreignOwner(text, expected, definitions.length > 0);
  if (problem !== undefined) throw foreignDisk(expected.home, problem);
}

/**
 * Records the current holder of the disk, and creates missing files. True if the disk was never used before.
 */
export async function claimDisk(folder: string, owner: Owner, holder: Holder): Promise<boolean> {
  await refuseForeignEntries(folder, owner.home);
  await checkOwner(folder, owner);
  for (const name of folders) {
    // Not `recursive`: on a full disk, Node would then report ENOENT.
    await mkdir(join(folder, name), { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
      // A full disk still holds definitions, and must be mounted.
      if (error.code !== 'EEXIST' && error.code !== 'ENOSPC') throw error;
    });
  }
  await checkWritable(folder);
  await overwrite(join(folder, names.holder), formatHolder(holder));
  const path = join(folder, names.owner);
  if ((await ownerText(folder)) !== undefined) return false;
  await writeAtomically(path, `${JSON.stringify(owner)}\n`, { temporary: `${path}.new` });
  return true;
}

export const checkWritable = (folder: string): Promise<void> =>
  overwrite(join(folder, names.monitor), Buffer.from('monitor\n'));

/**
 * Overwrites the file in place. Its blocks are allocated the first time, so a later failure means that the
 * disk has a problem, not that it is full.
 */
async function overwrite(path: string, bytes: Buffer): Promise<void> {
  const file = await open(path, constants.O_WRONLY | constants.O_CREAT, 0o600);
  try {
    await file.write(bytes, 0, bytes.length, 0);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** A quorum disk holds a few files per VM. Hosts never create more than this. */
const maximumEntries = 100_000;
const shown = 5;

/**
 * Rejects with `conflict` if the disk contains anything except folders and files without further hard links.
 * Otherwise anyone who can write to the shared storage could use a link to make a host write elsewhere as
 * root. Opens no file.
 */
async function refuseForeignEntries(folder: string, home: string): Promise<void> {
  const strangers: string[] = [];
  const left = [''];
  let seen = 0;
  for (let path = left.pop(); path !== undefined; path = left.pop()) {
    for (const name of await readdir(join(folder, path))) {
      const below = path === '' ? name : `${path}/${name}`;
      const found = await stat(join(folder, below));
      if (++seen > maximumEntries) throw foreignEntriesOn(home, [`more than ${maximumEntries} files`]);
      if (found.isDirectory()) left.push(below);
      else if (!found.isFile() || found.nlink > 1) strangers.push(JSON.stringify(below));
    }
  }
  if (strangers.length === 0) return;
  const more = strangers.length > shown ? [`${strangers.length - shown} more`] : [];
  throw foreignEntriesOn(home, [...strangers.slice(0, shown), ...more]);
}
