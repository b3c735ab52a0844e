import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { build as esbuild } from 'esbuild';
import { buildHostProgram } from './hostProgram.ts';
import { withBuildLock } from './lock.ts';
import { inputsHash, isCurrent, markCurrent } from './stamp.ts';
import { root, type Target, targets } from './targets.ts';

/** Builds what is out of date. If one target fails, the others are still built. True if all are current. */
export async function buildOutdated(quiet: boolean): Promise<boolean> {
  const say = (line: string) => quiet || process.stdout.write(`${line}\n`);
  let allCurrent = true;
  await withBuildLock(join(root, 'out/.build.lock'), say, async () => {
    for (const target of targets) {
      try {
        const hash = await inputsHash(root, target);
        if (await isCurrent(root, target, hash)) continue;
        const started = performance.now();
        await buildTarget(target);
        await markCurrent(root, target, hash);
        say(`build: ${target.name} in ${((performance.now() - started) / 1000).toFixed(1)} s`);
      } catch (error) {
        allCurrent = false;
        process.stderr.write(
          `build: ${target.name} failed: ${error instanceof Error ? error.message : String(error)}\n`,
        );
      }
    }
  });
  return allCurrent;
}

/** Replaces the output only once the build is complete. */
async function buildTarget(target: Target): Promise<void> {
  if (target.builder === 'hostProgram') {
    await buildHostProgram(join(root, 'out', target.name, target.made));
    return;
  }
  const output = join(root, 'out', target.name);
  const directory = join(root, `out/.building-${target.name}`);
  if (target.builder === 'webShell') await buildWebShell(directory);
  else if (target.builder === 'embeddedProgram') await buildEmbeddedProgram(directory);
  else await buildForElectron(target, directory);
  await rm(output, { recursive: true, force: true });
  await rename(directory, output);
}

async function buildForElectron({ name }: Target, directory: string): Promise<void> {
  // With any other value, such as that of a test, Vite bundles React's development build.
  process.env.NODE_ENV = 'production';
  // Loading these takes longer than finding out that nothing is out of date.
  const [{ resolveConfig }, { build: viteBuild }] = await Promise.all([
    import('electron-vite'),
    import('vite'),
  ]);
  const { config } = await resolveConfig({ root, logLevel: 'warn' }, 'build', 'production');
  const section = config?.[name as 'main' | 'preload' | 'renderer'];
  if (section === undefined) throw new Error(`electron.vite.config.ts says nothing of ${name}`);
  await viteBuild({ ...section, build: { ...section.build, outDir: directory, emptyOutDir: true } });
}

async function buildWebShell(directory: string): Promise<void> {
  await esbuild({
    absWorkingDir: root,
    entryPoints: ['electron/web/server.ts'],
    outfile: join(directory, 'server.js'),
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node20.19',
    sourcemap: true,
    logLevel: 'warning',
  });
}

/** Bundled into one file, so it can run as a worker from any folder, even from inside an archive. */
async function buildEmbeddedProgram(directory: string): Promise<void> {
  await esbuild({
    absWorkingDir: root,
    entryPoints: ['src/embedded/main.ts'],
    outfile: join(directory, 'embedded.cjs'),
    bundle: true,
    // ssh2 works without both.
    external: ['*.node', 'cpu-features'],
    platform: 'node',
    format: 'cjs',
    target: 'node20.19',
    sourcemap: true,
    legalComments: 'none',
    logLevel: 'warning',
  });
}
