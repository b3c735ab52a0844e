import type { z } from 'zod';
import { NewerError, readStored, replaceStored } from '../../contract/stored/stored.ts';
import { writeAtomically } from './atomicFile.ts';
import { readIfExists } from './filesIfThere.ts';
import { parseJson } from './json.ts';

/** `replaceStored` for texts. `before`: undefined if nothing is stored yet. */
export const nextText = <T>(
  before: string | undefined,
  schema: z.ZodType<T>,
  next: T,
  what: string,
): string =>
  JSON.stringify(before === undefined ? next : replaceStored(parseJson(before), schema, next, what));

/** Undefined unless a newer release wrote this text. */
export function newerText(text: string | undefined, schema: z.ZodType, what: string): NewerError | undefined {
  if (text === undefined) return undefined;
  const found = readStored(parseJson(text), schema);
  return found.state === 'newer' ? new NewerError(what, found.cause) : undefined;
}

/** Undefined unless a newer release wrote this file. */
export const newerFile = async (path: string, schema: z.ZodType): Promise<NewerError | undefined> =>
  newerText(await readIfExists(path), schema, path);

/** Writes a file that outlives this program, atomically. Keeps unknown fields, and rejects with `NewerError`. */
export async function writeStored<T>(path: string, schema: z.ZodType<T>, next: T): Promise<void> {
  // A file that cannot be read is replaced.
  const before = await readIfExists(path).catch(() => undefined);
  await writeAtomically(path, `${nextText(before, schema, next, path)}\n`);
}
