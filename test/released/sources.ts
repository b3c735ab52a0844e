import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/build/targets.ts';

/** The source files of the product, without tests. */
export const productSources = (): { path: string; text: string }[] =>
  ['src', 'electron', 'scripts']
    .flatMap((top) =>
      readdirSync(join(root, top), { recursive: true, encoding: 'utf8' }).map((path) => join(top, path)),
    )
    .filter((path) => /\.(tsx?|mjs)$/.test(path) && !/\.test\.|[\\/](testing|release)[\\/]/.test(path))
    .map((path) => ({ path: join(root, path), text: readFileSync(join(root, path), 'utf8') }));
