import { type Distribution, firstGroups } from './distribution.ts';
import { ownPackageOf } from './fenceAgents.ts';
import { newestOf, rpm } from './rpm.ts';

const dnf = (...args: readonly string[]): string[] => ['dnf', '--assumeyes', '--quiet', ...args];
const onlyRequired = '--setopt=install_weak_deps=False';
/** Fedora's dnf would succeed without the repositories that are down. One whose own settings allow that is still skipped. */
const strict = '--setopt=skip_if_unavailable=False';

export const rhel: Distribution = {
  ...rpm,
  family: 'rhel',
  tested: [],
  packages: {
    corosync: ['corosync'],
    pacemaker: ['pacemaker'],
    'pacemaker-tools': ['pacemaker-cli'],
    sbd: ['sbd'],
    'resource-agents': ['resource-agents'],
    'filesystem-agent': ['resource-agents'],
    fuser: ['psmisc'],
    'xfs-tools': ['xfsprogs'],
    // The package "perl" is all of Perl, with a C compiler.
    perl: ['perl-interpreter', 'perl'],
    'disk-images': ['qemu-img'],
    ping: ['iputils'],
    'ssh-server': ['openssh-server'],
  },
  // These bring Errno, Fcntl, POSIX and Socket, which are packed differently in each release.
  perlModules: ['perl-Digest-SHA', 'perl-IO', 'perl-IO-Socket-IP', 'perl-JSON-PP', 'perl-Time-HiRes'],
  fencePackages: (agent) => [ownPackageOf(agent), 'fence-agents-all'],
  sbdConfig: '/etc/sysconfig/sbd',
  // Since Fedora 44, /usr/bin/node is in one of the packages that end in -bin.
  nodePackages: ['nodejs', 'nodejs24-bin', 'nodejs26-bin', 'nodejs22-bin'],
  nodeStreams: {
    packages: ['nodejs', 'nodejs-libs'],
    list: {
      // All modules: for a name that has none, dnf ends as it does after an error.
      argv: ['dnf', '--quiet', strict, 'module', 'list'],
      parse: (stdout) => firstGroups(stdout, /^nodejs +(\d+) /gm),
      // A dnf 5 that was built without modules does not know the command.
      otherwise: ({ code }) => (code === 2 ? [] : undefined),
    },
    switchTo: (stream) => dnf(onlyRequired, 'module', 'switch-to', `nodejs:${stream}`),
  },
  offered: (packages) => ({
    argv: ['dnf', '--quiet', strict, 'repoquery', '--queryformat', '%{name} %{version}\n', ...packages],
    parse: (stdout) => newestOf(stdout, /^(\S+) (\S+)$/gm),
  }),
  simulate: (packages) => ({
    argv: ['dnf', '--assumeno', 'install', onlyRequired, ...packages],
    parse: newIn,
    // dnf ends with 1 after its "no" and after an error. Only the first has a table.
    otherwise: ({ code, stdout }) => (code === 1 && newIn(stdout).length > 0 ? newIn(stdout) : undefined),
  }),
  refresh: () => dnf('makecache', '--refresh'),
  download: (packages) => dnf('install', onlyRequired, '--downloadonly', ...packages),
  install: (packages) => dnf('install', onlyRequired, ...packages),
  upgrade: (packages) => dnf('upgrade', onlyRequired, ...packages),
  reason: (output) =>
    /^ *(?:Problem|[Ee]rror): (\S.*(?:\n +- .*)?)/m.exec(output)?.[1]?.replace(/\n +-/, ':'),
};

/** The new packages in the table of a transaction. The rest of a long row continues with more indentation. */
const newIn = (table: string): string[] =>
  table
    .split(/^(?=\S)/m)
    .filter((section) => /^Installing( dependencies)?:/.test(section))
    .flatMap((section) => firstGroups(section, /^ (\S+)/gm));
