import { MinimeError } from '../../../../../contract/errors.ts';
import type { SigningKeys } from '../key.ts';
import type { Repository } from '../repository.ts';
import { isLost } from '../trouble.ts';
import { type PointPlace, sign } from './manifest.ts';
import { readPoint } from './points.ts';

/**
 * True if the manifest is valid but signed with another key: the point comes from another cluster, or from
 * this one before it was deployed again.
 */
async function isForeign(repository: Repository, place: PointPlace, keys: SigningKeys): Promise<boolean> {
  const isReadable = async (by: SigningKeys | undefined): Promise<boolean> => {
    try {
      await readPoint(repository, place, by);
      return true;
    } catch (error) {
      // A storage failure says nothing about the point.
      const { code } = error as NodeJS.ErrnoException;
      const isOfPoint = error instanceof MinimeError ? !isLost(error) : code === 'ENOENT' || code === 'ELOOP';
      if (!isOfPoint) throw error;
      return false;
    }
  };
  return !(await isReadable(keys)) && (await isReadable(undefined));
}

/** Concurrent reads, since the repository may be far away. */
const parallel = 16;

/**
 * Number of VMs with restore points signed with another key. Checks only the first and the last point of
 * each.
 */
export async function foreignVms(repository: Repository, keys: SigningKeys): Promise<number> {
  const left = await repository.vms();
  let count = 0;
  const work = async (): Promise<void> => {
    for (let uuid = left.pop(); uuid !== undefined; uuid = left.pop()) {
      const names = await repository.pointNames(uuid);
      for (const name of new Set([names[0], names.at(-1)])) {
        if (name === undefined || !(await isForeign(repository, { uuid, name }, keys))) continue;
        count++;
        break;
      }
    }
  };
  await Promise.all(Array.from({ length: parallel }, work));
  return count;
}

export interface Part {
  /** The last VM that the previous call completed. */
  after?: string | undefined;
  /** Called after each VM. False ends this call. */
  shouldContinue: () => boolean;
}

/**
 * Signs restore points that another key has signed, so that this cluster can restore them and build on them.
 * Their content is still checked against the manifest whenever it is read. Resolves with the last VM
 * completed as `after`, null if nothing is left.
 */
export async function trustAll(
  repository: Repository,
  keys: SigningKeys,
  { after = '', shouldContinue }: Part,
): Promise<{ trusted: number; after: string | null }> {
  let trusted = 0;
  for (const uuid of (await repository.vms()).filter((each) => each > after)) {
    for (const name of await repository.pointNames(uuid)) {
      const at = { uuid, name };
      if (!(await isForeign(repository, at, keys))) continue;
      const signature = `${sign(await repository.read(at, 'manifest.json'), keys[0])}\n`;
      await repository.note(at, 'manifest.hmac', Buffer.from(signature));
      trusted++;
    }
    if (!shouldContinue()) return { trusted, after: uuid };
  }
  return { trusted, after: null };
}
