import type { HostUpdates } from '../../../../src/contract/host-api/hostUpdates.ts';

export type Family = 'debian' | 'rhel' | 'suse';

/** What a package manager knows about a package without installing it. */
export interface PackageState {
  installed: boolean;
  /** Version that would be installed. Absent if the package is not available. */
  candidate?: string;
}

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
  /**
   * Packages that may contain a fence agent, smallest first. The first available one contains it. A later one
   * may not, even if it is installed.
   */
  fencePackages(agent: string): readonly string[];
  /** Environment file of sbd.service. */
  sbdConfig: string;
  /** Which of these packages are installed, and which are available. Read-only. */
  query(packages: readonly string[]): { argv: string[]; parse(stdout: string): Map<string, PackageState> };
  /** Which further packages an installation would add. Null if that cannot be known beforehand. Read-only. */
  simulate: ((packages: readonly string[]) => { argv: string[]; parse(stdout: string): string[] }) | null;
  /** Which packages a purge would remove. Null if that cannot be known beforehand. Read-only. */
  simulatePurge:
    | ((packages: readonly string[]) => { argv: string[]; parse(stdout: string): string[] })
    | null;
  /** Fetches current package lists. */
  refresh(): string[];
  /** Only downloads. May be interrupted at any time. */
  download(packages: readonly string[]): string[];
  /** Installs without prompting and keeps existing configuration. Must not be interrupted. */
  install(packages: readonly string[]): string[];
  /** Removes packages and their configuration. Must not be interrupted. */
  purge(packages: readonly string[]): string[];
  /** Null if the package manager repairs itself. */
  repair: PackageRepair | null;
  /** Which updates there are. Read-only, and does not ask the network. Null if that cannot be found out. */
  updates: { argv: readonly string[]; parse(stdout: string): HostUpdates } | null;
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
  'node',
  'ssh-server',
  'resource-agents',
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
