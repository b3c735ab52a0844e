import { MinimeError } from '../../../../contract/errors.ts';
import { openRepository, type Storage } from '../../../backup/targets/openRepository.ts';
import { signingKeys } from '../../../backup/targets/repository/key.ts';
import { type Point, type Points, pointsOf } from '../../../backup/targets/repository/points/points.ts';

export interface FindOptions {
  repository: string;
  anyKey?: boolean;
}

/**
 * Points of the VMs with this name or UUID; without `vm`, of all VMs. Rejects with `not-found` if there are
 * none.
 */
export async function findPoints(
  storage: Storage,
  { repository: place, anyKey }: FindOptions,
  vm?: string,
): Promise<Points[]> {
  const repository = await openRepository(storage, place);
  const keys = anyKey === true ? undefined : await signingKeys(storage.host);
  const all: Points[] = [];
  for (const uuid of await repository.vms()) all.push(await pointsOf(repository, uuid, keys));
  const found = all.filter((points) => vm === undefined || isOf(vm, points));
  if (vm === undefined || found.length > 0) return found;
  throw new MinimeError({ kind: 'not-found', message: `${repository.name} has no restore point of ${vm}.` });
}

const isOf = (vm: string, { good, bad }: Points): boolean =>
  good.some(({ manifest }) => manifest.vm.uuid === vm || manifest.vm.name === vm) ||
  bad.some(({ uuid }) => uuid === vm);

/** All points of one VM. Rejects with `invalid-input` if several VMs have that name. */
export async function findVm(storage: Storage, options: FindOptions, vm: string): Promise<Points> {
  const [found, ...others] = await findPoints(storage, options, vm);
  if (found === undefined || others.length > 0) throw ambiguous(vm);
  return found;
}

/** One point of a VM, with all points of that VM, since it may build on them. Without `name`: the latest. */
export async function findPoint(
  storage: Storage,
  options: FindOptions,
  vm: string,
  name: string | undefined,
): Promise<{ point: Point; points: readonly Point[] }> {
  const { good, bad } = await findVm(storage, options, vm);
  const point = name === undefined ? good.at(-1) : good.find(({ manifest }) => manifest.name === name);
  if (point !== undefined) return { point, points: good };
  const damaged = name === undefined ? bad.at(-1) : bad.find((each) => each.name === name);
  throw new MinimeError(
    damaged === undefined
      ? { kind: 'not-found', message: `There is no restore point ${name ?? ''} of ${vm}.` }
      : { kind: 'storage', message: damaged.problem },
  );
}

const ambiguous = (vm: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `Several VMs were called ${vm}.`,
    remedy: 'Name the one you mean by its uuid: "vmcl backup list" with --json shows them.',
  });
