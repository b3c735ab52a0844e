import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { type NodeArchives, readNodeArchives } from './own-node/archives.ts';

/** The host program and its accompanying files, as they are copied to a host. */
export interface HostResources {
  /** Version of the vmcl bundle. */
  version: string;
  files: readonly InstalledFile[];
  /** For hosts that cannot get a Node.js from their distribution. */
  nodeArchives?: NodeArchives;
}

export interface InstalledFile {
  /** Absolute path on the host. */
  path: string;
  mode: string;
  bytes: Buffer;
}

export const AGENT_UNIT = 'minime-agent.service';
export const DISPATCH_UNIT = 'minime-dispatch.service';
/** systemd units that deployment enables and starts last. */
export const HOST_UNITS = [
  'minime-heartbeat.service',
  DISPATCH_UNIT,
  AGENT_UNIT,
  'minime-shutdown.service',
  'minime-restore-points.socket',
] as const;
/** Units that others start. */
const startedUnits = ['minime-restore-points@.service'];

/** Pacemaker calls this script for events in the cluster. */
export const ALERT = '/usr/lib/minime/alert';
/** Creates the files that the alert script writes to, during deployment and at boot. */
export const TMPFILES = '/etc/tmpfiles.d/minime.conf';
export const UNIT_FOLDER = '/etc/systemd/system';
/** Drop-ins for units of the distribution, by unit name. */
const dropIns = {
  /** Keeps it from starting VMs at boot and from suspending them at shutdown. */
  'libvirt-guests.service': 'systemd/libvirt-guests.conf',
  /**
   * Debian's sshd, as a daemon or started per connection. On other distributions, sshd needs no runtime
   * folder.
   */
  'ssh.service': 'systemd/ssh.conf',
  'ssh@.service': 'systemd/ssh.conf',
  /** Keeps the engine from starting while high availability is paused. */
  'corosync.service': 'systemd/engine.conf',
  'corosync-qdevice.service': 'systemd/engine.conf',
  'pacemaker.service': 'systemd/engine.conf',
};
export const DROP_IN_FOLDERS = Object.keys(dropIns).map((unit) => `${UNIT_FOLDER}/${unit}.d`);

/** SELinux chooses a domain by the file that systemd starts, so the server of restore points has its own copy of vmcl. */
const forSelinux = [
  { source: 'bin/vmcl', path: '/usr/lib/minime/vmcl-for-vms', mode: '0755' },
  { source: 'selinux/minime.cil', path: '/usr/lib/minime/minime.cil', mode: '0644' },
];

/** The files in `resources/host` and where they are installed (see its README). */
const installed: readonly { source: string; path: string; mode: string }[] = [
  { source: 'bin/vmcl', path: hostPaths.command, mode: '0755' },
  ...forSelinux,
  { source: 'bin/relay', path: hostPaths.relay, mode: '0755' },
  { source: 'bin/launcher', path: hostPaths.launcher, mode: '0755' },
  { source: 'bin/dispatch-ssh', path: hostPaths.dispatchSsh, mode: '0755' },
  { source: 'bin/sbd-read-back', path: hostPaths.sbdReadBack, mode: '0755' },
  { source: 'bin/heartbeat', path: hostPaths.heartbeat, mode: '0755' },
  // `minime.conf` there is the drop-in for the watchdog's driver.
  { source: 'systemd/sbd.conf', path: `${UNIT_FOLDER}/sbd.service.d/minime-heartbeat.conf`, mode: '0644' },
  { source: 'ocf/quorum-disk', path: `${hostPaths.agentFolder}/quorum-disk`, mode: '0755' },
  { source: 'ocf/vmcl', path: `${hostPaths.agentFolder}/vmcl`, mode: '0755' },
  { source: 'alert/minime-alert', path: ALERT, mode: '0755' },
  { source: 'tmpfiles/minime.conf', path: TMPFILES, mode: '0644' },
  ...[...HOST_UNITS, ...startedUnits].map((name) => ({
    source: `systemd/${name}`,
    path: `${UNIT_FOLDER}/${name}`,
    mode: '0644',
  })),
  ...Object.entries(dropIns).map(([unit, source]) => ({
    source,
    path: `${UNIT_FOLDER}/${unit}.d/minime.conf`,
    mode: '0644',
  })),
];

export const ALONE_UNITS = [AGENT_UNIT, 'minime-restore-points.socket'] as const;

/** What a host gets that is alone. Nothing of it changes how the host boots or shuts down its VMs, or listens on its network. */
export function aloneFiles({ files }: HostResources): InstalledFile[] {
  const paths: string[] = [hostPaths.command, hostPaths.relay, hostPaths.launcher, hostPaths.program];
  const units = [...ALONE_UNITS, ...startedUnits].map((name) => `${UNIT_FOLDER}/${name}`);
  // It has no user of Pacemaker.
  const withoutPacemaker = (bytes: Buffer): Buffer =>
    Buffer.from(String(bytes).replace(/^.*\bhacluster\b.*\n/gm, ''));
  return files.flatMap((file) =>
    file.path === TMPFILES
      ? { ...file, bytes: withoutPacemaker(file.bytes) }
      : [...paths, ...units, ...forSelinux.map(({ path }) => path)].includes(file.path)
        ? file
        : [],
  );
}

const instance = (name: string): string => name.replace('@.', '@x.');

/**
 * The units to query to find out whether systemd has read the unit files at these paths. For a template, only
 * an instance can be queried. A drop-in may belong to a unit that is not installed.
 */
export function loadedUnits(paths: readonly string[]): { own: string[]; others: string[] } {
  const names = paths
    .filter((path) => path.startsWith(`${UNIT_FOLDER}/`))
    .map((path) => path.slice(UNIT_FOLDER.length + 1));
  return {
    own: names.filter((name) => !name.includes('/')).map(instance),
    others: names.flatMap((name) => /^(.+)\.d\//.exec(name)?.[1] ?? []).map(instance),
  };
}

/** Reads the files for hosts from this installation of Minime. Rejects if one is missing. */
export async function readHostResources(
  /** The folder `resources/host`. */
  hostFiles: string,
  /** The bundle, `vmcl.cjs`. */
  hostProgram: string,
  version: string,
  /** Where the console keeps archives of Node.js. */
  nodeFolder?: string,
): Promise<HostResources> {
  const sources = [
    ...installed.map(({ source, ...target }) => ({ source: join(hostFiles, source), ...target })),
    // Installed last: an update that was interrupted before this is offered again, because the host still reports
    // its old version.
    { source: hostProgram, path: hostPaths.program, mode: '0644' },
  ];
  const files = await Promise.all(
    sources.map(async ({ source, ...target }) => ({ ...target, bytes: await readFile(source) })),
  );
  return {
    version,
    files,
    ...(nodeFolder === undefined ? {} : { nodeArchives: await readNodeArchives(nodeFolder) }),
  };
}
