import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Writes a file below `folder`. Anything but a text or bytes is written as JSON. */
export function put(folder: string, path: string, content: unknown): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  const isPlain = typeof content === 'string' || content instanceof Buffer;
  writeFileSync(join(folder, path), isPlain ? content : `${JSON.stringify(content, null, 2)}\n`);
}

/** Without its SSH keys, which a site makes again. */
export function packSite(dataFolder: string, archive: string): void {
  const parts = ['hosts.json', 'embedded/site.json', 'embedded/ports.json', 'embedded/clusters'];
  // The image of a replica is trusted by its time in milliseconds, which only this format keeps.
  const options = ['--format=posix', '--sparse', '--exclude=run'];
  execFileSync('tar', [...options, '-czf', archive, '-C', dataFolder, ...parts]);
}
