/** Reads the settings of the programs that update a host by themselves. Pure. */

/** The packages whose update restarts the engine. */
export const enginePackages = ['corosync', 'pacemaker'];

/** The words that apt takes for true. dnf knows some of them. */
const isTrue = (value: string | undefined): boolean => /^(1|yes|true|with|on|enable)$/i.test(value ?? '');

export interface AptSettings {
  /** True if apt's daily job calls unattended-upgrades. */
  isPeriodic: boolean;
  installsOnShutdown: boolean;
  reboots: boolean;
  /** Those of `enginePackages` that its lists let it update. */
  allowed: string[];
  /** True for Ubuntu's hook, with which needrestart restarts services unless it is told otherwise. */
  restartsByDefault: boolean;
}

/** From the output of `apt-config dump`, whose names ignore case. */
export function parseAptSettings(dump: string): AptSettings {
  const entries = [...dump.matchAll(/^(\S+) "(.*)";$/gm)];
  const all = (name: string): string[] =>
    entries.flatMap(([, key = '', value = '']) => (key.toLowerCase() === name ? [value] : []));
  const [enable = '1'] = all('apt::periodic::enable');
  const [interval = '0'] = all('apt::periodic::unattended-upgrade');
  const own = (name: string): string[] => all(`unattended-upgrade::${name}`);
  const [blacklist, whitelist] = [own('package-blacklist::'), own('package-whitelist::')];
  // Unless the whitelist is strict, other packages come along as dependencies.
  const isStrict = whitelist.length > 0 && isTrue(own('package-whitelist-strict')[0]);
  return {
    isPeriodic: enable !== '0' && interval !== '0' && interval !== '',
    installsOnShutdown: isTrue(own('installonshutdown')[0]),
    reboots: isTrue(own('automatic-reboot')[0]),
    allowed: enginePackages.filter(
      (name) => !isListed(name, blacklist) && (!isStrict || isListed(name, whitelist)),
    ),
    restartsByDefault: all('dpkg::post-invoke::').some((hook) => hook.includes('apt-pinvoke -m u')),
  };
}

/** As Python's `re.match` does. A pattern that only Python understands matches nothing. */
const isListed = (name: string, patterns: readonly string[]): boolean =>
  patterns.some((pattern) => {
    try {
      return new RegExp(`^(?:${pattern})`).test(name);
    } catch {
      return false;
    }
  });

/** True if `apply_updates` is on in the section `commands`. A later file overrides an earlier one. */
export function dnfApplies(files: readonly string[]): boolean {
  const sections = files.flatMap((text) => text.split(/^(?=\[)/m));
  const commands = sections.filter((section) => section.startsWith('[commands]')).join('\n');
  return isTrue([...commands.matchAll(/^apply_updates\s*[=:]\s*(\S+)/gm)].at(-1)?.[1]);
}

/** Each line of cron-apt's actions holds the arguments of an apt-get. The stock ones only download. */
export const cronAptInstalls = (actions: string): boolean =>
  actions
    .split('\n')
    .map((line) => line.replace(/#.*/, ''))
    .some(
      (line) =>
        /(^|\s)(dist-|full-|safe-)?upgrade(\s|$)/.test(line) &&
        !/\s(-[a-z]*[ds][a-z]*|--download-only|--simulate|--dry-run)(\s|$)/.test(` ${line}`),
    );
