import { join } from 'node:path';
import { build } from 'esbuild';
import { builtFolder, projectFolder } from './forked.ts';

/**
 * Compiles the processes as for the product, so compiling does not count towards the console's time and
 * memory.
 */
export async function buildProcesses(): Promise<void> {
  await build({
    entryPoints: ['coreProcess', 'embeddedProcess', 'floorProcess'].map((name) =>
      join(projectFolder, 'test/bench/console', `${name}.ts`),
    ),
    outdir: builtFolder,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node26',
    logLevel: 'warning',
  });
}
