import type { PackageUpdate } from '../../contract/cluster/update.ts';
import type { Manager } from './manager.ts';

/** needrestart would restart Corosync and the agent in the middle of the installation. */
const environment = [
  'DEBIAN_FRONTEND=noninteractive',
  'NEEDRESTART_SUSPEND=1',
  'APT_LISTCHANGES_FRONTEND=none',
  'UCF_FORCE_CONFFOLD=1',
];
const aptGet = ['env', ...environment, 'apt-get', '--quiet', '-o', 'APT::Color=0'];
const upgrade = ['dist-upgrade', '--yes', '--fix-broken'];
/** These answer dpkg's question about a configuration file that the admin has changed: it stays. */
const keepFiles = ['--force-confdef', '--force-confold'];

const state = [
  'echo "running $(uname -r)"',
  'for file in /boot/vmlinuz-*; do echo "installed ${file#/boot/vmlinuz-}"; done',
  'if [ -e /run/reboot-required ]; then echo reboot-required; fi',
  // The journal holds changes that dpkg had no time to write to its status file.
  'for file in /var/lib/dpkg/updates/[0-9]*; do if [ -e "$file" ]; then echo unfinished; fi; done',
  "exec dpkg-query --show --showformat='package ${db:Status-Eflag} ${db:Status-Status}\\n'",
].join('\n');

const newerLast = new Intl.Collator('en', { numeric: true });

/** "6.1.0-28-cloud-amd64" and "6.12.43+deb13-cloud-amd64" replace only kernels of the kind cloud-amd64. */
const kindOf = (kernel: string): string => kernel.replace(/^[^-]+-(\d+-)?/, '');

const all = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, found = '']) => found);

export const apt: Manager = {
  tool: 'apt-get',
  // Without this mode, a mirror that does not answer is only a warning.
  refresh: [...aptGet, '-o', 'APT::Update::Error-Mode=any', 'update'],
  download: [...aptGet, ...upgrade, '--download-only'],
  list: {
    argv: [...aptGet, '--simulate', '-o', 'Debug::NoLocking=1', ...upgrade],
    parse: ({ code, stdout }) =>
      code !== 0
        ? undefined
        : {
            updates: [...stdout.matchAll(/^Inst (\S+) (?:\[(\S+)\] )?\((\S+) (.*)$/gm)].map(
              ([, name = '', from, to = '', origin = '']): PackageUpdate => ({
                name,
                from,
                to,
                ...(/-security\b/.test(origin) && { security: true }),
              }),
            ),
            removals: all(stdout, /^Remv (\S+)/gm),
            heldBack: /have been kept back:\n((?: .*\n)+)/.exec(stdout)?.[1]?.match(/\S+/g) ?? undefined,
          },
  },
  state: {
    argv: ['sh', '-c', state],
    parse(stdout) {
      const [running = ''] = all(stdout, /^running (.+)$/gm);
      const hasNewerKernel = all(stdout, /^installed (.+)$/gm).some(
        (kernel) => kindOf(kernel) === kindOf(running) && newerLast.compare(kernel, running) > 0,
      );
      return {
        needsReboot: hasNewerKernel || /^reboot-required$/m.test(stdout),
        isUnfinished: /^(unfinished|package (?!ok (installed|config-files|not-installed)$).*)$/m.test(stdout),
      };
    },
  },
  install: [
    // apt does nothing until dpkg has caught up. If that fails, a newer package may still mend it.
    ['env', ...environment, 'dpkg', '--configure', '--pending', ...keepFiles].join(' '),
    [
      ...[...aptGet, ...upgrade, '--no-remove', '-o', 'DPkg::Lock::Timeout=120'],
      ...keepFiles.flatMap((option) => ['-o', `Dpkg::Options::=${option}`]),
    ].join(' '),
  ].join('\n'),
  byHand: 'apt-get dist-upgrade',
};
