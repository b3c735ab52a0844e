import { execFile, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { readHostResources } from '../../electron/console/deploy/hostFiles.ts';
import manifest from '../../package.json' with { type: 'json' };
import { root } from '../../scripts/build/targets.ts';
import { buildDeb } from '../../scripts/package/deb.ts';
import { openBrowser, openPage } from '../support/browser.ts';
import { copyCheckout } from '../support/checkout.ts';
import { startWebConsole } from './console/webConsole.ts';
import * as checks from './electron/checks.ts';
import { launchShell, testedOn } from './electron/shell.ts';
import { breakIt, startEmbedded } from './embedded/steps.ts';
import { headlessPath } from './prerequisites.ts';

const folder = mkdtempSync(join(tmpdir(), 'minime-install-'));
const packed = join(folder, `minime-${manifest.version}.tgz`);

async function run(cwd: string, program: string, ...words: string[]): Promise<string> {
  return (await promisify(execFile)(program, words, { cwd, maxBuffer: 2 ** 26 })).stdout;
}

function gitUrl(): string {
  const repository = join(folder, 'repository');
  copyCheckout(repository);
  return `git+${pathToFileURL(repository).href}`;
}

const filesForHosts = async (home: string): Promise<string[]> =>
  (await readHostResources(join(home, 'resources/host'), join(home, 'out/host/vmcl.cjs'), '')).files.map(
    ({ path, bytes }) => `${path} ${createHash('sha256').update(bytes).digest('hex')}`,
  );

beforeAll(() => run(root, 'npm', 'pack', '--pack-destination', folder));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test('the packed file holds only what runs, in at most 6 MB', async () => {
  expect(statSync(packed).size).toBeLessThanOrEqual(6_000_000);
  const files = (await run(folder, 'tar', '-tzf', packed)).trim().split('\n');
  expect(files).toContain('package/resources/icon.png');
  const allowed =
    /^package\/(package\.json|README\.md|LICENSE|resources\/icon\.png|(bin|out|resources\/host)\/.*)$/;
  expect(files.filter((file) => !allowed.test(file) || /\.(map|tsx?)$/.test(file))).toEqual([]);
});

describe.each([
  ['the packed file', 'packed', () => packed],
  ['a git URL', 'git', gitUrl],
])('installed from %s', (_, name, source) => {
  const prefix = join(folder, name);
  const command = join(prefix, 'bin/minime');
  const home = join(prefix, 'lib/node_modules/minime');
  beforeAll(async () => {
    await run(folder, 'npm', 'install', '--global', '--prefer-offline', '--prefix', prefix, source());
  });

  test('the command gives its version and its help', async () => {
    expect(await run(folder, command, '--version')).toBe(`${manifest.version}\n`);
    expect(await run(folder, command, '--help')).toContain('--url-file');
  });

  test('it is a folder of its own, with a keyring that loads and no other package', async () => {
    expect(lstatSync(home).isDirectory()).toBe(true);
    expect(readdirSync(join(home, 'node_modules'))).toEqual(['@napi-rs']);
    expect(await run(home, process.execPath, '-p', 'typeof require("@napi-rs/keyring").AsyncEntry')).toBe(
      'function\n',
    );
  });

  test('it has the same files for hosts as the checkout', async () => {
    expect(await filesForHosts(home)).toEqual(await filesForHosts(root));
  });

  test('a host of the embedded cluster fails over', async () => {
    const web = await startWebConsole(command);
    onTestFinished(web.close);
    const browser = await openBrowser(headlessPath);
    onTestFinished(() => browser.close());
    const page = await openPage(browser);
    await page.goto(web.address);
    await startEmbedded(page);
    await page.getByText(/embedded-3: 3 VMs would restart/).waitFor();
    await breakIt(page, 'Kill embedded-3');
    await page
      .getByRole('region', { name: /^embedded-3 failed/ })
      .getByText('3 of 3 VMs running again')
      .waitFor();
  });
});

describe('the Debian package', () => {
  const tree = join(folder, 'deb');
  const home = join(tree, 'usr/lib/minime-console');
  let deb: string;
  beforeAll(async () => {
    deb = buildDeb(packed, folder);
    await run(folder, 'dpkg-deb', '--extract', deb, tree);
  });

  test('depends on a Node that can run it', async () => {
    expect(await run(folder, 'dpkg-deb', '--field', deb, 'Depends')).toContain('nodejs (>= 26)');
  });

  test('belongs to root, and everyone can read it', async () => {
    const lines = (await run(folder, 'dpkg-deb', '--contents', deb)).trim().split('\n');
    expect(lines.filter((line) => !/^([d-]rwxr-xr-x|-rw-r--r--|lrwxrwxrwx) root\/root /.test(line))).toEqual(
      [],
    );
  });

  test('has the command, a desktop entry, its icon and the files for hosts', async () => {
    expect(await run(folder, process.execPath, join(tree, 'usr/bin/minime'), '--version')).toBe(
      `${manifest.version}\n`,
    );
    expect(statSync(join(tree, 'usr/bin/minime')).mode & 0o111).toBe(0o111);
    const share = (path: string): string => readFileSync(join(tree, 'usr/share', path), 'utf8');
    expect(share('applications/minime.desktop')).toMatch(/^Icon=minime$/m);
    expect(share('icons/hicolor/scalable/apps/minime.svg')).toContain('<svg');
    expect(await filesForHosts(home)).toEqual(await filesForHosts(root));
  });

  test(`opens its window in Electron (${testedOn})`, async () => {
    const shell = await launchShell({ appFolder: home });
    onTestFinished(shell.close);
    await checks.callsAreAnswered(shell);
  });

  test('without Electron, Chromium and the keyring, says what is missing for a window', () => {
    rmSync(join(home, 'node_modules'), { recursive: true });
    const { status, stdout } = spawnSync(
      process.execPath,
      [join(tree, 'usr/bin/minime'), '--require-window'],
      {
        env: { DISPLAY: ':0', PATH: folder, HOME: folder },
        encoding: 'utf8',
        timeout: 120_000,
      },
    );
    expect(stdout).toMatch(/Electron is not installed.*no browser of the Chromium family.*install Chromium/s);
    expect(status).toBe(1);
  });
});
