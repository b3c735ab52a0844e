import { MinimeError } from '../../../../contract/errors.ts';
import { openForReading, type Storage } from '../../../backup/targets/openRepository.ts';
import { signingKeys } from '../../../backup/targets/repository/key.ts';
import {
  type BadPoint,
  type Point,
  type Points,
  pointsOf,
  restorable,
  unfinishedOf,
} from '../../../backup/targets/repository/points/points.ts';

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
  const repository = await openForReading(storage, place);
  const keys = anyKey === true ? undefined : await signingKeys(storage.host);
  const all: Points[] = [];
  for (const uuid of await repository.vms()) all.push(await pointsOf(repository, uuid, keys));
  const found = all.filter((points) => vm === undefined || isOf(vm, points));
  if (vm === undefined || found.length > 0) return found;
  throw new MinimeError({ kind: 'not-found', message: `${repository.name} has no restore point of ${vm}.` });
}

const isOf = (vm: string, { good, bad, leaving = [] }: Points): boolean =>
  [...good, ...leaving].some(({ manifest }) => manifest.vm.uuid === vm || manifest.vm.name === vm) ||
  bad.some(({ uuid, vmName }) => uuid === vm || vmName === vm);

const uuidOf = ({ good, bad, leaving = [] }: Points): string | undefined =>
  (good[0] ?? leaving[0])?.manifest.vm.uuid ?? bad[0]?.uuid;

/** All points of one VM. Of several that had this name, the one that has it on this host now; otherwise rejects with `invalid-input`. */
export async function findVm(storage: Storage, options: FindOptions, vm: string): Promise<Points> {
  const all = await findPoints(storage, options, vm);
  // A repository can be read on a machine without libvirt.
  const here = all.length === 1 ? [] : await storage.host.hypervisor.vms().catch(() => []);
  const present = here.find(({ name }) => name === vm);
  const found = all.find((points) => all.length === 1 || uuidOf(points) === present?.uuid);
  if (found === undefined) throw ambiguous(vm, all);
  return found;
}

/** One point of a VM, with all points of that VM, since it may build on them. Without `name`: the latest, and never an older one instead. */
export async function findPoint(
  storage: Storage,
  options: FindOptions,
  vm: string,
  name: string | undefined,
): Promise<{ point: Point; points: readonly Point[] }> {
  const all = await findVm(storage, options, vm);
  const { good, bad } = restorable(all);
  const last = good.at(-1)?.manifest;
  const isLater = (each: BadPoint): boolean =>
    last === undefined || (each.number === 0 ? each.name > last.name : each.number > last.number);
  const unusable = name === undefined ? bad.findLast(isLater) : bad.find((each) => each.name === name);
  if (unusable !== undefined) {
    const earlier =
      name === undefined && last !== undefined
        ? `The latest usable one is older: --point ${last.name}`
        : undefined;
    const remedy = [unusable.remedy, earlier].filter(Boolean).join(' ') || undefined;
    throw new MinimeError({
      kind: 'storage',
      message: unusable.problem,
      cause: earlier && `It is the latest one of ${vm}, from ${unusable.name}.`,
      remedy,
    });
  }
  const point = good.find(({ manifest }) => manifest.name === (name ?? last?.name));
  if (point !== undefined) return { point, points: all.good };
  if (name !== undefined)
    throw new MinimeError({ kind: 'not-found', message: `There is no restore point ${name} of ${vm}.` });
  throw new MinimeError({
    kind: 'not-found',
    message: `${vm} has no restore point.`,
    ...(unfinishedOf(all).length > 0 && {
      cause: 'Its first backup has not ended.',
      remedy: 'Back it up. That goes on from what is stored.',
    }),
  });
}

const ambiguous = (vm: string, all: readonly Points[]): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `Several VMs were called ${vm}.`,
    remedy: `Name the one you mean by its uuid: ${all.map((points) => `${uuidOf(points)} (last restore point ${points.good.at(-1)?.manifest.name ?? points.bad.at(-1)?.name})`).join(', ')}.`,
  });
