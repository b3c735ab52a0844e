import { realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';

const SETUID = 0o4000;

/**
 * The commands that let Electron set up its sandbox where user namespaces are restricted, as on Ubuntu since 24.04.
 * Null if this runtime has no helper for that, or if the helper already has its rights.
 */
export function sandboxAdvice(runtime: string): string | null {
  const helper = join(dirname(realpathSync(runtime)), 'chrome-sandbox');
  const file = statSync(helper, { throwIfNoEntry: false });
  if (file === undefined || (file.uid === 0 && (file.mode & SETUID) !== 0)) return null;
  const quoted = `'${helper.replaceAll("'", String.raw`'\''`)}'`;
  return [
    "To get the Electron window, give its sandbox's helper the rights that it needs, and start Minime again:",
    `  sudo chown root:root ${quoted}`,
    `  sudo chmod 4755 ${quoted}`,
    'Ubuntu needs this since 24.04. Repeat it whenever Electron has been installed anew.',
  ].join('\n');
}
