import { type Distribution, firstGroups, type InterruptedInstall } from './distribution.ts';
import { ownPackageOf, ubuntuPackageOf } from './fenceAgents.ts';

/** Waits for another apt (unattended-upgrades) instead of failing, and keeps existing configuration files. */
const options = [
  ...['--yes', '--quiet', '--no-install-recommends'],
  ...['-o', 'DPkg::Lock::Timeout=120', '-o', 'APT::Color=0'],
  ...['-o', 'Dpkg::Options::=--force-confdef', '-o', 'Dpkg::Options::=--force-confold'],
];

const apt = (...args: readonly string[]): string[] => [
  ...['env', 'DEBIAN_FRONTEND=noninteractive', 'NEEDRESTART_SUSPEND=1', 'apt-get'],
  ...args,
];

/**
 * `dpkg --audit` is not used, because it also complains about packages that work. The journal holds changes
 * that dpkg had no time to write to its status file; while it exists, apt does nothing.
 */
const statesAndJournal =
  "dpkg-query --show --showformat='${db:Status-Eflag} ${db:Status-Status} ${binary:Package}\\n' && ls /var/lib/dpkg/updates";

export const debian: Distribution = {
  family: 'debian',
  tested: [
    { id: 'debian', version: '12' },
    { id: 'debian', version: '13' },
    // The simulated hosts of the embedded cluster.
    { id: 'minime-embedded', version: '12' },
  ],
  packages: {
    corosync: ['corosync'],
    pacemaker: ['pacemaker'],
    'pacemaker-tools': ['pacemaker-cli-utils'],
    sbd: ['sbd'],
    // Ubuntu has split the package, and dropped its old name by 24.04.
    'resource-agents': ['resource-agents-base', 'resource-agents'],
    'filesystem-agent': ['resource-agents-extra', 'resource-agents'],
    fuser: ['psmisc'],
    'xfs-tools': ['xfsprogs'],
    perl: ['perl'],
    'disk-images': ['qemu-utils'],
    ping: ['iputils-ping'],
    'ssh-server': ['openssh-server'],
  },
  // Since Debian 13, `fence-agents` pulls in sixty packages but not fence_sbd.
  fencePackages: (agent) => [ownPackageOf(agent), ubuntuPackageOf(agent), 'fence-agents'],
  sbdConfig: '/etc/default/sbd',
  nodePackages: ['nodejs'],
  nodeStreams: null,
  installed: (packages) => ({
    argv: ['apt-cache', 'policy', ...packages],
    // apt takes a name that it does not know for a pattern, and answers for other packages.
    parse: (stdout) => [...versionsIn(stdout, 'Installed').keys()].filter((name) => packages.includes(name)),
  }),
  offered: (packages) => ({
    argv: ['apt-cache', 'policy', ...packages],
    parse: (stdout) => versionsIn(stdout, 'Candidate'),
  }),
  simulate: (packages) => ({
    argv: apt('install', ...options, '--simulate', '--', ...packages),
    // An upgraded package has its old version in brackets after the name, so it does not match.
    parse: (stdout) => firstGroups(stdout, /^Inst (\S+) \(/gm),
  }),
  dependants: (packages) => ({
    argv: apt('purge', ...options, '--simulate', '--', ...packages),
    parse: (stdout) =>
      firstGroups(stdout, /^(?:Purg|Remv) (\S+) /gm).filter((name) => !packages.includes(name)),
  }),
  refresh: () => apt('update', '--quiet', '-o', 'DPkg::Lock::Timeout=120'),
  download: (packages) => apt('install', ...options, '--download-only', '--', ...packages),
  install: (packages) => apt('install', ...options, '--', ...packages),
  upgrade: (packages) => apt('install', ...options, '--no-remove', '--', ...packages),
  purge: (packages) => apt('purge', ...options, '--', ...packages),
  repair: {
    query: { argv: ['sh', '-c', statesAndJournal], parse: parseInterruptedInstall },
    configure: [
      'env',
      'DEBIAN_FRONTEND=noninteractive',
      'dpkg',
      '--configure',
      '--pending',
      '--force-confold',
    ],
    // No package names here: apt refuses them while a dependency is missing. `--no-remove`, because apt might
    // otherwise remove packages to fix the dependencies.
    complete: apt('install', ...options, '--fix-broken', '--no-remove'),
    // Without `--reinstall`, apt would try to configure the incomplete packages and fail.
    unpackAgain: (packages) => apt('install', ...options, '--reinstall', '--no-remove', '--', ...packages),
  },
  reason: (output) => reasonOfDpkg(output) ?? /^E: (.+)$/m.exec(output)?.[1],
};

/**
 * Reads lines of `flag state name`, followed by file names. Files of the dpkg journal have numbers as names.
 */
function parseInterruptedInstall(stdout: string): InterruptedInstall | null {
  const lines = stdout.split('\n');
  const states = lines.map((line) => line.split(' ')).filter(({ length }) => length === 3);
  const settled = ['installed', 'config-files', 'not-installed'];
  const whole = states.every(([flag, state = '']) => flag === 'ok' && settled.includes(state));
  if (whole && !lines.some((line) => /^\d+$/.test(line))) return null;
  return {
    unpackAgain: states.filter(([flag]) => flag === 'reinstreq').map(([, , name = '']) => name),
  };
}

/**
 * Finds the first package that failed: the last output of its script, and which step of the package it was.
 */
function reasonOfDpkg(output: string): string | undefined {
  const lines = output.split('\n').map((line) => line.trim());
  const at = lines.findIndex((line) => line.startsWith('dpkg: error processing '));
  if (at === -1) return undefined;
  const name = /^dpkg: error processing (?:package|archive) (\S+)/.exec(lines[at] ?? '')?.[1] ?? 'a package';
  const said = lines.slice(0, at).findLast((line) => line !== '' && !line.startsWith('debconf: '));
  return [`${name}: ${lines[at + 1] ?? ''}`, said].filter((line) => line !== undefined).join('; ');
}

function versionsIn(policy: string, field: 'Installed' | 'Candidate'): Map<string, string> {
  const versions = new Map<string, string>();
  let name = '';
  for (const line of policy.split('\n')) {
    name = firstGroups(line, /^(\S+):$/g)[0] ?? name;
    const [key, version = '(none)'] = line.trim().split(': ');
    if (key === field && version !== '(none)') versions.set(name, version);
  }
  return versions;
}
