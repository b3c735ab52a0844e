import fs from 'node:fs/promises';
import { dirname } from 'node:path';

/** For folders that the admin chooses. On Windows, even a recursive `mkdir` fails for the root of a drive. */
export async function ensureFolder(folder: string, mode = 0o777): Promise<void> {
  if (dirname(folder) !== folder) await fs.mkdir(folder, { recursive: true, mode });
}
