import { z } from 'zod';
import { serialCableSchema } from '../cluster/heartbeats.ts';
import { hostPaths } from '../hostPaths.ts';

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
      /** A block device, an image file, or copies on the hosts themselves. */
      kind: z.enum(['device', 'image', 'copies']),
      /** Device path, or path of the image file on shared storage. */
      source: z.string(),
    }),
  ),
  /** The fence method, and the paths of the poison-pill disks. `none`: this host is alone. */
  fencing: z.object({
    method: z.enum(['sbd-disk', 'sbd-watchdog', 'agent', 'none']),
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
  /** Set while the watchdog cannot fence, because only two hosts are left and they have no witness. */
  awaitsThirdVote: z.literal(true).optional(),
  /** The title of a change of the hosts, the witness or the fencing that has begun and not ended. */
  unfinishedChange: z.string().optional(),
});

export type Manifest = z.infer<typeof manifestSchema>;
export type HostConfig = z.infer<typeof hostConfigSchema>;

/** True for a single host. Earlier releases do not know its fence method, so they take the file for a newer one and leave it. */
export const isAlone = (config: HostConfig | undefined): boolean => config?.fencing.method === 'none';

export const hasCopiedDisks = (config: HostConfig | undefined): boolean =>
  config?.quorumDisks[0]?.kind === 'copies';
