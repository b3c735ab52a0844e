import { type Distribution, firstGroups } from './distribution.ts';
import { ownPackageOf } from './fenceAgents.ts';
import { newestOf, rpm } from './rpm.ts';

const zypper = (...args: readonly string[]): string[] => ['zypper', '--non-interactive', '--quiet', ...args];

/** The exit code of a search that has no result. */
const NOTHING_FOUND = 104;

/** Also reads XML, where a message follows its tag. */
const reason = (output: string): string | undefined =>
  /(?:^|>)((?:Problem:|error:|Repository) [^<\n]+)/m.exec(output)?.[1]?.replaceAll('&apos;', "'");

export const suse: Distribution = {
  ...rpm,
  family: 'suse',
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
    perl: ['perl'],
    'disk-images': ['qemu-img', 'qemu-tools'],
    ping: ['iputils'],
    'ssh-server': ['openssh-server', 'openssh'],
  },
  fencePackages: (agent) => [ownPackageOf(agent), 'fence-agents'],
  sbdConfig: '/etc/sysconfig/sbd',
  nodePackages: ['nodejs24', 'nodejs26', 'nodejs22', 'nodejs20', 'nodejs18'],
  nodeStreams: null,
  offered: (packages) => ({
    argv: zypper('search', '--match-exact', '--details', '--type', 'package', ...packages),
    reason,
    // Rows of `status | name | type | version | arch | repository`.
    parse: (stdout) => newestOf(stdout, /\| (\S+) +\| package +\| (?:\d+:)?(\S+) /g),
    otherwise: ({ code }) => (code === NOTHING_FOUND ? new Map() : undefined),
  }),
  simulate: (packages) => ({
    argv: zypper('--xmlout', 'install', '--dry-run', '--no-recommends', ...packages),
    reason,
    parse: (stdout) =>
      firstGroups(stdout.split(/<\/?to-install>/)[1] ?? '', /<solvable type="package" name="([^"]+)"/g),
  }),
  refresh: () => zypper('refresh'),
  download: (packages) => zypper('install', '--download-only', '--no-recommends', ...packages),
  install: (packages) => zypper('install', '--no-recommends', ...packages),
  upgrade: (packages) => zypper('update', '--no-recommends', ...packages),
  reason,
};
