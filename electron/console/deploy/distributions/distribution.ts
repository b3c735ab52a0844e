import { type ExecResult } from '../../ssh/remoteHost.ts';

export type Family = 'debian' | 'rhel' | 'suse';

/** A question to a package manager, for `ask`. Read-only. `parse` and `otherwise` return undefined if they find no answer. */
export interface Query<T> {
  argv: readonly string[];
  parse(stdout: string): T | undefined;
  /** For tools that give some answers with an exit code other than 0. */
  otherwise?(result: ExecResult): T | undefined;
  /** Finds the reason for a failure in the output. Default: its last lines. */
  reason?(output: string): string | undefined;
}

/** What the first group of `pattern` matches, without the architecture that apt puts after a colon. */
export const firstGroups = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, name = '']) => name.replace(/:.*/, ''));

/** What an installation or removal left behind when it was interrupted, for example by a power cut. */
export interface InterruptedInstall {
  /** Packages that may be only partly unpacked. */
  unpackAgain: string[];
}

/**
 * Commands that finish an interrupted installation, in this order. They must not be interrupted themselves.
 */
export interface PackageRepair {
  /** `parse` returns null if nothing is left to repair. Read-only. */
  query: { argv: readonly string[]; parse(stdout: string): InterruptedInstall | null };
  /**
   * Configures the packages that are fully unpacked. Until then, the package manager refuses everything else.
   */
  configure: readonly string[];
  /** Installs missing dependencies of the installed packages. */
  complete: readonly string[];
  unpackAgain(packages: readonly string[]): string[];
}

/**
 * What differs between distributions: package names, package manager, paths. Commands are argument arrays.
 */
export interface Distribution {
  family: Family;
  /** The releases on which a test deploys, by ID and VERSION_ID of os-release. Their relatives do not count. */
  tested: readonly { id: string; version: string }[];
  /** For each capability, the packages that can provide it, best first. Names change between releases. */
  packages: Record<Capability, readonly string[]>;
  /** Packages of the standard modules that Minime uses, where they do not come with the interpreter. */
  perlModules?: readonly string[];
  /**
   * Packages that may contain a fence agent, smallest first. The first available one contains it. A later one
   * may not, even if it is installed.
   */
  fencePackages(agent: string): readonly string[];
  /** Environment file of sbd.service. */
  sbdConfig: string;
  /** Packages that may contain Node.js, best first. */
  nodePackages: readonly string[];
  /** Newer versions that are offered only on request. Null if the family has no such thing. */
  nodeStreams: {
    /** Node's package, and those that it requires of the stream. */
    packages: readonly [string, ...string[]];
    list: Query<string[]>;
    /** Also upgrades what is installed. Must not be interrupted. */
    switchTo(stream: string): string[];
  } | null;
  /** Which of these packages are installed. Needs no network. */
  installed(packages: readonly string[]): Query<string[]>;
  /** Which of these packages are available, and in which version. */
  offered(packages: readonly string[]): Query<Map<string, string>>;
  /** All packages that an installation would add. */
  simulate(packages: readonly string[]): Query<string[]>;
  /** Which other installed packages need one of these. */
  dependants(packages: readonly string[]): Query<string[]>;
  /** Fetches current package lists. */
  refresh(): string[];
  /** Only downloads. May be interrupted at any time. */
  download(packages: readonly string[]): string[];
  /** Installs without prompting and keeps existing configuration. Must not be interrupted. */
  install: (packages: readonly string[]) => string[];
  /** The same for packages that are installed in an older version. Removes none. */
  upgrade: (packages: readonly string[]) => string[];
  /** Removes packages and their configuration. Must not be interrupted. */
  purge(packages: readonly string[]): string[];
  /** Null if the package manager repairs itself. */
  repair: PackageRepair | null;
  /**
   * Finds the reason for a failure in the output of one of these commands. Undefined if the output contains
   * none.
   */
  reason: (output: string) => string | undefined;
}

export const capabilities = [
  'corosync',
  'pacemaker',
  'pacemaker-tools',
  'sbd',
  'ssh-server',
  /** IPaddr2, for virtual IP addresses. */
  'resource-agents',
  /** Mounts backup disks. */
  'filesystem-agent',
  /**
   * The agent that mounts backup disks calls it, but does not depend on its package on every distribution.
   */
  'fuser',
  'xfs-tools',
  /** With all its standard modules, for the heartbeat on shared storage. */
  'perl',
  /** qemu-img and qemu-nbd, for backups, snapshots and trials. QEMU itself works without them. */
  'disk-images',
  /** Tells a dead ESXi host from one whose services hang. */
  'ping',
] as const;
export type Capability = (typeof capabilities)[number];
