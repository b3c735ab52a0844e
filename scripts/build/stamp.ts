import { createHash } from 'node:crypto';
import { existsSync, type Stats, statSync } from 'node:fs';
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join, relative, resolve } from 'node:path';
import type { Target } from './targets.ts';

/** Hashes the paths and contents of all inputs of a target, except tests. */
export async function inputsHash(root: string, target: Pick<Target, 'inputs'>): Promise<string> {
  const files = (await Promise.all(target.inputs.map((path) => listFiles(root, path)))).flat();
  return await hashFiles(
    root,
    files.filter((file) => !/\.test\.tsx?$/.test(file)),
  );
}

/**
 * True if neither the inputs, nor the sources of the last build, nor the output have changed: `electron-vite dev` writes
 * there too. A new source needs an import in an old one, so it is noticed as well.
 */
export async function isCurrent(root: string, target: Target): Promise<boolean> {
  const stamp = stampFile(root, target);
  if (!existsSync(stamp)) return false;
  const [hashes, ...sources] = (await readFile(stamp, 'utf8')).split('\n');
  return hashes === (await hashesOf(root, target, sources));
}

/** `modules`: as the bundler names them. `startedAt`: when the build began, in Unix milliseconds. */
export async function markCurrent(
  root: string,
  target: Target,
  modules: readonly string[],
  startedAt: number,
): Promise<void> {
  if (!existsSync(join(root, 'out', target.name, target.made))) {
    throw new Error(`the build of ${target.name} left no ${target.made}`);
  }
  // The lock file stands for the packages.
  const sources = modules
    .map((id) => relative(root, resolve(root, id.replace(/\?.*| with \{.*/, ''))))
    .filter((path) => !path.includes('node_modules') && statIfThere(join(root, path))?.isFile());
  const hashes = await hashesOf(root, target, sources);
  const files = await Promise.all([...target.inputs, ...sources].map((path) => listFiles(root, path)));
  // The bundler may have read such a file before it was saved.
  const wasEdited = (file: string): boolean => {
    const at = statIfThere(join(root, file))?.mtimeMs ?? 0;
    return at > startedAt && at <= Date.now() + 1;
  };
  await writeFile(
    stampFile(root, target),
    files.flat().some(wasEdited) ? '' : [hashes, ...sources].join('\n'),
  );
}

/** Bundlers also name modules that are no files, some with a zero byte. */
const statIfThere = (path: string): Stats | undefined => (existsSync(path) ? statSync(path) : undefined);

const hashesOf = async (root: string, target: Target, sources: readonly string[]): Promise<string> =>
  `${await inputsHash(root, { inputs: [...target.inputs, ...sources] })} ${await outputHash(root, target)}`;

const stampFile = (root: string, { name }: Target) => join(root, 'out', `.${name}.stamp`);

const outputHash = async (root: string, { name }: Target) =>
  await hashFiles(root, await listFiles(root, join('out', name)));

async function hashFiles(root: string, files: readonly string[]): Promise<string> {
  const hash = createHash('sha256');
  for (const file of files.toSorted()) {
    hash
      .update(`${file}\0`)
      .update(await readFile(join(root, file)))
      .update('\0');
  }
  return hash.digest('hex');
}

/** Paths relative to the root. Empty if the path does not exist. */
async function listFiles(root: string, path: string): Promise<string[]> {
  const full = join(root, path);
  if (!existsSync(full)) return [];
  if ((await stat(full)).isFile()) return [path];
  const entries = await readdir(full, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)));
}
