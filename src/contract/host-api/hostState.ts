import { z } from 'zod';
import { backupsSectionSchema } from '../backups/backupStatus.ts';
import { clusterSectionSchema } from '../cluster/clusterState.ts';
import { findingSchema } from '../finding.ts';
import { copyLabelSchema } from '../vm/copies.ts';
import { guestWatchSchema } from '../vm/guestWatch.ts';
import { replicasSectionSchema } from '../vm/replicas.ts';
import { trialsSectionSchema } from '../vm/trial.ts';
import { pauseSchema, vmStates } from '../vm/vm.ts';
import { failoverSectionSchema, historySectionSchema, policySectionSchema } from './clusterSections.ts';
import { selfTestStateSchema } from './selfTest.ts';
import { vmStorageSchema } from './storage.ts';
import { vmwareSectionSchema } from './vmwareSection.ts';

/**
 * What a host reports about itself, in sections that change at different rates. `vmcl status` prints all of
 * them; `vmcl serve` pushes a whole section whenever it changes. Unless stated otherwise, times are Unix
 * milliseconds of the host's clock, sizes bytes, and latencies microseconds.
 */

const epochMs = z.number().int().nonnegative();
const bytes = z.number().int().nonnegative();
const percent = z.number().min(0);

export const foreignVmSchema = z.object({
  /** As its owner has named it. */
  name: z.string(),
  /** What runs it: "qemu:///session", "VirtualBox", … */
  kind: z.string(),
  /** The account that it belongs to. */
  user: z.string(),
});
export type ForeignVm = z.infer<typeof foreignVmSchema>;

export const systemSectionSchema = z.object({
  /** The host name of the machine. */
  hostname: z.string(),
  /** Node name in the cluster. Equals the hostname until the host belongs to a cluster. */
  nodeName: z.string(),
  /** From `/etc/machine-id`. */
  machineId: z.string(),
  /** From `/etc/os-release`. */
  distribution: z.object({ id: z.string(), version: z.string(), prettyName: z.string() }),
  /** Release of the running kernel. */
  kernel: z.string(),
  /** The time zone of its schedules and its retention. Absent up to 0.3.0. */
  timeZone: z.string().optional(),
  /** The folders that deployment proved to be the same on all hosts. Absent up to 0.3.0. */
  sharedFolders: z.array(z.string()).optional(),
  /** When the host booted. */
  bootedAt: epochMs,
  /** Version of the host program. */
  vmclVersion: z.string(),
  /** VMs outside `qemu:///system`, which Minime neither backs up nor restarts. At most 200. */
  foreignVms: z.array(foreignVmSchema).optional(),
  /** Programs whose unattended updates may restart Corosync, such as `unattended-upgrades`. Absent if there are none. */
  updaters: z.array(z.string()).optional(),
  /** What runs the VMs. */
  hypervisor: z.object({
    /** `embedded`: simulated, in the embedded cluster. */
    kind: z.enum(['libvirt', 'embedded']),
    /** Version of the hypervisor. Absent if it does not answer. */
    version: z.string().optional(),
    /** True if it answers. */
    reachable: z.boolean(),
  }),
  /** Its test of itself. Absent if it has none: on embedded hosts, and up to 0.3.0. */
  selfTest: selfTestStateSchema.optional(),
  /** Current problems of this host. Never contains findings of severity `ok`. */
  problems: z.array(findingSchema),
});

export const loadSectionSchema = z.object({
  /** Number of processor cores. */
  cores: z.number().int().positive(),
  /** Use of all cores together, 0 to 100. */
  cpuPercent: percent,
  /** All memory of the host. */
  memoryTotal: bytes,
  /** Memory that a new VM could get without swapping: MemAvailable, and the cache that ZFS can free. */
  memoryFree: bytes,
  /** By VM UUID. `cpuPercent` is relative to one core, so a VM with 4 vCPUs can reach 400. */
  vms: z.record(
    z.string(),
    // One invalid entry must not invalidate the others.
    z.object({ cpuPercent: percent, memoryUsed: bytes }).catch({ cpuPercent: 0, memoryUsed: 0 }),
  ),
});

export const protectionSchema = z.object({
  /** Set on a single host, which restarts the VM only after a crash. */
  alone: z.literal(true).optional(),
  /** Set if another host would start it from a replica. */
  replicated: z.literal(true).optional(),
  /** The host that has that replica. */
  replicaOn: z.string().optional(),
  /** False if a finding is an error, so that the VM could not start on another host, or is `vm-not-proved` or about its replica. */
  protected: z.boolean(),
  /** What prevents or endangers a start on another host. */
  findings: z.array(findingSchema),
});

export const vmSchema = z.object({
  /** UUID of the VM. */
  uuid: z.string(),
  /** Name of the VM. */
  name: z.string(),
  /** As the hypervisor reports it. */
  state: z.enum(vmStates).catch('unknown'),
  /** Why it is paused. Absent unless `state` is `paused`. */
  pause: pauseSchema.optional(),
  /** When the state last changed. Absent if it has not changed since vmcl started. */
  stateSince: epochMs.optional(),
  /** The memory that it is configured with. */
  memory: bytes,
  /** True if its memory comes from the host's huge pages, which are not part of the free memory. */
  hugePages: z.literal(true).optional(),
  /** Number of its virtual CPUs. */
  vcpus: z.number().int().positive(),
  /**
   * SHA-256 (hex) of everything that must match for the definition on the quorum disk to be current: XML,
   * NVRAM, TPM state.
   */
  definitionHash: z.string(),
  /** Its disks and drives. */
  disks: z.array(
    z.object({
      /** Its name in the VM. */
      target: z.string(),
      /** Where its data is. Absent for an empty drive. */
      source: z.string().optional(),
      /** True if that is shared storage. */
      shared: z.boolean(),
      /** `cdrom`, `floppy` or `lun`, none of which a backup holds. Absent for an ordinary disk. */
      device: z.string().optional(),
    }),
  ),
  /** True if libvirt's own autostart is on. */
  autostart: z.boolean(),
  /**
   * Set if libvirt's autostart is off because vmcl starts this VM itself, in restart order, when its host
   * comes up.
   */
  startedByVmcl: z.boolean().optional(),
  /** Whether a failover could restart it. */
  protection: protectionSchema,
  /** Set if this copy is not the VM, or not the only one. Minime does not start it. */
  copy: copyLabelSchema.optional(),
  /** Whether its guest is watched for hangs. Absent while it is off, and from hosts up to 0.4.1. */
  guest: guestWatchSchema.optional(),
});

/** Extracts UUID and name from an entry about a VM that is otherwise invalid. */
const named = (value: unknown): { uuid: string; name: string } =>
  z
    .object({ uuid: z.string().catch(''), name: z.string().catch('unnamed') })
    .catch({ uuid: '', name: 'unnamed' })
    .parse(value);

/**
 * Replaces a VM that this version cannot parse. It is shown with that error, and the other VMs stay visible.
 */
function notUnderstood(value: unknown, reason: string): z.infer<typeof vmSchema> {
  const title = `What the host reports about this VM cannot be read: ${reason}.`;
  const remedy = 'Update the host program, so that it and the console are of the same version.';
  return {
    ...named(value),
    ...{ state: 'unknown', memory: 0, vcpus: 1, definitionHash: '', disks: [], autostart: false },
    protection: {
      protected: false,
      findings: [{ id: 'vm-not-understood', severity: 'error', title, remedy }],
    },
  };
}

export const vmsSectionSchema = z.object({
  /** Storage that holds the disks of these VMs. */
  storage: z.array(vmStorageSchema).optional(),
  /** The VMs that are defined on this host. */
  vms: z.array(
    vmSchema.catch(({ value, issues: [issue] }) =>
      notUnderstood(
        value,
        issue === undefined ? 'unknown form' : `${issue.path?.join('.')}: ${issue.message}`,
      ),
    ),
  ),
});

export const storedDefinitionSchema = z.object({
  /** UUID of the VM. */
  uuid: z.string(),
  /** Name of the VM. */
  name: z.string(),
  /** The `definitionHash` that the VM had when it was saved. */
  hash: z.string(),
  /** When it was saved. */
  savedAt: epochMs,
  /** Memory of the VM. Absent if it cannot be read. */
  memory: bytes.optional(),
  /** Number of its virtual CPUs. Absent if it cannot be read. */
  vcpus: z.number().int().positive().optional(),
  /**
   * `current`: matches the VM as the hypervisor has it now. `orphan`: the VM no longer exists on its home
   * host.
   */
  state: z.enum(['current', 'stale', 'orphan', 'tampered', 'unreadable']).catch('unreadable'),
  /** Set if it is unreadable because a newer release wrote it. */
  isNewer: z.literal(true).optional(),
});

/**
 * Result of a sync. A problem of severity `error` means that something was not saved; its `title` says what.
 */
export const syncReportSchema = z.object({
  /** When it ran. */
  at: epochMs,
  /** Number of definitions that were saved. */
  written: z.number().int(),
  /** Number of those that were current. */
  unchanged: z.number().int(),
  /** Number of those that were removed. */
  removed: z.number().int(),
  /** What went wrong. An `error` means that something was not saved. */
  problems: z.array(findingSchema),
});

/** The quorum disks mounted on this host: its own, and after a failure those of failed hosts. */
export const quorumDisksSectionSchema = z.object({
  /** State of this host's sync. Absent on a host without a cluster. */
  sync: z
    .object({
      /** Present while a sync is in progress. */
      runningSince: epochMs.optional(),
      /** The last sync that ended, complete or not. Absent if there was none. */
      last: syncReportSchema.optional(),
    })
    .optional(),
  /** One entry for each mounted disk. */
  disks: z.array(
    z.object({
      /** The host that it belongs to. */
      home: z.string(),
      /** Its device or image file. */
      source: z.string(),
      /** Size of its file system. */
      size: bytes,
      /** Space in use. */
      used: bytes,
      /** True if it cannot be written. */
      readOnly: z.boolean(),
      /** When the last complete sync wrote to it. */
      lastSyncAt: epochMs.nullable(),
      /** The VM definitions on it. */
      definitions: z.array(
        storedDefinitionSchema.catch(({ value }) => ({
          ...named(value),
          ...{ hash: '', savedAt: 0, state: 'unreadable' as const },
        })),
      ),
      /** Problems of this disk. */
      problems: z.array(findingSchema),
    }),
  ),
});

export const sectionSchemas = {
  /** The machine, its hypervisor and its host program. */
  system: systemSectionSchema,
  /** Use of processors and memory. */
  load: loadSectionSchema,
  /** The VMs of this host, and their storage. */
  vms: vmsSectionSchema,
  cluster: clusterSectionSchema,
  quorumDisks: quorumDisksSectionSchema,
  policy: policySectionSchema,
  failover: failoverSectionSchema,
  history: historySectionSchema,
  /** Jobs, repositories, and the backups of this host. */
  backups: backupsSectionSchema,
  trials: trialsSectionSchema,
  /** The replicas that this host sends and keeps. */
  replicas: replicasSectionSchema,
  /** The VMware hosts that the cluster looks after, and moves from them to KVM. */
  vmware: vmwareSectionSchema,
} as const;

/** Any section may be missing: it could not be read, or was not received yet. */
export const knownSectionsSchema = z.object(sectionSchemas).partial();
export const sectionNames = knownSectionsSchema.keyof().options;
export type SectionName = keyof typeof sectionSchemas;
export type Sections = { [K in SectionName]: z.infer<(typeof sectionSchemas)[K]> };

/** Output of `vmcl status --json`. A section that could not be read is missing, and `errors` says why. */
export const hostStatusSchema = z.object({
  /** When the state was read. */
  at: epochMs,
  sections: knownSectionsSchema,
  /** Why sections are missing. If there are any, `vmcl status` exits with 6. */
  errors: z.array(findingSchema),
  /** With `--problems`: those of the whole cluster that no admin has acknowledged, the worst first. */
  problems: z.array(findingSchema).optional(),
});

export type HostStatus = z.infer<typeof hostStatusSchema>;
export type SystemSection = Sections['system'];
export type LoadSection = Sections['load'];
export type VmsSection = Sections['vms'];
export type QuorumDisksSection = Sections['quorumDisks'];
export type PolicySection = Sections['policy'];
export type FailoverSection = Sections['failover'];
export type HistorySection = Sections['history'];
export type Vm = z.infer<typeof vmSchema>;
export type Protection = z.infer<typeof protectionSchema>;
export type SyncReport = z.infer<typeof syncReportSchema>;
export type StoredDefinition = z.infer<typeof storedDefinitionSchema>;
