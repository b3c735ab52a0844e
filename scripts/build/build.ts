import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type BuildOptions, build as esbuild } from 'esbuild';
import type { Plugin } from 'vite';
import { localFiles } from '../../src/files/localFiles.ts';
import { buildHostProgram, bundledBuilds, inlineZstd } from './hostProgram.ts';
import { licensesOf, PACKAGE_LIST, packageFolders, packagesIn } from './licenses.ts';
import { withBuildLock } from './lock.ts';
import { slashPaths } from './slashPaths.ts';
import { isCurrent, markCurrent } from './stamp.ts';
import { root, type Target, targets } from './targets.ts';

/** ssh2 and ws work without these. */
const optionalAddons = ['cpu-features', 'bufferutil', 'utf-8-validate'];

/** Builds what is out of date. If one target fails, the others are still built. True if all are current. */
export async function buildOutdated(quiet: boolean): Promise<boolean> {
  const say = (line: string) => quiet || process.stdout.write(`${line}\n`);
  let allCurrent = true;
  let announced = false;
  await withBuildLock(join(root, 'out'), say, async () => {
    for (const target of targets) {
      try {
        if (await isCurrent(root, target)) continue;
        if (!announced) say('Building Minime. This can take a minute.');
        announced = true;
        const started = Date.now();
        await markCurrent(root, target, await buildTarget(target), started);
        say(`build: ${target.name} in ${((Date.now() - started) / 1000).toFixed(1)} s`);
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

/** Replaces the output only once the build is complete. Resolves with the modules that the bundler has read. */
async function buildTarget(target: Target): Promise<string[]> {
  const output = join(root, 'out', target.name);
  if (target.builder === 'hostProgram') {
    const modules = await buildHostProgram(join(output, target.made));
    await listPackages(target, output, modules);
    return modules;
  }
  const directory = join(root, `out/.building-${target.name}`);
  const modules = await buildInto(target, directory);
  await listPackages(target, directory, modules);
  await localFiles.rm(output, { recursive: true, force: true });
  await localFiles.rename(directory, output);
  return modules;
}

async function listPackages({ name }: Target, directory: string, modules: readonly string[]): Promise<void> {
  const folders = packageFolders(root, modules);
  await writeFile(join(directory, PACKAGE_LIST), `${JSON.stringify(await packagesIn(folders))}\n`);
  // Vite writes the licenses of the renderer itself.
  if (name !== 'renderer') await writeFile(join(directory, 'licenses.md'), await licensesOf(folders));
}

function buildInto(target: Target, directory: string): Promise<string[]> {
  const made = join(directory, target.made);
  if (target.builder === 'webShell') return bundle('electron/web/server.ts', made, 'esm');
  if (target.builder === 'command') return bundle('scripts/start/minime.ts', made, 'esm');
  // CommonJS, so it can run as a worker from any folder, even from inside an archive.
  if (target.builder === 'embeddedProgram')
    return bundle('src/embedded/main.ts', made, 'cjs', [slashPaths, inlineZstd]);
  return buildForElectron(target, directory);
}

async function buildForElectron({ name }: Target, directory: string): Promise<string[]> {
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
  let modules: string[] = [];
  const listModules: Plugin = {
    name: 'list-modules',
    buildEnd() {
      modules = [...this.getModuleIds()];
    },
  };
  await viteBuild({
    ...section,
    plugins: [section.plugins, listModules],
    build: { ...section.build, outDir: directory, emptyOutDir: true },
  });
  return modules;
}

/** Bundled packages expect these names of CommonJS. */
const commonJsNames = `import { createRequire as createRequireOfBundle } from 'node:module';
const require = createRequireOfBundle(import.meta.url);
const __dirname = import.meta.dirname;`;

/** Bundles a program with all packages that it uses, so an installed Minime needs none but the keyring's addon. */
async function bundle(
  entry: string,
  outfile: string,
  format: 'esm' | 'cjs',
  plugins: BuildOptions['plugins'] = [],
): Promise<string[]> {
  const { metafile } = await esbuild({
    absWorkingDir: root,
    entryPoints: [entry],
    outfile,
    bundle: true,
    external: ['@napi-rs/keyring', '*.node', ...optionalAddons],
    alias: bundledBuilds,
    platform: 'node',
    format,
    plugins,
    banner: { js: format === 'esm' ? commonJsNames : '' },
    target: 'node26',
    // This keeps the package small. Names are kept and lines are short, so an error in a log shows both.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 160,
    sourcemap: true,
    legalComments: 'none',
    metafile: true,
    logLevel: 'warning',
  });
  return Object.keys(metafile.inputs);
}
