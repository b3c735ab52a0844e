import { z } from 'zod';

const name = z.string().max(1000);
/** Absolute, and by the ID of the datastore, which is the same on every host: `/vmfs/volumes/ID/web/web.vmx`. */
const path = z.string().max(4096);
const amount = z.number().nonnegative();

export const datastoreSchema = z.object({
  /** On ESXi, the name of its folder in `/vmfs/volumes`. Hosts that share a datastore have the same. */
  id: name,
  /** As the admin has named it on this host. */
  name,
  /** Its folder on the host. */
  path,
  /** `folder`: an ordinary folder, as Workstation uses. */
  type: z.enum(['vmfs', 'nfs', 'nfs41', 'vsan', 'folder', 'other']).catch('other'),
  /** Bytes. */
  capacity: amount,
  /** Bytes. */
  free: amount,
  /** False while the host cannot reach it. */
  accessible: z.boolean(),
  /** Set if the host has mounted it read-only. A server may refuse writes without this. */
  readOnly: z.literal(true).optional(),
  /** Set if it is in maintenance mode, or entering it: nothing new may be put there. */
  maintenance: z.literal(true).optional(),
  /** Set if the host refuses to measure it, so that `free` may be half an hour old. */
  freeIsStale: z.literal(true).optional(),
});

export const vmwareDiskSchema = z.object({
  /** Its number among the devices of the VM. */
  key: z.number().int(),
  /** As in the `.vmx`, such as `scsi0:0`. */
  slot: name,
  /** Its descriptor. With snapshots, that of the link which is written. */
  file: path,
  /** Bytes. */
  size: amount,
  /** Stays the same through snapshots. */
  uuid: name.optional(),
  /** `physical-rdm`: a LUN that the guest drives itself. `virtual-rdm`: a LUN that acts as a file. */
  kind: z.enum(['file', 'virtual-rdm', 'physical-rdm', 'other']).catch('other'),
  /** Snapshots leave it out. */
  independent: z.boolean(),
  /** Multi-writer, or on a shared bus: no lock keeps a second VM off it. */
  shared: z.boolean(),
  /** Where changed block tracking stands. Only a snapshot's disks and those of a VM that is off have one. On Workstation it changes with each start. */
  changeId: name.optional(),
});

/** A VM's entry in the autostart list of its host, without the start action. */
export const autostartEntrySchema = z.object({
  /** From 1. -1: in any order, after the others. */
  startOrder: z.number().int(),
  /** Seconds. -1: the host's default. */
  startDelay: z.number().int(),
  /** What the host does to the VM when it shuts down, such as `guestShutdown`. */
  stopAction: name,
  /** Seconds. -1: the host's default. */
  stopDelay: z.number().int(),
  /** Whether the next VM starts as soon as this one's Tools run: `yes`, `no` or `systemDefault`. */
  waitForHeartbeat: name,
});

export const vmwareVmSchema = z.object({
  /** ESXi's number for this registration, which changes with each. On Workstation, its `.vmx`. */
  id: name,
  /** As the admin has named it. */
  name,
  /** As its guest sees it, and as it is on KVM. Empty while the VM is not valid. */
  uuid: z.string().max(36),
  /** Its `.vmx`. */
  vmx: path,
  /** Means nothing while the VM is not valid. */
  power: z.enum(['on', 'off', 'suspended']),
  /** False if the host cannot read the `.vmx`, for example because another host has locked it. */
  valid: z.boolean(),
  /** A question that halts the VM until it is answered. `kind`: VMware's ID, such as `msg.uuid.altered`. */
  question: z
    .object({
      id: name,
      kind: name,
      text: z.string().max(4000),
      choices: z.array(z.object({ id: name, label: name })).max(20),
    })
    .optional(),
  /** Bytes. */
  memory: amount,
  /** Virtual processors. */
  vcpus: amount,
  /** Megahertz in use. */
  cpuMhz: amount,
  /** 19 for `vmx-19`. */
  hardwareVersion: amount,
  /** VMware Tools run in the guest, so it can be shut down and quiesced. */
  hasTools: z.boolean(),
  /** Set if Workstation says only that they are installed. A shutdown is worth trying, but the guest may still be booting. */
  toolsUnconfirmed: z.literal(true).optional(),
  /** The heartbeat of the Tools. Absent if they do not run, and on Workstation. */
  heartbeat: z.enum(['beats', 'lost']).optional(),
  /** Changed block tracking is switched on. */
  tracksChanges: z.boolean(),
  /** Its files need a key. */
  encrypted: z.boolean(),
  /** The deltas of a removed snapshot are still there. */
  needsConsolidation: z.boolean(),
  /** The host starts it when it boots. */
  autostart: z.boolean(),
  /** Absent if it is not in the host's autostart list. */
  autostartEntry: autostartEntrySchema.optional(),
  /** Changes whenever its settings do. */
  changeVersion: name,
  /** Parents before their children. */
  snapshots: z.array(z.object({ id: name, name })).max(500),
  /** In the order of their slots. */
  disks: z.array(vmwareDiskSchema).max(1000),
  /** The port groups of its network cards. */
  networks: z.array(name).max(20),
  /** Devices of the host that it uses, in words. Those that it drives directly on that bus say "PCI". */
  passedDevices: z.array(name).max(100),
});

/** What a VMware host says about itself. */
export const vmwareStateSchema = z.object({
  /** Such as `VMware ESXi`. */
  product: name,
  /** Such as `8.0.3`. */
  version: name,
  /** Changes with each patch. */
  build: name,
  /** Its licence refuses changes through the API. */
  freeLicence: z.boolean(),
  /** The address of the vCenter that manages it, if one does. */
  vcenter: name.optional(),
  /** Unix milliseconds, by its own clock. */
  bootedAt: z.number(),
  /** It is in maintenance mode, and starts no VM. */
  maintenance: z.boolean(),
  /** The highest hardware version that it runs. */
  hardwareVersion: amount,
  /** `mhz`, `usedMhz`: of all cores together. */
  cpu: z.object({ model: name, cores: amount, mhz: amount, usedMhz: amount }),
  /** Bytes. */
  memory: z.object({ total: amount, used: amount }),
  /** Those that it has mounted. */
  datastores: z.array(datastoreSchema).max(1024),
  /** Its port groups. */
  networks: z.array(name).max(4096),
  /** Those that are registered on it. */
  vms: z.array(vmwareVmSchema).max(2048),
});

export type AutostartEntry = z.infer<typeof autostartEntrySchema>;
export type Datastore = z.infer<typeof datastoreSchema>;
export type VmwareDisk = z.infer<typeof vmwareDiskSchema>;
export type VmwareVm = z.infer<typeof vmwareVmSchema>;
export type VmwareState = z.infer<typeof vmwareStateSchema>;

/** Whether Minime may put ordinary files there, as far as the host knows. */
export const takesFiles = ({ accessible, readOnly, maintenance, type }: Datastore): boolean =>
  accessible && !readOnly && !maintenance && type !== 'vsan' && type !== 'other';

/** The datastore that holds `file`. */
export const datastoreOf = (
  { datastores }: Pick<VmwareState, 'datastores'>,
  file: string,
): Datastore | undefined => datastores.find(({ path }) => file[path.length] === '/' && file.startsWith(path));
