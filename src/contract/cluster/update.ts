import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { vmUuidSchema } from '../vm/vm.ts';

/** *Update all hosts*: one host after the other is emptied, updated, proved and filled again. */

const epochMs = z.number().int().nonnegative();
const count = z.number().int().nonnegative();
const name = z.string().max(300);

/** A preview lists at most this many packages of a host. */
export const mostPackagesListed = 500;

const packageUpdateSchema = z.object({
  /** Name of the package. */
  name,
  /** The installed version. Absent if the package is new, or if the package manager does not say. */
  from: name.optional(),
  /** The version that would be installed. */
  to: name,
  /** Set if it is known to fix a vulnerability. */
  security: z.literal(true).optional(),
});

const previewedVmSchema = z.object({
  /** UUID of the VM. */
  uuid: z.string(),
  /** Name of the VM. */
  name: z.string(),
  /** The host that it would be migrated to. Absent if it would be shut down, and started again afterwards. */
  to: z.string().optional(),
  /** Why it cannot be migrated. */
  reason: z.string().optional(),
});

export const hostUpdatePreviewSchema = z.object({
  /** Name of the host in the cluster. */
  host: z.string(),
  /** How many packages would be updated or added. */
  count,
  /** Those packages, at most 500. */
  packages: z.array(packageUpdateSchema).max(mostPackagesListed),
  /** The packages whose updates the package manager holds back, at most 500. Only apt names them. */
  heldBack: z.array(name).max(mostPackagesListed).optional(),
  /** `pending`: it needs one already. `expected`: its updates will ask for one. The host decides after the installation. */
  reboot: z.enum(['no', 'expected', 'pending']),
  /** True if the host has nothing to install and needs no reboot, so that it is left alone. */
  isSkipped: z.boolean(),
  /** Set if an earlier run has ended before this host had proved its updates. It then has a turn, even without new ones. */
  isUnproved: z.literal(true).optional(),
  /** The VMs that run there. Empty if the host is skipped. */
  vms: z.array(previewedVmSchema),
  /** What keeps this host from being updated. */
  obstacles: z.array(errorInfoSchema),
});

/** Output of `vmcl update --json`. */
export const updatePreviewSchema = z.object({
  /** In the order of their turns. */
  hosts: z.array(hostUpdatePreviewSchema),
  /** What keeps the whole cluster from being updated. A run begins only if neither it nor a host has any. */
  obstacles: z.array(errorInfoSchema),
});

export const updateWishSchema = z.object({
  /** Set if every host is to be rebooted, also one without updates, for example for its firmware. */
  alwaysReboot: z.literal(true).optional(),
});

export const updateOrderSchema = updateWishSchema.extend({
  /** The VMs that may be shut down for their host's turn. No other VM is ever stopped. */
  mayStop: z.array(vmUuidSchema).max(1000),
  /** The admin who gives the order. */
  by: z.string().max(200).optional(),
});

/** The steps of a host in their order, with their titles. */
export const updateSteps = {
  waiting: 'Waits for its turn',
  checking: 'Checks its updates and its VMs',
  emptying: 'Moves its VMs away',
  installing: 'Installs the updates',
  rebooting: 'Reboots',
  proving: 'Tests itself, and tries the VMs',
  filling: 'Brings its VMs back',
  done: 'Updated',
  skipped: 'Had nothing to update',
} as const;
export type UpdateStep = keyof typeof updateSteps;

export const updatedHostSchema = z.object({
  /** Name of the host in the cluster. */
  host: z.string(),
  /** What it does now. In a run that has stopped or was closed, the step that it did not finish. */
  step: z.enum(Object.keys(updateSteps) as [UpdateStep, ...UpdateStep[]]),
  /** When that step began. */
  since: epochMs.optional(),
  /** What the step waits for, in one sentence. */
  detail: z.string().optional(),
  /** How many packages it has installed, or is installing. */
  packages: count.optional(),
  /** Set once it has rebooted. */
  hasRebooted: z.literal(true).optional(),
  /** Names of the VMs that were shut down for its turn, and have not been started again. */
  stoppedVms: z.array(z.string()).optional(),
  /** UUIDs of the VMs that ran there when its turn began. Absent once it has ended. */
  ranHere: z.array(z.string()).optional(),
  /** Set while the run keeps it out of service. */
  isOut: z.literal(true).optional(),
  /** Set if an earlier attempt may have installed something. */
  isRepeated: z.literal(true).optional(),
  /** Set until it has proved the updates that an earlier run has installed. */
  isUnproved: z.literal(true).optional(),
  /** The boot in which it has begun to install, or which its reboot must end. */
  bootId: z.string().max(200).optional(),
});

/** Output of `vmcl update status --json`. */
export const updateRunSchema = updateOrderSchema.extend({
  /** Identifies the run. */
  id: z.uuid(),
  /** `stopped`: by a failure, until an admin continues or closes it. `closed`: an admin has ended it early. */
  state: z.enum(['running', 'stopped', 'done', 'closed']),
  /** Grows each time that an admin continues the run. */
  attempt: z.number().int().positive(),
  /** Set if an admin has cancelled the run, and the host whose turn it is has not finished yet. */
  isCancelled: z.literal(true).optional(),
  /** When it began. */
  startedAt: epochMs,
  /** When it stopped or ended. */
  endedAt: epochMs.optional(),
  /** In the order of their turns. */
  hosts: z.array(updatedHostSchema),
  /** Why it has stopped. */
  failure: errorInfoSchema.optional(),
});

export type PackageUpdate = z.infer<typeof packageUpdateSchema>;
export type HostUpdatePreview = z.infer<typeof hostUpdatePreviewSchema>;
export type UpdatePreview = z.infer<typeof updatePreviewSchema>;
export type UpdateWish = z.infer<typeof updateWishSchema>;
export type UpdateOrder = z.infer<typeof updateOrderSchema>;
export type UpdatedHost = z.infer<typeof updatedHostSchema>;
export type UpdateRun = z.infer<typeof updateRunSchema>;

/** True until the run is done or closed. No other run can begin meanwhile. */
export const isOpenRun = ({ state }: UpdateRun): boolean => state === 'running' || state === 'stopped';

/** The first host that has not finished. */
export const turnOf = ({ hosts }: UpdateRun): UpdatedHost | undefined =>
  hosts.find(({ step }) => step !== 'done' && step !== 'skipped');

/** True from the beginning of a host's installation until that has proved itself. */
export const owesProof = ({ step, isUnproved }: UpdatedHost): boolean =>
  isUnproved === true || step === 'installing' || step === 'rebooting' || step === 'proving';

/** True if a host that is still out of service may come back although its run has stopped or ended. */
export const returnsByItself = ({ step, isOut }: UpdatedHost): boolean =>
  isOut === true && (step === 'checking' || step === 'emptying' || step === 'filling');

/** The VMs that a run would shut down. An admin who agrees passes their UUIDs as `mayStop`. */
export const vmsToStop = ({ hosts }: UpdatePreview): HostUpdatePreview['vms'] =>
  hosts.flatMap(({ vms }) => vms.filter(({ to }) => to === undefined));

export const obstaclesOf = ({ hosts, obstacles }: UpdatePreview): UpdatePreview['obstacles'] => [
  ...obstacles,
  ...hosts.flatMap((host) => host.obstacles),
];

const leftAt: Record<UpdateStep, string> = {
  waiting: 'is untouched',
  checking: 'is untouched',
  emptying: 'has installed nothing, and is back in service',
  installing: 'is out of service, and may have only some of its updates',
  rebooting: 'is out of service, has its updates, and has not finished its reboot',
  proving: 'is out of service, and has its updates, which have not proved themselves',
  filling: 'is updated and proved, but does not have all its VMs back',
  done: 'is updated',
  skipped: 'had nothing to update',
};

/** The state in which a run that has stopped or ended leaves a host, in whole sentences. */
export function leftText(entry: UpdatedHost): string {
  const { host, step, stoppedVms = [] } = entry;
  const state = returnsByItself(entry)
    ? `${step === 'filling' ? 'is updated and proved' : 'has installed nothing'}, and returns to service by itself`
    : leftAt[step];
  return `${host} ${state}.${stoppedVms.length === 0 ? '' : ` Still shut down: ${stoppedVms.join(', ')}.`}`;
}
