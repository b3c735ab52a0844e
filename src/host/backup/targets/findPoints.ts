import type { InPoint } from '../../../contract/backups/pointFiles.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { openRepository, type Storage } from './openRepository.ts';
import type { Source } from './repository/images/readChecked.ts';
import { signingKeys } from './repository/key.ts';
import { type Points, pointsOf } from './repository/points/points.ts';
import type { Repository } from './repository/repository.ts';

/** All restore points of a VM. */
export async function allPoints(
  storage: Storage,
  place: string,
  vm: string,
  anyKey = false,
): Promise<Points & { repository: Repository }> {
  const repository = await openRepository(storage, place);
  const keys = anyKey ? undefined : await signingKeys(storage.host);
  return { repository, ...(await pointsOf(repository, vm, keys)) };
}

/** One restore point of a VM, for reading. Rejects with `not-found`, or with `storage` if it is damaged. */
export async function findSource(
  storage: Storage,
  { folder, vm, point: name }: InPoint,
  anyKey = false,
): Promise<Omit<Source, 'signal'>> {
  const { good: points, bad } = await allPoints(storage, folder, vm, anyKey);
  const point = points.find(({ manifest }) => manifest.name === name);
  if (point !== undefined) return { images: storage.images, points, point };
  throw missing(name, bad.find((each) => each.name === name)?.problem);
}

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
