import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, globSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { extractFile } from '@electron/asar';
import { NtExecutable, NtExecutableResource, Resource } from 'resedit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { version } from '../../package.json' with { type: 'json' };
import { type Packaging, packageOn } from './electron/packaging.ts';
import { makeFolder, projectFolder, removeFolder } from './electron/shell.ts';
import { projectOn } from './packages/project.ts';
import { linuxRuntime, macRuntime, putProgram, windowsRuntime } from './packages/runtimes.ts';
import { appImageRuntime, packagingTools } from './packages/tools.ts';

/* Each target of `npm run package`, as far as it goes without a download. */

const folder = makeFolder();
const tools = join(folder, 'tools');
const dist = join(folder, 'für alle');
const text = (...path: string[]): string => readFileSync(join(...path), 'utf8');
const ours = (path: string): Buffer => readFileSync(join(projectFolder, path));
const pack = (
  runtime: (folder: string) => string,
  project: string,
  ...options: string[]
): Promise<Packaging> =>
  packageOn(runtime(join(folder, runtime.name)), dist, options, packagingTools(tools), project);

beforeAll(() => void execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' }));
afterAll(() => removeFolder(folder));

describe('Linux', () => {
  const image = join(folder, 'image');
  const deb = join(tools, 'fpm.tree');
  beforeAll(async () => {
    const { code, output } = await pack(linuxRuntime, projectFolder, '--linux');
    if (code !== 0) throw new Error(output);
    const file = readdirSync(dist).find((name) => name.endsWith('.AppImage')) ?? 'no AppImage';
    execFileSync('unsquashfs', ['-o', String(appImageRuntime.length), '-d', image, join(dist, file)]);
    chmodSync(folder, 0o755);
  });

  test.each([
    ['AppImage', image, 'minime.desktop', 'AppRun'],
    ['deb', deb, 'usr/share/applications/minime.desktop', '/opt/Minime/minime'],
  ])('the %s has the icon, and a valid menu entry that keeps the sandbox', (_, tree, entry, program) => {
    expect(execFileSync('desktop-file-validate', [join(tree, entry)], { encoding: 'utf8' })).toBe('');
    expect(text(tree, entry).split('\n')).toEqual(
      expect.arrayContaining([`Exec=${program} %U`, 'Icon=minime', 'StartupWMClass=minime']),
    );
    expect(readFileSync(join(tree, 'usr/share/icons/hicolor/512x512/apps/minime.png'))).toEqual(
      ours('resources/icon.png'),
    );
  });

  test("the deb names no homepage, and has the profile that Ubuntu's AppArmor demands", () => {
    expect(text(tools, 'fpm.arguments')).toContain('\n--url\n\n');
    expect(text(deb, 'opt/Minime/resources/apparmor-profile')).toMatch(/"\/opt\/Minime\/minime".*userns,/s);
  });

  function startImage(uid: number, hasNamespaces: boolean) {
    putProgram(join(folder, 'bin/unshare'), `#!/bin/sh\n${hasNamespaces}\n`);
    putProgram(join(folder, 'bin/zenity'), '#!/bin/sh\necho "dialog: $3"\n');
    const env = { PATH: `${join(folder, 'bin')}:/usr/bin:/bin` };
    return spawnSync(join(image, 'AppRun'), ['a b'], { uid, env, cwd: folder, encoding: 'utf8' });
  }
  const nobody = 65_534;

  test('the AppImage switches the sandbox off only for root', () => {
    expect(startImage(nobody, true).stdout).toBe('[a b]');
    expect(startImage(0, true).stdout).toBe('[--no-sandbox][a b]');
  });

  test('where the sandbox cannot work, the AppImage says what to do instead of starting', () => {
    const { status, stdout, stderr } = startImage(nobody, false);
    expect(stderr).toMatch(/sandbox.*Install Minime from a \.deb/);
    expect([status, stdout]).toEqual([1, `dialog: ${stderr}`]);
  });
});

describe.each([
  ['arm64', 'mac-arm64'],
  ['x64', 'mac'],
])('macOS on %s', (processor, place) => {
  const app = join(dist, place, 'Minime.app');
  beforeAll(async () => {
    const { code, output } = await pack(
      macRuntime,
      projectOn(`darwin-${processor}`, folder),
      '--mac',
      `--${processor}`,
    );
    if (code !== 0) throw new Error(output);
  });

  test('the disk image names the processor, and the app has the keyring addon for it', () => {
    expect(readdirSync(dist)).toContain(`Minime-${version}-${processor}.dmg`);
    expect(globSync('**/*.node', { cwd: app }).map((path) => basename(path))).toEqual([
      `keyring.darwin-${processor}.node`,
    ]);
  });

  test('the app says why it uses the local network', () => {
    expect(text(app, 'Contents/Info.plist')).toMatch(
      /<key>NSLocalNetworkUsageDescription<\/key>\s*<string>Minime .*hosts/,
    );
  });

  test('the app has the icon, is signed anew after its fuses, and goes into the disk image', () => {
    expect(readFileSync(join(app, 'Contents/Resources/icon.icns'))).toEqual(ours('packaging/icon.icns'));
    expect(text(tools, 'bin/codesign.arguments')).toContain(app);
    expect(text(tools, 'dmgbuild.json')).toContain(app);
  });
});

test('the packager refuses a processor whose keyring addon it lacks', async () => {
  const { code, output } = await pack(macRuntime, projectOn('darwin-arm64', folder), '--mac', '--x64');
  expect(output).toContain('@napi-rs/keyring-darwin-x64 is not installed');
  expect(code).toBe(1);
});

describe('Windows', () => {
  beforeAll(async () => {
    const { output } = await pack(windowsRuntime, projectOn('win32-x64-msvc', folder), '--win', '--x64');
    if (!output.includes('This is not NSIS.')) throw new Error(output);
  });

  test('the program and its window have the icon', () => {
    const program = NtExecutable.from(readFileSync(join(dist, 'win-unpacked/Minime.exe')));
    const [group] = Resource.IconGroupEntry.fromEntries(NtExecutableResource.from(program).entries);
    // The format writes 256 as 0.
    expect(group?.icons.map(({ width }) => width)).toEqual([16, 32, 48, 0]);
    expect(extractFile(join(dist, 'win-unpacked/resources/app.asar'), 'resources/icon.png')).toEqual(
      ours('resources/icon.png'),
    );
  });

  test('NSIS gets the icon, and the ID that notifications need', () => {
    expect(text(tools, 'makensis.arguments').split('\n')).toEqual(
      expect.arrayContaining([
        '-DAPP_ID=io.minime.console',
        `-DMUI_ICON=${join(folder, 'win32-x64-msvc/packaging/icon.ico')}`,
      ]),
    );
  });
});
