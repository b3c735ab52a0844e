import { cpSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';

const notCopied = new Set(['node_modules', 'out', 'dist', 'release']);

/** Copies the project to a temporary folder, which is removed when this process ends. */
export function copyProject(root: string): string {
  const copy = realpathSync(mkdtempSync(join(tmpdir(), 'minime-mutations-')));
  process.once('exit', () => rmSync(copy, { recursive: true, force: true, maxRetries: 3 }));
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => process.exit(128 + constants.signals[signal]));

  // A link that was copied as a link would let a change reach the original.
  for (const name of readdirSync(root))
    if (!name.startsWith('.') && !notCopied.has(name))
      cpSync(join(root, name), join(copy, name), { recursive: true, dereference: true });

  // Each package has a link of its own, so that the caches which tools keep in node_modules stay in the copy.
  mkdirSync(join(copy, 'node_modules'));
  for (const name of readdirSync(join(root, 'node_modules')))
    if (!name.startsWith('.') || name === '.bin')
      symlinkSync(join(root, 'node_modules', name), join(copy, 'node_modules', name));
  return copy;
}
