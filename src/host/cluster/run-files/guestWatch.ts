import { join } from 'node:path';
import { z } from 'zod';
import { MinimeError } from '../../../contract/errors.ts';
import { guestWatchSchema } from '../../../contract/vm/guestWatch.ts';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { readIfExists, readJsonIfExists } from '../../util/filesIfThere.ts';

export const guestWatchFile = 'guest-watch.json';

/** By UUID. With `run` and `hasAnswered`, the next agent watches a guest that has died between the two. */
const notesSchema = z.record(
  z.string(),
  z.object({ run: z.string().optional(), hasAnswered: z.boolean(), shown: guestWatchSchema }),
);
export type GuestNotes = z.infer<typeof notesSchema>;

export const readGuestNotes = async (host: Host): Promise<GuestNotes> =>
  (await readJsonIfExists(join(host.paths.run, guestWatchFile), notesSchema)) ?? {};

const screenPath = (host: Host, uuid: string): string => join(host.paths.run, 'guest-screens', uuid);

/** A screen may show secrets, so only root can enter the folder. */
export const keepScreen = (host: Host, uuid: string, png: Buffer): Promise<void> =>
  writeUntilReboot(screenPath(host, uuid), png.toString('base64'), 0o700);

export const forgetScreen = (host: Host, uuid: string): Promise<void> =>
  rm(screenPath(host, uuid), { force: true });

export async function readLastScreen(host: Host, uuid: string): Promise<{ png: string }> {
  const png = await readIfExists(screenPath(host, uuid));
  if (png !== undefined) return { png };
  throw new MinimeError({
    kind: 'not-found',
    message: 'This host has no picture of that screen.',
    cause: 'A host keeps the picture of a dead guest until it boots, or the VM leaves it.',
  });
}
