import type { z } from 'zod';
import { readdir, readFile } from './files.ts';
import { validJson } from './validJson.ts';

export const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT';

/** Empty if there is no such folder. */
export const namesIn = (folder: string): Promise<string[]> =>
  readdir(folder).catch((error: unknown) => {
    if (isMissing(error)) return [];
    throw error;
  });

/** Undefined if there is no such file. */
export const readIfExists = (path: string): Promise<string | undefined> =>
  readFile(path, 'utf8').catch((error: unknown) => {
    if (isMissing(error)) return undefined;
    throw error;
  });

/** Reads a JSON file. Undefined if there is none, or if its content does not match. */
export async function readJsonIfExists<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  const text = await readIfExists(path);
  return text === undefined ? undefined : validJson(text, schema);
}
