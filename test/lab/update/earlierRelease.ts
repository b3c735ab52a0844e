import { existsSync } from 'node:fs';
import { appendFile, mkdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { root } from '../../../scripts/build/targets.ts';
import type { LabConsole } from '../../support/labConsole.ts';
import { must } from '../command.ts';
import type { Lab } from '../lab.ts';
import { withLock } from '../lock.ts';

export interface EarlierRelease {
  commit: string;
  /** What its program reports. */
  version: string;
  /** Whether it reads restore points of format 2. Beside a host that does not, all hosts write format 1. */
  knowsFormat2?: true;
}

/** Release 0.3.0, which got its number after this commit. */
export const firstWithSingleHosts: EarlierRelease = { commit: 'e3a17aab', version: '0.2.0' };
/** The releases that hosts are updated from. */
export const earlierReleases: EarlierRelease[] = [
  { commit: 'c0663645', version: '0.1.0' },
  firstWithSingleHosts,
  { commit: 'cf422c6d', version: '0.4.0' },
  // Release 0.4.1 also got its number after its commit.
  { commit: '01b0cc49', version: '0.4.0' },
  { commit: '82753a79', version: '0.5.0', knowsFormat2: true },
];

const folderOf = ({ commit }: EarlierRelease): string => `/var/cache/minime-releases/${commit}`;
export const programOf = (earlier: EarlierRelease): string => join(folderOf(earlier), 'out/host/vmcl.cjs');
/** Beside its source, since it finds the host program and the host files from there. */
const consoleBundle = 'test/support/labConsole.mjs';

/** Builds the host program and the console core of that release from the Git history, once for each machine. */
export async function buildEarlierRelease(earlier: EarlierRelease): Promise<void> {
  const folder = folderOf(earlier);
  const waiting = (): void => console.error(`Waiting for another process that builds ${earlier.commit}.`);
  await withLock(`${folder}.lock`, waiting, async () => {
    if (existsSync(folder)) return;
    const building = `${folder}.building`;
    await rm(building, { recursive: true, force: true });
    await mkdir(building);
    const archive = join(building, 'source.tar');
    const parts = ['package.json', 'src', 'electron', 'resources', 'scripts', 'test/support', 'test/lab'];
    // Fails in a shallow clone: "git fetch --unshallow" gets the commit.
    await must(['git', '-C', root, 'archive', `--output=${archive}`, earlier.commit, ...parts]);
    await must(['tar', '--extract', `--file=${archive}`, `--directory=${building}`]);
    await rm(archive);
    await symlink(join(root, 'node_modules'), join(building, 'node_modules'));
    const script = `import { buildHostProgram } from './scripts/build/hostProgram.ts'; await buildHostProgram('${building}/out/host/vmcl.cjs');`;
    const node = [process.execPath, '--import', 'tsx', '--input-type=module', '--eval', script];
    await must(['env', `--chdir=${building}`, ...node]);
    // Right after a release its program is today's, and there would be nothing to update.
    await appendFile(join(building, 'out/host/vmcl.cjs'), `// ${earlier.commit}\n`);
    // With this attribute, esbuild allows no named import from package.json.
    const entry = join(building, 'test/support/labConsole.ts');
    await writeFile(entry, (await readFile(entry, 'utf8')).replace(" with { type: 'json' }", ''));
    await build({
      absWorkingDir: building,
      entryPoints: [entry],
      outfile: consoleBundle,
      ...{ bundle: true, platform: 'node', format: 'esm', logLevel: 'warning' },
      // With its packages, so that it outlives this checkout. ssh2 works without both.
      external: ['*.node', 'cpu-features'],
      banner: {
        js: `import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url), __dirname = import.meta.dirname;`,
      },
    });
    await rm(join(building, 'node_modules'));
    await rename(building, folder);
  });
}

/** The console of that release. In 0.1.0, its waits have fixed limits: the last argument, in milliseconds. */
export async function openEarlierConsole(lab: Lab, earlier: EarlierRelease): Promise<LabConsole> {
  const url = pathToFileURL(join(folderOf(earlier), consoleBundle)).href;
  const bundle = (await import(url)) as { LabConsole: typeof LabConsole };
  return await bundle.LabConsole.open(lab);
}
