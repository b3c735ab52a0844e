import { type z } from 'zod';
import { timeOf } from '../../../../../contract/backups/retention.ts';
import { mostObjects, type SiteRecord, siteRecordSchema } from '../../../../../contract/backups/site.ts';
import {
  type StoredObject,
  storedObjectSchema,
} from '../../../../adapters/linux/libvirt/objects/harmless.ts';
import { parseJson } from '../../../../util/json.ts';
import { isLost } from '../trouble.ts';
import { type Point, pointFiles, readPointFile } from './points.ts';

/**
 * What a new host needs beside the VM. As files of each point, they are signed and never overwritten, and also earlier
 * releases copy and store them.
 */
export const siteFiles = { site: 'site.json', objects: 'libvirt.json' } as const;

/** The other files of a point. Damage to what it says of the site must not cost the VM. */
export function filesOfVm(point: Point): ReturnType<typeof pointFiles> {
  const files = point.manifest.files.filter(
    ({ path }) => path !== siteFiles.site && path !== siteFiles.objects,
  );
  return pointFiles({ ...point, manifest: { ...point.manifest, files } });
}

/** Undefined if the point lacks the file, or if it is damaged. A VM comes back without it. */
async function read<T>(point: Point, name: string, schema: z.ZodType<T>): Promise<T | undefined> {
  const file = point.manifest.files.find(({ path }) => path === name);
  if (file === undefined) return undefined;
  try {
    return schema.safeParse(parseJson((await readPointFile(point, name, file.sha256)).toString())).data;
  } catch (error) {
    if (isLost(error)) throw error;
    return undefined;
  }
}

export const objectsOf = async (point: Point): Promise<StoredObject[]> =>
  (await read(point, siteFiles.objects, storedObjectSchema.array().max(mostObjects))) ?? [];

const mostSites = 16;

/** The latest record of each site that made these points, latest first. */
export async function sitesOf(points: readonly Point[]): Promise<SiteRecord[]> {
  const sites = new Map<string | undefined, SiteRecord>();
  for (const point of [...points].sort(
    (one, other) => timeOf(other.manifest.name) - timeOf(one.manifest.name),
  )) {
    const owner = point.manifest.madeBy?.cluster;
    if (sites.has(owner) || sites.size === mostSites) continue;
    const site = await read(point, siteFiles.site, siteRecordSchema);
    if (site !== undefined) sites.set(owner, site);
  }
  return [...sites.values()];
}
