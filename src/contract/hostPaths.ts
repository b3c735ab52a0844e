/** Paths that deployment uses on a host. Everything below them belongs to root. */
export const hostPaths = {
  config: '/etc/minime',
  /** `Manifest`, mode 0600: what deployment installed, so that it can be verified and removed. */
  manifest: '/etc/minime/manifest.json',
  /** `HostConfig`, mode 0600. */
  hostConfig: '/etc/minime/host.json',
  /** 32 random bytes in hex, mode 0600: the HMAC key for all definitions. */
  clusterKey: '/etc/minime/cluster.key',
  /** Programs of the admin that run around backups. It is outside `config`, so that they outlast a removal. */
  backupHooks: '/etc/minime-backup-hooks',
  program: '/usr/lib/minime/vmcl.cjs',
  command: '/usr/sbin/vmcl',
  /** Exists only if /usr/bin/node cannot run the program. */
  nodeFolder: '/usr/lib/minime/node',
  /** Minime's own Node.js, or a link to one of the host. In a folder `bin`, so that SELinux labels it as a program. */
  node: '/usr/lib/minime/node/bin/node',
  /** Connects consoles and other hosts to the agent. */
  relay: '/usr/lib/minime/relay',
  /** Starts tools for the agent and for backups. */
  launcher: '/usr/lib/minime/launcher',
  /** The SSH wrapper that libvirt uses to connect to the target host of a migration. */
  dispatchSsh: '/usr/lib/minime/dispatch-ssh',
  /** The program with which fence agents send poison pills. */
  sbdReadBack: '/usr/lib/minime/sbd-read-back',
  /** Writes and reads the heartbeats on shared storage. */
  heartbeat: '/usr/lib/minime/heartbeat',
  /** Mount points of quorum disks: one folder per home host. */
  quorumDisks: '/var/lib/minime/quorum',
  /** Mount points of backup disks: one folder per disk. */
  backupDisks: '/var/lib/minime/backup',
  state: '/var/lib/minime',
  /** While either file exists, drop-ins keep the units of the cluster engine from starting. */
  engineHeld: '/var/lib/minime/engine-held',
  engineHeldUntilBoot: '/run/minime/engine-held',
  agentFolder: '/usr/lib/ocf/resource.d/minime',
  /** SSH keys that the hosts of a cluster use to call each other; see `docs/failover.md`. */
  dispatch: '/etc/minime/dispatch',
  /** Failover records, one file each. */
  history: '/var/lib/minime/history',
  /** What V8 has compiled of the program, for the next backup. */
  codeCache: '/run/minime/code',
} as const;

/** On a backup machine: the folder of the program in the account's home, and the ending of its code cache beside it. */
export const programFolder = '.minime';
export const codeCacheSuffix = '.cache';

/** Of a host that is alone. Below `state`: its jobs and other settings. Below /run/minime: what stands for its quorum disk. */
export const documentsFolder = 'documents';
export const aloneFolder = 'alone';

/** In `state`: the files of the copied quorum disk of each host that was lost and removed, in a folder of its name. */
export const keptDisksFolder = 'kept-quorum-disks';
