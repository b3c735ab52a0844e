import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';

/**
 * The embedded cluster: simulated hosts that Minime runs itself, for trying things out and causing failures.
 */

const host = z.string().min(1);
const vm = z.string().min(1);
/** Heartbeat links count from 0. */
const link = z.number().int().min(0).max(1);

/** What the mirror of the embedded hosts can publish. A kernel needs a reboot. */
const updateOffers = ['with-kernel', 'without-kernel', 'broken-qemu', 'mended-qemu'] as const;
export type UpdateOffer = (typeof updateOffers)[number];

/** What an update can meet on a host. `question`: dpkg asks one. `never-returns`: the host stays off after its reboot. */
export const packageFaults = [
  'mirror-fails',
  'lock-held',
  'question',
  'boot-full',
  'no-reboot',
  'never-returns',
] as const;
export type PackageFault = (typeof packageFaults)[number];

/**
 * What can be done to the embedded cluster. Hosts are identified by name, VMs by UUID. Every fault can be
 * undone; see `EmbeddedFault`.
 */
export const embeddedActionSchema = z.discriminatedUnion('kind', [
  /** Cuts the power of a host. It stays off until it is booted. */
  z.object({ kind: z.literal('kill-host'), host }),
  /** Freezes the kernel of a host. It is silent until it is fenced, which reboots it. */
  z.object({ kind: z.literal('crash-host'), host }),
  z.object({ kind: z.literal('boot-host'), host }),
  /** Shuts a host down cleanly. The policy decides what happens to its VMs. */
  z.object({ kind: z.literal('shut-down-host'), host }),
  z.object({ kind: z.literal('cut-link'), host, link }),
  z.object({ kind: z.literal('mend-link'), host, link }),
  /** Separates these hosts from the others. They must belong to one cluster and not be all of it. */
  z.object({ kind: z.literal('partition'), hosts: z.array(host).min(1) }),
  /** Undoes all partitions and cut links. */
  z.object({ kind: z.literal('heal-network') }),
  z.object({ kind: z.literal('start-vm'), vm }),
  /** Shuts a VM down from inside the guest, so it is meant to stay off. */
  z.object({ kind: z.literal('shut-down-vm'), vm }),
  /** How all later starts of the VM end, on any host. `hang-once`: the next one hangs, later ones work. */
  z.object({ kind: z.literal('vm-starts'), vm, how: z.enum(['work', 'fail', 'hang', 'hang-once']) }),
  /**
   * Modifies the VM's definition on the quorum disk, as an attacker would. `restore` writes the original
   * back.
   */
  z.object({ kind: z.literal('tamper-definition'), vm }),
  z.object({ kind: z.literal('restore-definition'), vm }),
  /** Changes the state of a host's quorum disk. */
  z.object({
    kind: z.literal('quorum-disk'),
    host,
    becomes: z.enum(['good', 'full', 'read-only', 'unreadable', 'gone']),
  }),
  /** Changes the state of the storage that holds the VMs of this host's cluster. */
  z.object({ kind: z.literal('vm-storage'), host, becomes: z.enum(['good', 'full']) }),
  /** Deletes the disk of a VM, as if by mistake, or brings it back. The VM stops when its disk is deleted. */
  z.object({ kind: z.literal('vm-disk'), vm, becomes: z.enum(['there', 'deleted']) }),
  /** Root on this host deletes the disks of all VMs and all backups that he can. Only the disks can be brought back. */
  z.object({ kind: z.literal('intruder'), host }),
  /** Publishes updates for all hosts of this host's cluster. */
  z.object({ kind: z.literal('offer-updates'), host, offer: z.enum(updateOffers) }),
  z.object({ kind: z.literal('package-fault'), host, fault: z.enum(packageFaults), isThere: z.boolean() }),
  /** Whether fencing this host succeeds. */
  z.object({ kind: z.literal('fencing'), host, works: z.boolean() }),
  z.object({ kind: z.literal('hypervisor'), host, answers: z.boolean() }),
  /** Removes or restores the network bridge of a host. All VMs need it. */
  z.object({ kind: z.literal('bridge'), host, becomes: z.enum(['there', 'missing']) }),
  /** Pulls or plugs the cable of that bridge's uplink. */
  z.object({ kind: z.literal('uplink'), host, works: z.boolean() }),
  /** Hangs the guest of a running VM, lets it continue, or has its watchdog reset it. */
  z.object({ kind: z.literal('guest'), vm, becomes: z.enum(['hung', 'well', 'reset']) }),
  /** Breaks or mends a part of an ESXi host. `network`: that of its management. `hostd`: the service behind its API. */
  z.object({
    kind: z.literal('esxi'),
    host,
    part: z.enum(['power', 'network', 'storage', 'hostd']),
    works: z.boolean(),
  }),
]);
export type EmbeddedAction = z.infer<typeof embeddedActionSchema>;

/** A fault that was caused on purpose and still exists, with the action that undoes it. */
export const embeddedFaultSchema = z.object({
  /** Stays the same while the fault lasts. */
  id: z.string(),
  /** One sentence: "embedded-2 is switched off." */
  title: z.string(),
  host: host.optional(),
  /** UUID of the VM. */
  vm: vm.optional(),
  undo: embeddedActionSchema,
});
export type EmbeddedFault = z.infer<typeof embeddedFaultSchema>;

export const embeddedHostSchema = z.object({
  name: host,
  /** ID in the inventory. Null if the host is not there yet. */
  hostId: z.string().nullable(),
  clusterId: z.string(),
  /** `booting`: switched on, and not yet there. */
  power: z.enum(['on', 'booting', 'off']),
});

export const embeddedVmSchema = z.object({
  uuid: vm,
  name: z.string(),
  clusterId: z.string(),
  /** Bytes. */
  memory: z.number(),
  /** Where it runs or is being started. Null if it is off. */
  host: host.nullable(),
  /** If a start hangs, the state stays `starting`. */
  state: z.enum(['running', 'starting', 'off']),
});

export const embeddedSiteSchema = z.object({
  /**
   * `starting`: being created, or restarted together with the console. `failed`: cannot be used, see `error`;
   * it can be restarted or removed.
   */
  state: z.enum(['starting', 'running', 'removing', 'failed']),
  error: errorInfoSchema.optional(),
  /** Contains everything that belongs to the embedded cluster. Removing the cluster deletes the folder. */
  folder: z.string(),
  /** Speed of its clock relative to real time. */
  speed: z.number().positive(),
  /** True if its hosts were created without high availability, so that deployment can install it. */
  bare: z.boolean(),
  /**
   * Usually one. There are several if there are more hosts than Corosync supports. IDs are those in the
   * section `cluster`.
   */
  clusters: z.array(z.object({ id: z.string(), name: z.string() })),
  hosts: z.array(embeddedHostSchema),
  vms: z.array(embeddedVmSchema),
  /** Absent if there are none. `running`: the names of the VMs that really run there, whatever Minime believes. */
  esxiHosts: z
    .array(embeddedHostSchema.omit({ hostId: true }).extend({ running: z.array(z.string()) }))
    .optional(),
  faults: z.array(embeddedFaultSchema),
});
export type EmbeddedSite = z.infer<typeof embeddedSiteSchema>;

export const embeddedOptionsSchema = z.object({
  hosts: z.number().int().min(1).max(100).default(3),
  /** Default: 12 VMs for three hosts, plus four for each further host. */
  vms: z.number().int().min(0).max(5000).optional(),
  speed: z.number().min(1).max(100).default(1),
  /** Creates hosts without high availability, to try out deployment. */
  bare: z.boolean().default(false),
  /** All VMs have local disks and replicas. Two hosts get a witness. Not with `bare`, and not for a single host. */
  sharesNothing: z.boolean().optional(),
  /** Adds two ESXi hosts, unless `bare`. Default: only to three hosts with their usual VMs. */
  esxi: z.boolean().optional(),
  /** Instead, gives each cluster ESXi hosts, with about this many further VMs in all. */
  esxiVms: z.number().int().min(1).max(5000).optional(),
});
export type EmbeddedOptions = z.infer<typeof embeddedOptionsSchema>;

/** The two ESXi hosts that a site can have, and their VMs. */
export const embeddedEsxi = { hosts: 2, vms: 5 };

/** The number of VMs on so many Linux hosts, unless the options name another. */
export const embeddedVmCount = (hosts: number): number => 12 + Math.max(0, hosts - 3) * 4;

/** The simulated machine outside the cluster that stores backups. No connection goes to that name. */
export const embeddedBackupMachine = { user: 'backup', machine: 'nas.invalid', folder: '/srv/backups' };

/** The simulated bucket for a vault. No request goes to that address, and its keys open nothing. */
export const embeddedBucket = {
  address: 'https://embedded.invalid/vault',
  accessKey: 'embedded',
  secretKey: 'embedded',
};
