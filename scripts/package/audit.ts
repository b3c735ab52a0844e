import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawn } from 'cross-spawn';
import manifest from '../../package.json' with { type: 'json' };
import { PACKAGE_LIST, type Package, packagesIn } from '../build/licenses.ts';
import { targets } from '../build/targets.ts';

/** The packages that reach users: those in the bundles of a finished build, and those that are shipped beside them. */
export async function shippedPackages(root: string): Promise<Package[]> {
  const bundled = await Promise.all(
    targets.map(
      async ({ name }) =>
        JSON.parse(await readFile(join(root, 'out', name, PACKAGE_LIST), 'utf8')) as Package[],
    ),
  );
  const beside = ['electron', ...Object.keys(manifest.dependencies)];
  const all = [
    ...bundled.flat(),
    ...(await packagesIn(beside.map((name) => join(root, 'node_modules', name)))),
  ];
  return [...new Map(all.map((each) => [`${each.name}@${each.version}`, each])).values()];
}

/**
 * Runs `npm audit` on exactly these packages, and returns its exit code and report. npm can only audit a whole lock
 * file, so this writes one. The registry, its login and the proxy are those that npm is set to.
 */
export async function audit(
  shipped: readonly Package[],
  environment: NodeJS.ProcessEnv,
): Promise<{ exitCode: number; report: string }> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-audit-'));
  try {
    const lock = lockFileOf(shipped);
    await writeFile(join(folder, 'package.json'), JSON.stringify(lock.packages['']));
    await writeFile(join(folder, 'package-lock.json'), JSON.stringify(lock));
    // If npm is set to work offline, it asks nobody and reports that it has found nothing.
    // Under `npm run --silent`, it would not say why it fails.
    const npm = spawn('npm', ['audit', '--no-offline', '--loglevel=warn', '--no-update-notifier'], {
      cwd: folder,
      env: environment,
    });
    let report = '';
    for (const stream of [npm.stdout, npm.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        report += text;
      });
    }
    const [code] = (await once(npm, 'close')) as [number | null];
    return { exitCode: code ?? 1, report };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function lockFileOf(shipped: readonly Package[]): { lockfileVersion: 3; packages: Record<string, object> } {
  const dependencies: Record<string, string> = {};
  const packages: Record<string, object> = { '': { name: manifest.name, dependencies } };
  for (const { name, version } of shipped) {
    // A second version of a package needs another folder.
    const alias = Object.hasOwn(dependencies, name) ? `${name}-${version}` : name;
    dependencies[alias] = alias === name ? version : `npm:${name}@${version}`;
    packages[`node_modules/${alias}`] = { name, version };
  }
  return { lockfileVersion: 3, packages };
}
