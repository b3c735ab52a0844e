import { randomBytes } from 'node:crypto';
import { stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { backupDiskFolder } from '../../../../../contract/backups/backupDisk.ts';
import type { Place } from '../../../../../contract/backups/backupWork.ts';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { limits } from '../../../../../contract/limits.ts';
import { NewerError, readStored } from '../../../../../contract/stored/stored.ts';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import { firstOf } from '../../../../../util/words.ts';
import { writeAtomically } from '../../../../util/atomicFile.ts';
import { readdir } from '../../../../util/files.ts';
import { parseJson } from '../../../../util/json.ts';
import { ownPath } from '../../../../util/ownPath.ts';
import { readWithin } from '../../../../util/readBounded.ts';
import type { Images } from '../../../images/images.ts';
import type { Room } from '../repository.ts';
import { explainError, isUnwritable, withExplainedErrors } from '../trouble.ts';
import { makeFolders } from './makeFolders.ts';
import { readme } from './readme.ts';

const markerName = 'repository.json';
const markerSchema = z.object({ format: z.literal(1), id: z.string().regex(/^[0-9a-f]{8}$/) });

/**
 * Reads the file that marks a folder as a repository. Rejects with `not-found` if there is none, for example
 * because its file system is not mounted.
 */
export async function readMarker(folder: string): Promise<{ id: string }> {
  let text: string;
  try {
    text = (await readWithin(join(folder, markerName), limits.repositoryMark)).toString();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw explainError(error, folder);
    if (await holdsPoints(folder)) throw badMarker(folder, 'is missing');
    throw new NoMarker({
      kind: 'not-found',
      message: `${noRepository} ${folder}.`,
      remedy: folder.startsWith(backupDiskFolder(''))
        ? 'Its disk may have moved to another host. Try again. Never mount it yourself: only the cluster may.'
        : `Mount its file system. If there has never been one: vmcl backup init ${folder}`,
    });
  }
  const marker = readStored(parseJson(text), markerSchema);
  if (marker.state === 'good') return { id: marker.value.id };
  if (marker.state === 'newer') throw new NewerError(`The repository in ${folder}`, marker.cause, 'storage');
  throw badMarker(folder, 'cannot be understood');
}

class NoMarker extends MinimeError {}

const noRepository = 'There is no backup repository in';

/** True if the folder was reached, and holds none. A machine whose program is missing is `not-found` too. */
export const isNoRepository = ({ kind, message }: ErrorInfo): boolean =>
  kind === 'not-found' && message.startsWith(noRepository);

const badMarker = (folder: string, what: string): MinimeError =>
  new NoMarker({
    kind: 'storage',
    message: `The repository in ${folder} is damaged: ${markerName} ${what}.`,
    remedy: `Its restore points can be read. To make new ones, repair it: vmcl backup init ${folder}`,
  });

/** For a repository that has lost its marker. It can be read, and `makeRepository` gives it a new one. */
export const unmarkedId = '00000000';

async function holdsPoints(folder: string): Promise<boolean> {
  try {
    return (await readdir(folder)).some((name) => vmUuidSchema.safeParse(name).success);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw explainError(error, folder);
  }
}

/** Like `readMarker`, for reading: on the worst day, the folders of the VMs may be all that is left. */
export async function identify(folder: string): Promise<{ id: string }> {
  try {
    return await readMarker(folder);
  } catch (error) {
    if (!(error instanceof NoMarker) || !(await holdsPoints(folder))) throw error;
    return { id: unmarkedId };
  }
}

/** Finds out by writing whether files there can share blocks. */
export async function tryFolder(
  images: Images,
  folder: string,
): Promise<Pick<Room, 'clones' | 'unwritable'>> {
  try {
    return { clones: await images.clones(folder) };
  } catch (error) {
    if (!isUnwritable(error)) throw error;
    return { clones: false, unwritable: toErrorInfo(explainError(error, folder)) };
  }
}

/**
 * Checks whether a folder can hold backups. If it does not exist, its nearest parent is checked. Rejects with
 * `storage` if it cannot be used.
 */
export async function placeOf(images: Images, named: string): Promise<Place> {
  const folder = ownPath(named);
  return await withExplainedErrors(folder, async () => {
    const names = await namesAt(folder);
    const there = names === undefined ? await nearestParent(folder) : folder;
    const [{ dev }, { dev: systemDisk }] = await Promise.all([stat(there), stat('/')]);
    const { bavail, blocks, bsize } = await statfs(there);
    const onSystemDisk = dev === systemDisk;
    const hasMarker = names?.includes(markerName) === true || (await holdsPoints(folder));
    return {
      holds: hasMarker
        ? 'repository'
        : names === undefined
          ? 'absent'
          : names.some(isForeign)
            ? 'other'
            : 'nothing',
      ...(hasMarker ? { id: (await identify(folder)).id } : {}),
      size: blocks * bsize,
      free: bavail * bsize,
      // No test files are written to the system disk.
      ...(names === undefined && onSystemDisk ? { clones: false } : await tryFolder(images, there)),
      onSystemDisk,
    };
  });
}

/**
 * Creates a repository in an empty or new folder. An existing one is left unchanged. Rejects with `conflict`
 * if the folder holds something else, or is on the system disk without `onSystemDisk`: that is also the case
 * while its file system is not mounted.
 */
export async function makeRepository(images: Images, named: string, onSystemDisk: boolean): Promise<Place> {
  const folder = ownPath(named);
  const place = await placeOf(images, folder);
  if (place.holds === 'repository' && (place.id !== unmarkedId || place.unwritable !== undefined))
    return place;
  if (place.holds === 'other') throw foreign(folder, (await readdir(folder)).filter(isForeign));
  if (place.onSystemDisk && !onSystemDisk && place.holds !== 'repository') throw notMounted(folder);
  await withExplainedErrors(folder, async () => {
    await makeFolders(await nearestParent(folder), folder);
    const write = (name: string, text: string): Promise<void> => writeAtomically(join(folder, name), text);
    await write('README.txt', readme);
    await write(markerName, `${JSON.stringify({ format: 1, id: randomBytes(4).toString('hex') })}\n`);
  });
  return await placeOf(images, folder);
}

/** Undefined if the folder does not exist. */
async function namesAt(folder: string): Promise<string[] | undefined> {
  try {
    return await readdir(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

async function nearestParent(folder: string): Promise<string> {
  for (let parent = dirname(folder); ; parent = dirname(parent)) {
    if ((await namesAt(parent)) !== undefined) return parent;
  }
}

/**
 * What file systems and file servers put into a new share: ext4, quotas, NetApp (`~snapshot`), Synology (`@eaDir`,
 * `#recycle`), QNAP (`@Recycle`), Windows, Netatalk.
 */
const ofStorage =
  /^([.@#~$]|(lost\+found|README\.txt|a?quota\.\w+|System Volume Information|RECYCLER|Thumbs\.db|desktop\.ini|Network Trash Folder|Temporary Items)$)/i;
const isForeign = (name: string): boolean => !ofStorage.test(name);

const foreign = (folder: string, names: readonly string[]): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${folder} holds something else, so no repository is made there.`,
    cause: `It has ${firstOf(names, 3)}.`,
    remedy: 'Choose an empty folder, or a new one.',
  });

const notMounted = (folder: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${folder} is on the system disk of this host.`,
    cause:
      'Nothing is mounted there, or not yet. Backups would fill the disk that the host runs from, and be lost with it.',
    remedy: 'Mount the file system for backups first.',
  });
