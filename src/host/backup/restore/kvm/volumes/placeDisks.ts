import { basename, dirname } from 'node:path';
import type { DiskPlace } from '../../../../../contract/backups/volumes.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { formatBytes } from '../../../../../util/words.ts';
import { pathOf } from '../../../../adapters/linux/libvirt/definitions/disk.ts';
import type { Host } from '../../../../host.ts';
import type { VmSource } from '../../../../ports/hypervisor.ts';
import type { Pool } from '../../../../ports/volumes.ts';
import type { ManifestDisk } from '../../../targets/repository/points/manifest.ts';
import type { DiskFile } from '../../diskFiles.ts';
import { claimedElsewhere, contentOfDevice, freeDevice, volumesOf } from './freeDevice.ts';
import { holdsFiles, makesDevices, newVolume, usablePool, volumeBytes } from './newVolume.ts';
import { removeUnfinished } from './unfinished.ts';

/** Where one disk goes. */
export type Destination = { folder: string } | { pool: string } | { device: string };

export interface Placing {
  /** The VM after which new volumes are named. */
  name: string;
  disks: readonly ManifestDisk[];
  places: readonly DiskPlace[] | undefined;
  /** Where a disk goes that the admin has given no place. */
  byDefault: (disk: ManifestDisk) => Promise<Destination>;
  inFolder: (disk: ManifestDisk, folder: string) => Promise<DiskFile>;
}

export interface Placed {
  files: DiskFile[];
  /** What is created, and what is overwritten, in sentences. */
  notes: string[];
}

/** Chooses the file, new volume or device of each disk, and rejects if one cannot take it. It creates nothing. */
export async function placeDisks(host: Host, placing: Placing): Promise<Placed> {
  const { name, disks, places = [], byDefault, inFolder } = placing;
  mustBeClear(places, disks);
  const placer = new Placer(host);
  for (const disk of disks) {
    const to: Destination =
      places.find((place) => place.disk === disk.target) ??
      places.find((place) => place.disk === undefined) ??
      (await byDefault(disk));
    if ('device' in to) await placer.onDevice(disk, to.device);
    else if ('folder' in to) placer.files.push(await inFolder(disk, to.folder));
    else {
      const pool = usablePool(await volumesOf(host).pools(), to.pool);
      if (holdsFiles(pool)) placer.files.push({ ...(await inFolder(disk, pool.folder)), pool: pool.name });
      else await placer.inPool(disk, pool, `${name}-${disk.target}`);
    }
  }
  return { files: placer.files, notes: placer.notes };
}

function mustBeClear(places: readonly DiskPlace[], disks: readonly ManifestDisk[]): void {
  const targets = disks.map(({ target }) => target);
  for (const [index, { disk }] of places.entries()) {
    const isTwice = places.findIndex((other) => other.disk === disk) !== index;
    if (!isTwice && (disk === undefined || targets.includes(disk))) continue;
    throw new MinimeError({
      kind: 'invalid-input',
      message: isTwice
        ? `More than one place is named for ${disk ?? 'all disks'}.`
        : `A place is named for ${disk}, but no such disk is restored.`,
      remedy: `Name at most one for each of these: ${targets.join(', ')}.`,
    });
  }
}

class Placer {
  readonly files: DiskFile[] = [];
  readonly notes: string[] = [];
  readonly #host: Host;
  /** What each pool has left, and the names that are taken, after the volumes that are planned so far. */
  readonly #pools = new Map<string, { free: number; taken: string[] }>();
  readonly #numbers = new Set<string>();

  constructor(host: Host) {
    this.#host = host;
  }

  async onDevice(disk: ManifestDisk, path: string): Promise<void> {
    const volumes = volumesOf(this.#host);
    const { number, size, unasked } = await freeDevice(this.#host, path, disk);
    if (this.#numbers.has(number))
      throw new MinimeError({
        kind: 'invalid-input',
        message: `${path} is named for two disks.`,
        remedy: 'Give each disk a device of its own.',
      });
    this.#numbers.add(number);
    const claimed = await volumes.claim(path);
    if (claimed === undefined) throw claimedElsewhere(path);
    await claimed.close();
    const content = await contentOfDevice(volumes, path);
    const device = { number, holdsData: content !== undefined };
    this.files.push({ disk, path, format: 'raw', device });
    this.notes.push(
      `${disk.target} overwrites all of ${path} (${formatBytes(size)}), which ${content === undefined ? 'seems to be empty' : `holds ${content}`}. That cannot be undone.`,
      ...(size > disk.size ? [`${disk.target} had ${formatBytes(disk.size)}. The rest becomes zeros.`] : []),
      ...unasked,
    );
  }

  async inPool(disk: ManifestDisk, pool: Pool, wanted: string): Promise<void> {
    const left = this.#pools.get(pool.name) ?? (await this.#read(pool.name));
    const bytes = volumeBytes(disk.size);
    if (left.free < bytes)
      throw new MinimeError({
        kind: 'storage',
        message: `The storage pool ${pool.name} has ${formatBytes(left.free)} left, and ${disk.target} needs ${formatBytes(bytes)}.`,
        remedy: 'Nothing was changed. Make room there, or choose another pool, a device or a folder.',
      });
    const { name, path } = newVolume(pool, wanted, left.taken);
    this.#pools.set(pool.name, { free: left.free - bytes, taken: [...left.taken, name] });
    this.files.push({ disk, path, format: 'raw', pool: pool.name, device: { newVolume: name } });
    this.notes.push(
      `${disk.target} becomes the new volume ${name} of the pool ${pool.name} (${formatBytes(bytes)}).`,
    );
  }

  /** What an interrupted restore has left must not take the room of this one. */
  async #read(pool: string): Promise<{ free: number; taken: string[] }> {
    const volumes = volumesOf(this.#host);
    const found = await volumes.refresh(pool);
    const now = (await removeUnfinished(this.#host, pool, found.volumes))
      ? await volumes.refresh(pool)
      : found;
    // A VM may still name a volume that was deleted, and would start with the new one.
    const named = (await this.#host.hypervisor.vms())
      .flatMap(({ spec }) => spec.disks)
      .flatMap(({ source }) => (source?.kind === 'volume' ? source.volume : basename(pathOf(source) ?? '')));
    return { free: now.free, taken: [...now.volumes.map(({ name }) => name), ...named] };
  }
}

/** The pools in which a restore can create block devices. A host may lack libvirt's driver for storage, and so have none. */
export async function devicePools({ volumes, log }: Host): Promise<Pool[] | undefined> {
  const pools = await volumes?.pools().catch((error: unknown) => {
    log.warn({ error }, 'cannot list the storage pools');
    return [];
  });
  return pools?.filter((pool) => pool.isActive && makesDevices(pool));
}

/** The active pool in which a disk has, or had, its block device. */
export async function poolOf(host: Host, source: VmSource | undefined): Promise<string | undefined> {
  const { volumes } = host;
  if (volumes === undefined || (source?.kind !== 'block' && source?.kind !== 'volume')) return undefined;
  const pools = (await devicePools(host)) ?? [];
  if (source.kind === 'volume') return pools.find(({ name }) => name === source.pool)?.name;
  const byFolder = pools.find(({ disk, folder }) => disk === undefined && folder === dirname(source.path));
  if (byFolder !== undefined) return byFolder.name;
  // The definition may name the volume by another of its paths, such as that in /dev/mapper.
  const number = (await volumes.facts(source.path))?.number;
  for (const { name } of number === undefined ? [] : pools)
    for (const { path } of (await volumes.refresh(name)).volumes)
      if ((await volumes.facts(path))?.number === number) return name;
  return undefined;
}
