import { z } from 'zod';
import { parseJson } from '../../../../util/json.ts';
import { type ReadableRepository, readNote } from '../repository.ts';
import { isLost } from '../trouble.ts';
import type { PointPlace } from './manifest.ts';
import { writeJsonNote } from './storedNote.ts';

/**
 * Stored beside the signed files of a point, but not signed: whoever changes it can at most make the next
 * backup larger, or hide damage until the next verification.
 */
const fileName = 'verified.json';

const verifiedSchema = z.object({
  /** Unix milliseconds. */
  at: z.number(),
  /** Empty if every byte was what had been backed up. */
  problems: z.array(z.string()),
  /** Disks whose data is damaged. The next point does not build on them. */
  damaged: z.array(z.string()).default([]),
});
export type Verified = z.infer<typeof verifiedSchema>;

/** Undefined if the point was never verified, or the file cannot be read: the point itself may still be good. */
export async function readVerified(
  repository: Pick<ReadableRepository, 'read'>,
  at: PointPlace,
): Promise<Verified | undefined> {
  const bytes = await readNote(repository, at, fileName).catch((error: unknown) => {
    if (isLost(error)) throw error;
    return undefined;
  });
  return bytes === undefined ? undefined : verifiedSchema.safeParse(parseJson(bytes.toString())).data;
}

export const noteVerified = (
  repository: ReadableRepository,
  at: PointPlace,
  verified: Verified,
): Promise<void> =>
  writeJsonNote(repository, at, { name: fileName, schema: verifiedSchema, value: verified });
