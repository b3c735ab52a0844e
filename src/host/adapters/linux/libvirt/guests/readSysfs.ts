import { readFileSync } from 'node:fs';

/** Undefined if the kernel gives no value, as for a device that has just gone. */
export function readSysfs(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return undefined;
  }
}
