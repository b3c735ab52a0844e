import { join } from 'node:path';
import { z } from 'zod';
import {
  type KnownPoints,
  knownPointsSchema,
  repositoryIdSchema,
  vmsPerCall,
} from '../../../contract/backups/knownPoints.ts';
import { vmUuidSchema } from '../../../contract/vm/vm.ts';
import type { Host } from '../../host.ts';
import { mkdir } from '../../util/files.ts';
import { namesIn, readJsonIfExists } from '../../util/filesIfThere.ts';
import { writeStored } from '../../util/storedFile.ts';
import { merged, noPoints, tidied } from './record.ts';

/*
 * This host's copy of the record of points: a small file for each repository and VM. `repository` is always
 * an ID.
 */

const rootOf = (host: Host): string => join(host.paths.state, 'known-points');
const folderOf = (host: Host, repository: string): string =>
  join(rootOf(host), repositoryIdSchema.parse(repository));
const fileOf = (host: Host, repository: string, uuid: string): string =>
  join(folderOf(host, repository), `${vmUuidSchema.parse(uuid)}.json`);

/** A damaged file counts as empty: the repository and the other hosts fill it again. */
export const readKnownPoints = async (host: Host, repository: string, uuid: string): Promise<KnownPoints> =>
  (await readJsonIfExists(fileOf(host, repository, uuid), knownPointsSchema)) ?? noPoints(uuid);

export async function knownVms(host: Host, repository: string): Promise<string[]> {
  const names = (await namesIn(folderOf(host, repository))).map((name) => name.replace(/\.json$/, ''));
  return names.filter((name) => vmUuidSchema.safeParse(name).success).sort();
}

/**
 * Resolves with the new record. If that cannot be saved, it does so all the same: the other hosts may have
 * room for it. Most calls change nothing, and take no lock.
 */
export async function changeKnownPoints(
  host: Host,
  repository: string,
  uuid: string,
  change: (record: KnownPoints) => KnownPoints,
): Promise<KnownPoints> {
  const next = (record: KnownPoints): KnownPoints => tidied(change(record), Math.floor(host.clock.now()));
  const before = await readKnownPoints(host, repository, uuid);
  let after = next(before);
  if (JSON.stringify(after) === JSON.stringify(before)) return after;
  await host
    .exclusively('known-points', async () => {
      after = next(await readKnownPoints(host, repository, uuid));
      await mkdir(folderOf(host, repository), { recursive: true, mode: 0o700 });
      await writeStored(fileOf(host, repository, uuid), knownPointsSchema, after);
    })
    .catch((error: unknown) => host.log.warn({ error, uuid }, 'cannot save which restore points exist'));
  return after;
}

export async function mergeKnownPoints(
  host: Host,
  repository: string,
  vms: readonly KnownPoints[],
): Promise<void> {
  for (const vm of vms) await changeKnownPoints(host, repository, vm.uuid, (own) => merged(own, vm));
}

/** The next records in the order of their UUIDs. Empty after the last. */
export async function listKnownPoints(host: Host, repository: string, after = ''): Promise<KnownPoints[]> {
  const uuids = (await knownVms(host, repository)).filter((uuid) => uuid > after).slice(0, vmsPerCall);
  return await Promise.all(uuids.map((uuid) => readKnownPoints(host, repository, uuid)));
}

const placeSchema = z.object({
  /** Of the repository that this host has last seen there. */
  id: repositoryIdSchema,
  /** What was mounted there then. Absent if this host cannot see that. */
  source: z.string().optional(),
  /** Of those before it, such as disks that take turns. */
  formerIds: z.array(z.string()).optional(),
});
export type KnownPlace = z.infer<typeof placeSchema>;

const placesSchema = z.object({ places: z.record(z.string(), placeSchema) });
const placesFile = (host: Host): string => join(rootOf(host), 'places.json');

/**
 * By the folder or address in the settings. They are this host's own: hosts may mount different things there.
 */
export const readKnownPlaces = async (host: Host): Promise<Record<string, KnownPlace>> =>
  (await readJsonIfExists(placesFile(host), placesSchema))?.places ?? {};

/** Never rejects: a full disk must not keep a loss from being reported. */
export async function saveKnownPlace(host: Host, folder: string, place: KnownPlace): Promise<void> {
  await host
    .exclusively('known-points', async () => {
      const places = { ...(await readKnownPlaces(host)), [folder]: place };
      await mkdir(rootOf(host), { recursive: true, mode: 0o700 });
      await writeStored(placesFile(host), placesSchema, { places });
    })
    .catch((error: unknown) =>
      host.log.warn({ error, folder }, 'cannot save which repository is in a folder'),
    );
}
