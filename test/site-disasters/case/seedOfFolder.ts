import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** A seed that changes with each change to the files of a folder, and is the same in each checkout of them. */
export function seedOfFolder(folder: string): number {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll('\\', '/'))
    // Editors and file managers leave hidden files and backups behind.
    .filter((file) => !/(^|\/)\.|~$/.test(file) && statSync(join(folder, file)).isFile());
  const hash = createHash('sha256');
  for (const file of files.sort()) hash.update(`${file}\0`).update(readFileSync(join(folder, file)));
  return hash.digest().readUInt32BE();
}
