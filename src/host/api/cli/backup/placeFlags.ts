import { resolve } from 'node:path';
import { type DiskPlace, diskPlaceSchema } from '../../../../contract/backups/volumes.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Host } from '../../../host.ts';

export interface PlaceFlags {
  into?: string;
  pool?: string[];
  device?: string[];
}

/** Reads where the disks of a restore go. `targets`: the disks that are restored. */
export async function placesOf(
  { volumes }: Pick<Host, 'volumes'>,
  { into, pool = [], device = [] }: PlaceFlags,
  targets: readonly string[],
): Promise<{ folder: string | undefined; places: DiskPlace[] }> {
  const path = into && resolve(into);
  // Admins try `--into` with a device first.
  const isDevice = path?.startsWith('/dev/') === true && (await volumes?.facts(path)) !== undefined;
  const devices = [...device, ...(isDevice ? [path] : [])].map((given) => {
    const { disk, value } = split(given);
    if (disk !== undefined || targets.length === 1)
      return checked(given, { disk: disk ?? targets[0], device: value });
    throw new MinimeError({
      kind: 'invalid-input',
      message: `It is not clear which disk is to overwrite ${value}: ${targets.join(', ')}.`,
      remedy: `Name it, e.g. --device ${targets[0]}=${value}`,
    });
  });
  const pools = pool.map((given) => checked(given, { disk: split(given).disk, pool: split(given).value }));
  return { folder: isDevice ? undefined : path, places: [...devices, ...pools] };
}

function split(given: string): { disk: string | undefined; value: string } {
  const [, disk, value = given] = /^([a-z0-9]+)=(.*)$/s.exec(given) ?? [];
  return { disk, value };
}

function checked(given: string, place: object): DiskPlace {
  const { data } = diskPlaceSchema.safeParse(place);
  if (data !== undefined) return data;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `"${given}" names no ${'device' in place ? 'device below /dev' : 'storage pool'}.`,
    remedy: 'Use e.g. --device vda=/dev/vg0/new or --pool vg0. For a file, name its folder with --into.',
  });
}
