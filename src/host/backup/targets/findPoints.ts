import type { InPoint } from '../../../contract/backups/pointFiles.ts';
import { isVaultPlace } from '../../../contract/backups/vault.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { openForReading, type Storage } from './openRepository.ts';
import type { Source } from './repository/images/readChecked.ts';
import { signingKeys } from './repository/key.ts';
import { type Points, pointsOf } from './repository/points/points.ts';
import { type ReadableRepository, type Repository } from './repository/repository.ts';

/** All restore points of a VM. */
export async function allPoints(
  storage: Storage,
  place: string,
  vm: string,
): Promise<Points & { repository: ReadableRepository }> {
  const repository = await openForReading(storage, place);
  return { repository, ...(await pointsOf(repository, vm, await signingKeys(storage.host))) };
}

/** One restore point of a VM, for reading. Rejects with `not-found`, or with `storage` if it is damaged. */
export async function findSource(
  storage: Storage,
  { folder, vm, point: name }: InPoint,
  anyKey = false,
): Promise<Omit<Source, 'signal'>> {
  const repository = await openForReading(storage, folder);
  const keys = anyKey ? undefined : await signingKeys(storage.host);
  const { good: points, bad } = await pointsOf(repository, vm, keys);
  const point = points.find(({ manifest }) => manifest.name === name);
  if (point !== undefined) return { images: storage.images, points, point };
  throw missing(name, bad.find((each) => each.name === name)?.problem);
}

/** The bytes that a vault stores of the VMs whose points were listed through this object. Undefined for a repository. */
export const storedInVault = async (
  repository: ReadableRepository & Partial<Pick<Repository, 'room'>>,
): Promise<number | undefined> =>
  isVaultPlace(repository.name) ? (await repository.room?.())?.size : undefined;

export const missing = (name: string, problem: string | undefined): MinimeError =>
  new MinimeError(
    problem === undefined
      ? {
          kind: 'not-found',
          message: `There is no restore point ${name} of this VM.`,
          remedy: 'It may have been deleted since.',
        }
      : { kind: 'storage', message: problem },
  );
