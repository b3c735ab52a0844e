import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { z } from 'zod';
import { openJsonFile } from '../files/jsonFile.ts';

const fileSchema = z.object({ format: z.literal(1), secrets: z.record(z.string(), z.base64()) });

/** The file of the secrets that Electron's `safeStorage` has encrypted. */
export interface Ciphertexts {
  dataFolder: string;
  path: string;
  /** In base64, by name of the secret. */
  byName: Map<string, string>;
  save(): Promise<void>;
}

/** Null if the file is newer or cannot be read: the console works without it. */
export async function openCiphertexts(dataFolder: string, logger: Logger): Promise<Ciphertexts | null> {
  const path = join(dataFolder, 'electron', 'secrets.json');
  try {
    const { file, value, notice, isNewer } = await openJsonFile<z.infer<typeof fileSchema>>(path, {
      schema: fileSchema,
      fallback: { format: 1, secrets: {} },
      now: Date.now(),
    });
    if (notice !== undefined) logger.warn(notice, 'stored secrets are not used');
    if (isNewer) return null;
    const byName = new Map(Object.entries(value.secrets));
    return {
      dataFolder,
      path,
      byName,
      save: () => file.write({ format: 1, secrets: Object.fromEntries(byName) }),
    };
  } catch (error) {
    // If the whole data folder is unusable, the core reports that.
    if (existsSync(path)) logger.warn({ err: error }, 'stored secrets are not used');
    return null;
  }
}
