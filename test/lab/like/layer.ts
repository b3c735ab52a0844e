import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { MinimeError } from '../../../src/contract/errors.ts';
import { run } from '../command.ts';
import { ensureImage, type Image, imageAt, inUse, mirror, sources } from '../image/image.ts';
import { withLock } from '../lock.ts';
import { type Like, lockPath, type Release } from '../names.ts';

/** The release of Debian below every layer. */
export const likeRelease: Release = '13';

interface Recipe {
  /** The scripts of this folder that change the root. The first is run, with `args`. */
  scripts: readonly [string, ...string[]];
  args?: readonly string[];
  /** Debian packages that are installed before it runs. */
  install: readonly string[];
  /** A script of this folder that compiles what Debian has only as source. */
  compile?: string;
  /** The version of the package `nodejs`, if it is not Debian's own. */
  oldNode?: '12' | '16';
}

function recipeOf(like: Like): Recipe {
  switch (like) {
    case 'ubuntu-22.04':
      return { scripts: ['ubuntu.sh'], args: ['22.04', 'jammy'], install: ['ufw'], oldNode: '12' };
    case 'ubuntu-26.04':
      return {
        scripts: ['ubuntu.sh'],
        args: ['26.04', 'resolute'],
        install: ['ufw', 'rust-coreutils', 'sudo-rs'],
      };
    case 'rhel-9':
      return {
        scripts: ['rhel.sh', 'rpms.sh'],
        compile: 'modular.sh',
        install: ['firewalld', 'dnf', 'rpm', 'createrepo-c'],
        // No release of Debian has Node 16.
        oldNode: spawnSync('micromamba', ['--version']).status === 0 ? '16' : '12',
      };
  }
}

/**
 * The stock image with a layer on top that has the differences of another distribution. Builds either of them first if it
 * is not cached, which needs the Debian archive.
 */
export async function ensureLayer(like: Like, onProgress: (message: string) => void): Promise<Image> {
  const stock = await ensureImage(likeRelease, onProgress);
  const recipe = recipeOf(like);
  const image = imageAt(`${stock.key}.${like}-${await recipeKey(stock, recipe)}`);
  const waiting = (): void => onProgress(`Waiting for another process that is building the layer ${like}.`);
  await withLock(lockPath(`image-${like}`), waiting, async () => {
    if (await inUse(image)) return;
    const node = recipe.oldNode === undefined ? '' : `, with Node ${recipe.oldNode}`;
    onProgress(`Building the layer ${like}${node} (only the first time).`);
    await build(like, recipe, stock, dirname(image.root));
  });
  return image;
}

async function recipeKey(stock: Image, recipe: Recipe): Promise<string> {
  // A stock image that was built again has the same key, but other packages.
  const { birthtimeMs } = await stat(stock.root);
  const hash = createHash('sha256').update(JSON.stringify([recipe, birthtimeMs]));
  for (const script of ['build.sh', ...recipe.scripts].concat(recipe.compile ?? []))
    hash.update(await readFile(join(import.meta.dirname, script)));
  return hash.digest('hex').slice(0, 12);
}

async function build(like: Like, recipe: Recipe, stock: Image, folder: string): Promise<void> {
  const building = `${folder}.building`;
  const log = `${folder}.log`;
  await rm(building, { recursive: true, force: true });
  await mkdir(building);
  const debian11 = recipe.oldNode === '12' ? [`deb ${mirror}/debian bullseye main`] : [];
  const { exitCode, stdout, stderr } = await run(
    [
      ...['unshare', '--mount-proc', '--pid', '--kill-child'],
      ...['sh', join(import.meta.dirname, 'build.sh'), dirname(stock.root), building],
      recipe.scripts[0],
      ...(recipe.args ?? []),
    ],
    {
      env: {
        ...process.env,
        LAB_SOURCES: [...sources(likeRelease), ...debian11].join('\n'),
        LAB_INSTALL: recipe.install.join(' '),
        LAB_COMPILE: recipe.compile ?? '',
        LAB_OLD_NODE: recipe.oldNode ?? '',
      },
    },
  );
  await writeFile(log, stdout + stderr);
  if (exitCode !== 0) {
    await rm(building, { recursive: true, force: true });
    throw new MinimeError({
      kind: 'tool-failed',
      message: `The layer ${like} could not be built.`,
      remedy: `Check that ${mirror} is reachable; the whole output is in ${log}.`,
      details: stderr.split('\n').slice(-20).join('\n'),
    });
  }
  await rename(building, folder);
}
