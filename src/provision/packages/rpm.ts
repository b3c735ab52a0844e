import type { PackageUpdate } from '../../contract/cluster/update.ts';
import type { Manager } from './manager.ts';

/**
 * These packages take effect only at a boot. `dnf needs-restarting` goes by such a list too, but is a plugin that a
 * minimal host lacks.
 */
const ofBoot =
  /^(kernel(-core|-rt|-rt-core|-default|-default-base|-uek|-uek-core)?|glibc|linux-firmware|systemd|dbus(-1|-broker|-daemon)?|microcode_ctl|ucode-(intel|amd))$/;

const state: Manager['state'] = {
  argv: [
    'sh',
    '-c',
    "if [ -e /run/reboot-needed ]; then echo reboot-needed; fi; exec rpm --query --all --queryformat '%{NAME} %{INSTALLTIME}\\n'",
  ],
  parse: (stdout, bootedAt) => ({
    needsReboot:
      /^reboot-needed$/m.test(stdout) ||
      [...stdout.matchAll(/^(\S+) (\d+)$/gm)].some(
        ([, name = '', seconds]) => ofBoot.test(name) && Number(seconds) * 1000 > bootedAt,
      ),
    // rpm has no such state: what was not installed is on offer again.
    isUnfinished: false,
  }),
};

/** By default, dnf waits for a lock without end, and Fedora's goes on without a repository that is down. */
const dnfCommand = ['dnf', '--assumeyes', '--setopt=exit_on_lock=True', '--setopt=skip_if_unavailable=False'];
/** With this, dnf keeps the lists that the preview has shown. */
const sameLists = '--setopt=*.metadata_expire=-1';
/** The exit code of `check-update` if there are updates. */
const hasUpdates = 100;

export const dnf: Manager = {
  tool: 'dnf',
  refresh: [...dnfCommand, '--quiet', 'makecache', '--refresh'],
  download: [...dnfCommand, sameLists, '--quiet', 'upgrade', '--best', '--downloadonly'],
  list: {
    argv: [...dnfCommand, sameLists, '--quiet', 'check-update'],
    parse({ code, stdout }) {
      if (code !== 0 && code !== hasUpdates) return undefined;
      // A row is `name.arch version repository`, and a long name wraps it. Indented rows are what gets replaced.
      const rows = [...stdout.matchAll(/^(\S+)\.\w+\s+(\S+-\S+)\s+\S+ *$/gm)];
      const updates = [...new Map(rows.map(([, name = '', to = '']) => [name, { name, to }])).values()];
      return code === hasUpdates && updates.length === 0 ? undefined : { updates, removals: [] };
    },
  },
  state,
  install: [...dnfCommand, `'${sameLists}'`, 'upgrade', '--best'].join(' '),
  byHand: 'dnf upgrade',
};

const zypperCommand = ['zypper', '--non-interactive'];
const update = [...zypperCommand, '--no-refresh', 'update'];

function solvables(xml: string, section: string): PackageUpdate[] {
  const [, list = ''] = xml.split(new RegExp(`</?${section}>`));
  return [...list.matchAll(/<solvable type="package"[^>]*>/g)].map(([tag]) => {
    const attribute = (name: string): string | undefined => new RegExp(` ${name}="([^"]*)"`).exec(tag)?.[1];
    return { name: attribute('name') ?? '', from: attribute('edition-old'), to: attribute('edition') ?? '' };
  });
}

export const zypper: Manager = {
  tool: 'zypper',
  refresh: [...zypperCommand, '--quiet', 'refresh'],
  download: [...update, '--download-only'],
  list: {
    argv: [...zypperCommand, '--xmlout', '--no-refresh', 'update', '--dry-run'],
    parse: ({ code, stdout }) =>
      code !== 0
        ? undefined
        : {
            updates: [...solvables(stdout, 'to-upgrade'), ...solvables(stdout, 'to-install')],
            removals: solvables(stdout, 'to-remove').map(({ name }) => name),
          },
  },
  state,
  install: [
    'export ZYPP_LOCK_TIMEOUT=120',
    `${update.join(' ')}; code=$?`,
    // With 103, zypper has updated itself and must run again. With 102, it asks for a reboot.
    `if [ $code = 103 ]; then ${update.join(' ')}; code=$?; fi`,
    '[ $code = 0 ] || [ $code = 102 ]',
  ].join('\n'),
  byHand: 'zypper update',
};
