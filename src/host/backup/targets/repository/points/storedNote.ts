import type { z } from 'zod';
import { nextText } from '../../../../util/storedFile.ts';
import { type Note, type ReadableRepository, readNote } from '../repository.ts';
import { isLost } from '../trouble.ts';
import type { PointPlace } from './manifest.ts';

/** Writes a JSON note of a point. Keeps unknown fields, and rejects with `NewerError`. */
export async function writeJsonNote<T>(
  repository: ReadableRepository,
  at: PointPlace,
  { name, schema, value }: { name: Note; schema: z.ZodType<T>; value: T },
): Promise<void> {
  const before = await readNote(repository, at, name).catch((error: unknown) => {
    if (isLost(error)) throw error;
    return undefined;
  });
  const text = nextText(before?.toString(), schema, value, `${name} of the restore point ${at.name}`);
  await repository.note(at, name, Buffer.from(`${text}\n`));
}
