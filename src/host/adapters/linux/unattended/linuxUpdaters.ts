import { existsSync, statSync } from 'node:fs';
import { chmod, mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type UpdaterId, updaters } from '../../../../contract/host-api/unattendedUpgrades.ts';
import type { Updaters } from '../../../ports/machine.ts';
import type { Runner } from '../../../ports/runner.ts';
import { writeAtomically } from '../../../util/atomicFile.ts';
import { CachedValue } from '../../../util/cachedValue.ts';
import { namesIn, readIfExists } from '../../../util/filesIfThere.ts';
import { cronAptInstalls, dnfApplies, enginePackages, parseAptSettings } from './settings.ts';

const dnfSettings = [
  '/usr/share/dnf5/dnf5-plugins/automatic.conf',
  '/etc/dnf/dnf5-plugins/automatic.conf',
  '/etc/dnf/automatic.conf',
];
const needrestartSettings = '/etc/needrestart/needrestart.conf';
const cronAptActions = '/etc/cron-apt/action.d';
const yastJobs = ['daily', 'weekly', 'monthly'].map((when) => `/etc/cron.${when}/opensuse.org-online_update`);

/** The updaters that a timer starts, each with the program that shows that it is installed. */
const timers = [
  ['dnf-automatic', '/usr/bin/dnf-automatic'],
  ['dnf-automatic-install', '/usr/bin/dnf-automatic'],
  ['dnf5-automatic', '/usr/bin/dnf5'],
  ['os-update', '/usr/lib/systemd/system/os-update.timer'],
  ['transactional-update', '/usr/sbin/transactional-update'],
] as const;

/** A look starts tools, so it is repeated only when one of these has changed, or after `validMs`. */
const watched = [
  ...['', '/20auto-upgrades', '/50unattended-upgrades'].map((name) => `/etc/apt/apt.conf.d${name}`),
  ...['/var/lib/dpkg/status', needrestartSettings, '/etc/needrestart/conf.d', cronAptActions],
  ...['/etc/systemd/system/timers.target.wants', ...dnfSettings, ...yastJobs],
  ...timers.map(([unit]) => `/etc/systemd/system/${unit}.service.d`),
];
const validMs = 6 * 3_600_000;

/** The settings of needrestart are Perl. This prints its mode, and the units of the engine that it would restart. */
const askNeedrestart = `our %nrconf = (verbosity => 0, override_rc => {}); my $LOGPREF = '';
eval do { local (@ARGV, $/) = $ARGV[0]; <> }; die $@ if $@;
print $nrconf{restart} // 'default';
for my $unit (qw(corosync.service pacemaker.service)) {
  print " $unit" unless grep { $unit =~ /$_/ } @{$nrconf{blacklist_rc} // []},
    grep { !$nrconf{override_rc}{$_} } keys %{$nrconf{override_rc}};
}`;

export class LinuxUpdaters implements Updaters {
  readonly #runner: Pick<Runner, 'run' | 'must'>;
  readonly #root: string;
  readonly #risky: CachedValue<UpdaterId[]>;

  constructor(runner: Pick<Runner, 'run' | 'must'>, root = '') {
    this.#runner = runner;
    this.#root = root;
    this.#risky = new CachedValue(() => this.#look(), {
      maximumAgeMs: validMs,
      stamp: () => watched.map((path) => statSync(root + path, { throwIfNoEntry: false })?.mtimeMs).join(),
    });
  }

  risky(): Promise<UpdaterId[]> {
    return this.#risky.get();
  }

  async restrain(ids: readonly UpdaterId[]): Promise<void> {
    const remedies = ids.flatMap((id) => updaters[id].remedy ?? []);
    try {
      for (const { path, content } of remedies) {
        await mkdir(dirname(this.#root + path), { recursive: true, mode: 0o755 });
        await writeAtomically(this.#root + path, content);
        // apt warns every user about a file that he cannot read.
        await chmod(this.#root + path, 0o644);
      }
      if (remedies.some(({ path }) => path.startsWith('/etc/systemd/')))
        await this.#runner.must(['systemctl', 'daemon-reload'], { timeoutMs: 25_000 });
    } finally {
      this.#risky.invalidate();
    }
  }

  #has(path: string): boolean {
    return existsSync(this.#root + path);
  }

  async #text(path: string): Promise<string> {
    return (await readIfExists(this.#root + path)) ?? '';
  }

  async #isActive(timer: string): Promise<boolean> {
    return (await this.#runner.run(['systemctl', 'is-active', '--quiet', `${timer}.timer`])).code === 0;
  }

  async #look(): Promise<UpdaterId[]> {
    const found = await this.#ofApt();
    for (const name of await namesIn(this.#root + cronAptActions)) {
      const counts = /^[\w-]+$/.test(name) && this.#has('/usr/sbin/cron-apt') && !found.includes('cron-apt');
      if (counts && cronAptInstalls(await this.#text(`${cronAptActions}/${name}`))) found.push('cron-apt');
    }
    for (const [unit, program] of timers) {
      if (!this.#has(program) || this.#has(updaters[unit].remedy?.path ?? '')) continue;
      // The other timers install whatever their settings say.
      const needsSetting = unit === 'dnf-automatic' || unit === 'dnf5-automatic';
      if (needsSetting && !dnfApplies(await Promise.all(dnfSettings.map((path) => this.#text(path)))))
        continue;
      if (await this.#isActive(unit)) found.push(unit);
    }
    if (yastJobs.some((path) => this.#has(path))) found.push('yast-online-update');
    return found;
  }

  async #ofApt(): Promise<UpdaterId[]> {
    if (!this.#has('/usr/bin/unattended-upgrade')) return [];
    const apt = parseAptSettings(await this.#runner.must(['apt-config', 'dump']));
    if (!apt.isPeriodic || !(apt.installsOnShutdown || (await this.#isActive('apt-daily-upgrade'))))
      return [];
    const selections = await this.#runner.must(['dpkg', '--get-selections', ...enginePackages]);
    const isHeld = (name: string): boolean => new RegExp(`^${name}(:\\S+)?\\s+hold$`, 'm').test(selections);
    return [
      ...(apt.allowed.every(isHeld) ? [] : ['unattended-upgrades' as const]),
      ...(apt.reboots ? ['automatic-reboot' as const] : []),
      ...((await this.#needrestartRestarts(apt.restartsByDefault)) ? ['needrestart' as const] : []),
    ];
  }

  async #needrestartRestarts(byDefault: boolean): Promise<boolean> {
    if (!this.#has('/usr/sbin/needrestart') || !this.#has(needrestartSettings)) return false;
    const answer = await this.#runner.must(['perl', '-e', askNeedrestart, this.#root + needrestartSettings]);
    const [mode, ...units] = answer.split(' ');
    return units.length > 0 && (mode === 'a' || (mode === 'default' && byDefault));
  }
}
