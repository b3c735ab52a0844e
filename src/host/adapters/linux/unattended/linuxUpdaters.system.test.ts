import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { remedyFiles } from '../../../../contract/host-api/unattendedUpgrades.ts';
import { ChildRunner } from '../runner/childRunner.ts';
import { LinuxUpdaters } from './linuxUpdaters.ts';

/** Debian's own programs are unpacked into this folder. If they were installed, they would update this machine. */
let root: string;

const sh = (script: string): string =>
  execFileSync('sh', ['-ec', script], { cwd: root, encoding: 'utf8', stdio: 'pipe' });

async function put(path: string, text: string): Promise<void> {
  await mkdir(dirname(root + path), { recursive: true });
  await writeFile(root + path, `${text}\n`);
}

const control = (name: string, version: number): string =>
  `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: none\nDescription: none\n`;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'minime-updaters-'));
  sh(`apt-get download unattended-upgrades needrestart python3-distro-info
    for deb in *.deb; do dpkg -x $deb .; done
    cp usr/share/unattended-upgrades/20auto-upgrades usr/share/unattended-upgrades/50unattended-upgrades etc/apt/apt.conf.d
    sed -i "s,/etc/needrestart/conf.d,$PWD&," etc/needrestart/needrestart.conf
    mkdir -p repository var/run var/lib/apt/lists/partial var/cache/apt/archives/partial var/lib/dpkg/updates`);
  const names = ['corosync', 'openssl', 'pacemaker'];
  const installed = names.map((name) => `${control(name, 1)}Status: install ok installed\n`);
  await put('/var/lib/dpkg/status', installed.join('\n'));
  await put(
    '/apt.conf',
    `Dir "${root}/"; Dir::State::status "${root}/var/lib/dpkg/status"; APT::Sandbox::User "root";`,
  );
  await put('/etc/apt/sources.list', `deb [trusted=yes] copy:${root}/repository ./`);
  let index = '';
  for (const name of names) {
    await put(`/${name}/DEBIAN/control`, control(name, 2));
    sh(`dpkg-deb --build ${name} repository/${name}.deb`);
    const [size, hash] = sh(`stat -c %s repository/${name}.deb; sha256sum repository/${name}.deb`).split(
      /\s/,
    );
    index += `${control(name, 2)}Filename: ./${name}.deb\nSize: ${size}\nSHA256: ${hash}\n\n`;
  }
  await put('/repository/Packages', index);
  // The stock settings take updates of this origin.
  sh(`cd repository
    printf 'Origin: Debian\\nLabel: Debian-Security\\nCodename: %s-security\\nDate: %s\\nSHA256:\\n %s %s Packages\\n' \\
      $(lsb_release -cs) "$(date -Ru)" $(sha256sum <Packages | cut -c-64) $(stat -c %s Packages) >Release
    APT_CONFIG=../apt.conf apt-get update`);
}, 120_000);
afterAll(() => rm(root, { recursive: true }));

/** What Debian's unattended-upgrade would install. */
function dryRun(): string | undefined {
  const program = `import runpy, sys, types
main = runpy.run_path('usr/bin/unattended-upgrade')['main']
main.__globals__.update(LOCK_FILE='var/run/lock', PROGRESS_LOG='var/run/progress')
main(types.SimpleNamespace(dry_run=True, download_only=False, debug=False, apt_debug=False, verbose=True, minimal_upgrade_steps=False), sys.argv[1])`;
  const env = {
    ...process.env,
    LC_ALL: 'C.UTF-8',
    APT_CONFIG: `${root}/apt.conf`,
    PYTHONPATH: 'usr/lib/python3/dist-packages',
  };
  const output = execFileSync('/usr/bin/python3', ['-c', program, root], {
    cwd: root,
    env,
    encoding: 'utf8',
    stdio: 'pipe',
  });
  return /Packages that will be upgraded: (.*)/.exec(output)?.[1];
}

/** The real tools on the settings in `root`. Only systemd is missing here, so all timers count as active. */
function updatersThere(): LinuxUpdaters {
  const runner = new ChildRunner();
  const env = ['env', `APT_CONFIG=${root}/apt.conf`, `DPKG_ADMINDIR=${root}/var/lib/dpkg`];
  const there = (argv: readonly string[]): string[] =>
    argv[0] === 'systemctl' ? ['true'] : [...env, ...argv];
  return new LinuxUpdaters(
    { run: (argv) => runner.run(there(argv)), must: (argv) => runner.must(there(argv)) },
    root,
  );
}

const removeRemedies = (): Promise<unknown> =>
  Promise.all(remedyFiles.map((path) => rm(root + path, { force: true })));

it('warns of the stock settings, and its remedy holds back only the engine until it is removed', async () => {
  const updaters = updatersThere();
  expect(await updaters.risky()).toEqual(['unattended-upgrades']);
  expect(dryRun()).toBe('corosync openssl pacemaker');
  await updaters.restrain(['unattended-upgrades']);
  expect(await updaters.risky()).toEqual([]);
  expect(dryRun()).toBe('openssl');
  await removeRemedies();
  expect(await updaters.risky()).toEqual(['unattended-upgrades']);
}, 60_000);

it.each([
  ['APT::Periodic::Enable "0";', []],
  ['apt::periodic::unattended-upgrade "0";', []],
  ['Unattended-Upgrade::Package-Blacklist { "coro"; "pacemaker$"; };', []],
  ['Unattended-Upgrade::Package-Blacklist { "corosync"; "maker"; };', ['unattended-upgrades']],
  ['Unattended-Upgrade { Package-Whitelist { "openssl"; }; Package-Whitelist-Strict "true"; };', []],
  ['Unattended-Upgrade::Automatic-Reboot "true";', ['unattended-upgrades', 'automatic-reboot']],
  ['DPkg::Post-Invoke { "true apt-pinvoke -m u"; };', ['unattended-upgrades', 'needrestart']],
])('judges and mends %s', async (setting, expected) => {
  await put('/etc/apt/apt.conf.d/99own', setting);
  const updaters = updatersThere();
  const risky = await updaters.risky();
  expect(risky).toEqual(expected);
  await updaters.restrain(risky);
  expect(await updaters.risky()).toEqual([]);
  await removeRemedies();
  await rm(`${root}/etc/apt/apt.conf.d/99own`);
});

it('accepts packages that the admin holds, and warns of a needrestart that restarts services', async () => {
  const status = await readFile(`${root}/var/lib/dpkg/status`, 'utf8');
  await put('/var/lib/dpkg/status', status.replaceAll('install ok', 'hold ok'));
  expect(await updatersThere().risky()).toEqual([]);
  await put('/etc/needrestart/conf.d/own.conf', "$nrconf{restart} = 'a';");
  expect(await updatersThere().risky()).toEqual(['needrestart']);
});
