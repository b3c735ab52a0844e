import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

function unlessFailing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/**
 * libvirt saves a VM's definition again after each backup, unchanged. Returns a test for each event of a file in its
 * folder of definitions: true if it has the same text as before. Its reads block, so that no change is reported late.
 */
export function rewritesIn(folder: string): (file: string) => boolean {
  const textOf = (file: string): string | undefined =>
    unlessFailing(() => readFileSync(join(folder, file), 'utf8'));
  const files = unlessFailing(() => readdirSync(folder)) ?? [];
  const texts = new Map(files.filter((file) => file.endsWith('.xml')).map((file) => [file, textOf(file)]));
  return (file) => {
    if (!file.endsWith('.xml')) return false;
    const [before, now] = [texts.get(file), textOf(file)];
    if (now === undefined) texts.delete(file);
    else texts.set(file, now);
    return now !== undefined && now === before;
  };
}
