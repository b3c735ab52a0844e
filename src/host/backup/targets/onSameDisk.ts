import { realpath } from 'node:fs/promises';
import { type RepositoryView } from '../../../contract/backups/backupStatus.ts';
import { parsePlace } from '../../../contract/backups/repositoryPlace.ts';
import type { SameDisk } from '../../../contract/backups/sameDisk.ts';
import type { Below } from '../../adapters/linux/machine/physicalDisks.ts';
import { mountOf } from '../../util/proc.ts';
import type { Storage } from './openRepository.ts';

/** What else is on the physical disks of this folder. Undefined if it is on no disk of this host. */
export async function onSameDisk(
  { host, images, physicalDisks }: Storage,
  folder: string,
): Promise<SameDisk | undefined> {
  if (physicalDisks === undefined) return undefined;
  const disks = physicalDisks();
  const own = await disks.below(await realpath(images.at(folder)));
  if (own.layers.length === 0 && own.unknown.length === 0) return undefined;
  const unknown = new Set(own.unknown);
  const isShared = (other: Below): boolean => other.layers.some((layer) => own.layers.includes(layer));
  const sharesAny = async (paths: readonly string[]): Promise<boolean> => {
    const all = await Promise.all(paths.map((path) => disks.below(path)));
    if (all.some(isShared)) return true;
    for (const name of all.flatMap((other) => other.unknown)) unknown.add(name);
    return false;
  };
  const system = await sharesAny(['/']);
  const known = await host.hypervisor.vms().catch(() => undefined);
  if (known === undefined) unknown.add('the VMs');
  const vms: string[] = [];
  for (const { name, spec } of known ?? []) {
    const paths: string[] = [];
    for (const { source } of spec.disks.filter(({ device }) => device === 'disk')) {
      if (source?.kind === 'file') paths.push(source.real ?? source.path);
      else if (source?.kind === 'block') paths.push(source.path);
      else if (source !== undefined && source.kind !== 'network') unknown.add(name);
    }
    if (await sharesAny(paths)) vms.push(name);
  }
  return { system, vms, unknown: [...unknown] };
}

/** The device or export that holds this repository, and what else is there. Empty if it is no folder of this host. */
export async function storageOfRepository(
  storage: Storage,
  place: string,
): Promise<Pick<RepositoryView, 'source' | 'sameDisk'>> {
  if (parsePlace(place).kind !== 'folder') return {};
  // The folders of embedded hosts are not where their names say.
  const folder = await realpath(place).catch(() => place);
  return {
    source: mountOf(folder, await storage.host.machine.mounts())?.source,
    sameDisk: await onSameDisk(storage, place).catch((error: unknown) => {
      storage.host.log.warn({ error, place }, 'cannot trace the disks of a repository');
      return { system: false, vms: [], unknown: [place] };
    }),
  };
}
