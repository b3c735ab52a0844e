import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Writes a file below `folder`. Anything but a text or bytes is written as JSON. */
export function put(folder: string, path: string, content: unknown): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  const isPlain = typeof content === 'string' || content instanceof Buffer;
  writeFileSync(join(folder, path), isPlain ? content : `${JSON.stringify(content, null, 2)}\n`);
}
