import { dirname, join } from 'node:path';
import { clusterHostsSchema, pointOfFile } from '../../../../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { limits } from '../../../../../contract/limits.ts';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import { writeAtomically } from '../../../../util/atomicFile.ts';
import { rm } from '../../../../util/files.ts';
import { isMissing, namesIn } from '../../../../util/filesIfThere.ts';
import { parseJson } from '../../../../util/json.ts';
import { readWithin } from '../../../../util/readBounded.ts';
import type { PointPlace } from '../points/manifest.ts';
import type { PointUse } from '../repository.ts';
import { makeFolders } from './makeFolders.ts';

/**
 * Holds one file for each VM that runs from a restore point. The file name consists of the VM's UUID, the
 * UUID of the backed-up VM and the name of the point. The content is the VM's name, and in a second line the
 * cluster that has the VM.
 */
const folderName = '.in-use';
const longestName = 200;

const markOf = (repository: string, { uuid, name }: PointPlace, user: string): string =>
  join(repository, folderName, `${user}_${uuid}_${name}`);

/**
 * Undefined if there is none. Empty for a file that Minime cannot have written: its name still protects the point,
 * which is then listed as used by the VM with that UUID.
 */
async function readMark(path: string): Promise<string | undefined> {
  try {
    return (await readWithin(path, limits.repositoryMark)).toString();
  } catch (error) {
    if (isMissing(error)) return undefined;
    if (error instanceof MinimeError && error.kind === 'storage') return '';
    throw error;
  }
}

/** See `Repository.noteUse`. `repository`: its folder. */
export async function noteUse(repository: string, at: PointPlace, user: PointUse['user']): Promise<boolean> {
  const mark = markOf(repository, at, user.uuid);
  const text = `${user.name}\n${user.cluster === undefined ? '' : JSON.stringify(user.cluster)}`;
  const before = await readMark(mark);
  if (before === text) return false;
  try {
    await makeFolders(repository, dirname(mark));
    await writeAtomically(mark, text);
    return before === undefined;
  } catch (error) {
    // The point is protected all the same, and a repository that is full must not keep the VM from its own disks.
    if (before !== undefined || (error as NodeJS.ErrnoException).code === 'EROFS') return false;
    throw error;
  }
}

export const endUse = (repository: string, at: PointPlace, user: string): Promise<void> =>
  rm(markOf(repository, at, user), { force: true }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EROFS') throw error;
  });

export async function usesIn(repository: string): Promise<PointUse[]> {
  const folder = join(repository, folderName);
  const uses: PointUse[] = [];
  for (const file of await namesIn(folder)) {
    const [userUuid, vm = '', name = ''] = file.split('_');
    const point = join(repository, vm, name);
    const mark = join(folder, file);
    const uuid = vmUuidSchema.safeParse(userUuid).data;
    if (uuid === undefined || pointOfFile(join(point, 'any')) === undefined) continue;
    const [vmName = '', cluster = ''] = ((await readMark(mark)) ?? '').split('\n');
    const user = { uuid, name: vmName.slice(0, longestName) || uuid };
    const of = clusterHostsSchema.safeParse(parseJson(cluster)).data;
    uses.push({ user: of === undefined ? user : { ...user, cluster: of }, point, mark });
  }
  return uses;
}
