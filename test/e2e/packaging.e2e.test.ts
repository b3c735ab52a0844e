import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { join } from 'node:path';
import { extractAll, extractFile, listPackage } from '@electron/asar';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { shippedPackages } from '../../scripts/package/audit.ts';
import * as checks from './electron/checks.ts';
import { fuses, fusesOf, type Packaging, packageOn } from './electron/packaging.ts';
import { launchShell, makeFolder, projectFolder, removeFolder, testedOn } from './electron/shell.ts';
import { linuxRuntime } from './packages/runtimes.ts';

const folder = makeFolder();
const runtime = join(folder, 'runtime');
const product = join(folder, 'dist/linux-unpacked');
const archive = join(product, 'resources/app.asar');
let packaging: Packaging;
let packed: string[];

beforeAll(async () => {
  execFileSync(process.execPath, [join(projectFolder, 'scripts/build.mjs'), '--quiet'], { stdio: 'inherit' });
  linuxRuntime(runtime);
  packaging = await packageOn(runtime, join(folder, 'dist'), ['--linux', 'dir']);
  packed = existsSync(archive) ? listPackage(archive, { isPack: false }).map((path) => path.slice(1)) : [];
});
afterAll(() => removeFolder(folder));

describe('packaging on a stand-in runtime', () => {
  test('the configuration is valid and the package is built', () => {
    expect(packaging.output).not.toMatch(/⨯|invalid/i);
    expect(packaging.code).toBe(0);
    expect(existsSync(join(product, 'minime'))).toBe(true);
  });

  test('an unknown setting of the packager is refused', async () => {
    const { code, output } = await packageOn(runtime, join(folder, 'refused'), [
      '--linux',
      'dir',
      '-c.electronFuses.noSuchFuse=true',
    ]);
    expect(code).not.toBe(0);
    expect(output).toContain('configuration.electronFuses');
  });

  test('the archive contains the built parts and the files for hosts', () => {
    const expected = ['main', 'preload', 'renderer', 'host', 'embedded'].flatMap((part) =>
      filesIn(`out/${part}`),
    );
    expected.push(...filesIn('resources/host'), 'resources/icon.png', 'package.json');
    const own = packed.filter((path) => !path.startsWith('node_modules') && !isFolder(path));
    expect(own.toSorted()).toEqual(expected.filter((path) => !path.endsWith('.map')).toSorted());
    const differing = own.filter(
      (path) =>
        path.startsWith('out/') &&
        !extractFile(archive, path).equals(readFileSync(join(projectFolder, path))),
    );
    expect(differing).toEqual([]);
  });

  test('the archive contains every imported package, and none that is only for building or testing', () => {
    const manifest = readManifest(readFileSync(join(projectFolder, 'package.json'), 'utf8'));
    const packages = new Set(packed.map(packageOf).filter((name) => name !== null));
    expect([...importedPackages()]).toEqual(Object.keys(manifest.dependencies ?? {}));
    for (const name of importedPackages()) expect(packages).toContain(name);
    for (const name of Object.keys(manifest.devDependencies ?? {})) expect(packages).not.toContain(name);
    expect(readManifest(extractFile(archive, 'package.json').toString())).toMatchObject({
      main: 'out/main/main.js',
    });
  });

  test('the audit covers the packages of every part, and none that is only for building or testing', async () => {
    const names = (await shippedPackages(projectFolder)).map(({ name }) => name);
    expect(names).toEqual(expect.arrayContaining(['ssh2', 'asn1', 'ws', 'react', 'tar', 'electron']));
    expect(names.filter((name) => ['vite', 'vitest', 'esbuild', 'electron-builder'].includes(name))).toEqual(
      [],
    );
    expect(extractFile(archive, 'out/main/licenses.md').toString()).toMatch(/^## ssh2 /m);
  });

  test('the fuses are set', async () => {
    const opposite = Object.fromEntries(Object.entries(fuses).map(([name, wanted]) => [name, !wanted]));
    expect(await fusesOf(join(runtime, 'electron'))).toEqual(opposite);
    expect(await fusesOf(join(product, 'minime'))).toEqual(fuses);
  });

  describe(`the archive, unpacked and started (${testedOn})`, () => {
    const appFolder = join(folder, 'app');
    beforeAll(() => extractAll(archive, appFolder));

    test('works without the project folder', async () => {
      const shell = await launchShell({ appFolder });
      try {
        await expect(checks.windowIsSandboxed(shell)).resolves.toBeUndefined();
        await expect(checks.callsAreAnswered(shell)).resolves.toBeUndefined();
        await expect(checks.inlineCodeIsBlocked(shell)).resolves.toBeUndefined();
      } finally {
        await shell.close();
      }
    });
  });
});

const filesIn = (path: string): string[] =>
  readdirSync(join(projectFolder, path), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(projectFolder.length + 1));

const isFolder = (path: string) =>
  existsSync(join(projectFolder, path)) && statSync(join(projectFolder, path)).isDirectory();

/** The package that a path in the archive belongs to: the part after the last `node_modules/`. */
function packageOf(path: string): string | null {
  return /.*node_modules\/((?:@[^/]+\/)?[^/]+)\/package\.json$/.exec(path)?.[1] ?? null;
}

function importedPackages(): Set<string> {
  const source = readFileSync(join(projectFolder, 'out/main/main.js'), 'utf8');
  const specifiers = [...source.matchAll(/(?:^import .* from |await import\()"([^"]+)"/gm)].map(
    ([, specifier = '']) => specifier,
  );
  const names = specifiers.map((specifier) => /^(?:@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? '');
  return new Set(
    names.filter(
      (name) => !name.startsWith('node:') && name !== 'electron' && !builtinModules.includes(name),
    ),
  );
}

interface Manifest {
  main?: string;
  dependencies?: Record<string, string>;
  devDependencies?: Record<string, string>;
}

const readManifest = (text: string): Manifest => JSON.parse(text) as Manifest;
