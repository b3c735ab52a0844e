import { z } from 'zod';
import { serialCableSchema } from '../cluster/heartbeats.ts';

/** Paths that deployment uses on a host. Everything below them belongs to root. */
export const hostPaths = {
  config: '/etc/minime',
  /** `Manifest`, mode 0600: what deployment installed, so that it can be verified and removed. */
  manifest: '/etc/minime/manifest.json',
  /** `HostConfig`, mode 0600. */
  hostConfig: '/etc/minime/host.json',
  /** 32 random bytes in hex, mode 0600: the HMAC key for all definitions. */
  clusterKey: '/etc/minime/cluster.key',
  program: '/usr/lib/minime/vmcl.cjs',
  command: '/usr/sbin/vmcl',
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
  agentFolder: '/usr/lib/ocf/resource.d/minime',
  /** SSH keys that the hosts of a cluster use to call each other; see `docs/failover.md`. */
  dispatch: '/etc/minime/dispatch',
  /** Failover records, one file each. */
  history: '/var/lib/minime/history',
} as const;

/** An account that can only look may run this as root, and nothing else. */
export const viewCommand = [hostPaths.command, 'serve', '--read-only'] as const;

export const manifestSchema = z.object({
  format: z.literal(1),
  clusterId: z.string(),
  vmclVersion: z.string(),
  writtenAt: z.number(),
  /**
   * Files with SHA-256 (hex) and mode (octal text), in the order in which they were installed. There is no
   * checksum if the host generated the content itself (keys).
   */
  files: z.array(z.object({ path: z.string(), sha256: z.string().optional(), mode: z.string() })),
  /** Packages that deployment installed. Packages that were already there are not listed. */
  packages: z.array(z.string()),
  /** systemd units that deployment enabled. */
  units: z.array(z.string()),
});

/** The cluster's name, and how to reach this host's own quorum disk and those of the others. */
export const hostConfigSchema = z.object({
  /** Version of this format. */
  format: z.literal(1),
  /** Assigned at deployment. Identifies the cluster, since names may repeat. */
  clusterId: z.string(),
  /** The name that the admin gave the cluster. */
  clusterName: z.string(),
  /** The name of this host in the cluster. */
  nodeName: z.string(),
  /** The quorum disk of each host. */
  quorumDisks: z.array(
    z.object({
      /** The host that it belongs to. */
      home: z.string(),
      /** A block device, or an image file. */
      kind: z.enum(['device', 'image']),
      /** Device path, or path of the image file on shared storage. */
      source: z.string(),
    }),
  ),
  /** The fence method, and the paths of the poison-pill disks. */
  fencing: z.object({
    method: z.enum(['sbd-disk', 'sbd-watchdog', 'agent']),
    devices: z.array(z.string()),
  }),
  /**
   * How hosts call each other over SSH, including this one. Absent if deployed by a version that did not
   * support this.
   */
  dispatch: z
    .object({
      /** TCP port of the sshd that answers other hosts. */
      port: z.number().int().min(1).max(65535),
      /** Node name → addresses, best first: those on the heartbeat networks. */
      hosts: z.record(z.string(), z.array(z.string()).min(1)),
    })
    .optional(),
  /** Folders that deployment verified to be the same on all hosts. VM disks below them count as shared. */
  sharedFolders: z.array(z.string()).optional(),
  /** Serial cables between the hosts of the cluster, which carry a heartbeat. */
  serialCables: z.array(serialCableSchema).optional(),
});

export type Manifest = z.infer<typeof manifestSchema>;
export type HostConfig = z.infer<typeof hostConfigSchema>;
