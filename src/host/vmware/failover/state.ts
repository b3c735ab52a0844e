import { z } from 'zod';
import { drillSchema } from '../../../contract/cluster/drill.ts';
import {
  type FailoverRecord,
  type FailoverVm,
  failoverRecordSchema,
} from '../../../contract/cluster/failover.ts';
import { vmwareVmViewSchema } from '../../../contract/host-api/vmwareSection.ts';
import { retryPauseMs } from '../../failover/shared/retry.ts';

/** What is needed to start a VM whose host cannot tell any more. VMs go by their `.vmx`: UUIDs can be shared. */
const factsSchema = vmwareVmViewSchema.pick({
  uuid: true,
  name: true,
  vmx: true,
  memory: true,
  vcpus: true,
  networks: true,
  needs: true,
});
export type Facts = z.infer<typeof factsSchema>;

const hostSchema = z.object({
  name: z.string(),
  bootedAt: z.number(),
  /** The run record. `cutOff`: it was last seen without its storage. `stopped`: a stop of the site has shut it down. */
  wanted: z.array(
    factsSchema.extend({
      cutOff: z.literal(true).optional(),
      stopped: z.literal(true).optional(),
      /** When the keeper learnt that the stop had asked its guest to shut down. */
      stoppedSince: z.number().optional(),
    }),
  ),
  /** Set from a stop of the site until its API answers. The wait began at `since`. No VM ran after `endedAt`. */
  siteStop: z.object({ since: z.number(), endedAt: z.number().optional() }).optional(),
  /** When it was given up. Ends when its API answers. */
  lostAt: z.number().optional(),
  /** The proof that it is off. Ends with any sign of life. */
  off: z.object({ at: z.number(), how: z.string() }).optional(),
  drill: drillSchema.optional(),
  /** The `.vmx` with held autostart that its last boot would have started, until they can be. */
  startsAtBoot: z.array(z.string()).optional(),
  /** The `at` of the planned stop during which it was silent, or has booted. */
  awayInStop: z.number().optional(),
  /** The UUIDs of the VMs that Minime had shut down, and that the failover has taken over since `lostAt`. */
  restarting: z.array(z.string()).optional(),
});
export type HostEntry = z.infer<typeof hostSchema>;

/** A VM that should run, and is not known to. */
const pendingSchema = factsSchema.extend({
  /** Its ID in plans and in the record: its UUID, unless a twin has that. */
  id: z.string(),
  /** Where it ran. */
  from: z.string(),
  /** ID of its failover. */
  incident: z.string(),
  since: z.number(),
  /** The host that may be starting it. No other is asked while this is set. */
  target: z.string().optional(),
  /** Set once it is in the list of moves to KVM, or about to be. */
  toKvm: z.literal(true).optional(),
  /** Set while the replica on `target` is becoming the VM. */
  takesReplica: z.literal(true).optional(),
  /** The seconds that an admin lets its replica lose. */
  acceptedS: z.number().optional(),
  /** Set if `cleanShutdown` in its `.vmx` is not the admin's will. */
  ignoresMark: z.literal(true).optional(),
  /** Set if a start has failed, and whether that set `cleanShutdown` could not be read. */
  doubtsMark: z.literal(true).optional(),
  /** Set while its last start met a lock. */
  locked: z.literal(true).optional(),
  /** Set while its last start found its `.vmx` damaged, so that its locks cannot be tried. */
  damaged: z.literal(true).optional(),
  /** Set if it has crashed on a host that is well. */
  crashed: z.literal(true).optional(),
  /** Why it starts only on an admin's word. */
  held: z.string().optional(),
  /** It is held only until its `.vmx` can be read. */
  unread: z.literal(true).optional(),
  failedOn: z.array(z.object({ host: z.string(), reason: z.string(), until: z.number() })),
  nextTry: z.number().optional(),
});
type StoredVm = z.infer<typeof pendingSchema>;

/**
 * | phase | | final |
 * |---|---|---|
 * | `lost` | it has just been missed | |
 * | `to-plan` | it needs a host | |
 * | `starting` | `target` may be starting it | |
 * | `waits-for-lock` | its last start met a lock | |
 * | `waits-for-fencing` | no lock guards it, and a host that may run it is not proved to be off | |
 * | `down` | no host can start it for now | |
 * | `held` | it starts only on an admin's word | |
 * | `to-kvm` | it is in the list of moves to KVM, or about to be | |
 * | `running`, `elsewhere` | it was started by the failover, or by others | yes |
 * | `not-wanted` | it was shut down, left off, or replaced by another copy | yes |
 * | `given-up` | it is no longer the failover's business | yes |
 */
export type Phase =
  | 'lost'
  | 'to-plan'
  | 'starting'
  | 'waits-for-lock'
  | 'waits-for-fencing'
  | 'down'
  | 'held'
  | 'to-kvm'
  | 'running'
  | 'elsewhere'
  | 'not-wanted'
  | 'given-up';

/** Only `setPhase` changes what is read-only. */
export interface PendingVm extends Omit<StoredVm, 'toKvm' | 'locked' | 'damaged'> {
  readonly phase: Phase;
  readonly target?: string | undefined;
  readonly held?: string | undefined;
  /** What its last start met. A lock shows that its host lives, also during the next try. */
  obstacle?: 'lock' | 'damage' | undefined;
}

/** A VM that went off on a host that is well. Its `.vmx` may tell whether somebody wanted that. */
const endedSchema = z.object({
  host: z.string(),
  vm: factsSchema,
  at: z.number(),
  /** Absent until it was looked for. */
  mark: z.enum(['unclean', 'none', 'unread']).optional(),
});
export type Ended = z.infer<typeof endedSchema>;

const incidentSchema = z.object({
  /** Without its plan, which is large. */
  record: failoverRecordSchema,
  /** The last notification that has gone out. */
  told: z.enum(['begun', 'down', 'over']).optional(),
});
export type Incident = z.infer<typeof incidentSchema>;

/** Run records and journal in one file, so that a VM is never in neither. Times are Unix milliseconds. */
export const storedStateSchema = z.object({
  format: z.literal(1),
  /** Grows with each write, so that the newest of several copies is known. */
  stamp: z.number().optional(),
  /** The number of stops of the site whose VMs were entered in the run records. */
  siteStops: z.number().optional(),
  hosts: z.array(hostSchema),
  down: z.array(pendingSchema),
  ended: z.array(endedSchema).default([]),
  /** Those of the last hour. */
  crashes: z.array(z.object({ vmx: z.string(), at: z.number() })).default([]),
  /** Registrations that a failover has left behind. */
  stale: z.array(z.object({ host: z.string(), vm: factsSchema, isOnKvm: z.literal(true).optional() })),
  /** The `.vmx` in `heldAutostarts`, and those that are still to be entered there. */
  autostart: z.array(z.string()),
  /** VMs that an admin is shutting down. */
  stopping: z.array(z.object({ uuid: z.string(), until: z.number(), twins: z.array(z.string()).optional() })),
  incidents: z.array(incidentSchema),
  /** Hosts that have not answered since this state was lost, or taken from a copy. Any VM may have started there. */
  unheard: z.array(z.string()).optional(),
  /** IDs of admins' commands that are carried out, but still listed. */
  obeyed: z.array(z.string()),
});
export type StoredState = z.infer<typeof storedStateSchema>;
export type FailoverState = Omit<StoredState, 'down'> & { down: PendingVm[] };
export type Stale = FailoverState['stale'][number];

/** The phase is not stored: a keeper of release 0.3.0 would change the other fields, and keep that as it is. */
export const toStored = (failover: FailoverState): StoredState => ({
  ...failover,
  down: failover.down.map(({ phase, obstacle, ...vm }) => ({
    ...vm,
    toKvm: phase === 'to-kvm' || undefined,
    locked: obstacle === 'lock' || undefined,
    damaged: obstacle === 'damage' || undefined,
  })),
});

/** Shares nothing with its argument, which a cache may hold. */
export function fromStored(stored: StoredState): FailoverState {
  const clone = JSON.parse(JSON.stringify(stored)) as StoredState;
  return { ...clone, down: clone.down.map(pendingOf) };
}

function pendingOf({ toKvm, locked, damaged, ...rest }: StoredVm): PendingVm {
  const vm = { ...rest, obstacle: (locked && 'lock') ?? (damaged && 'damage') } as const;
  if (toKvm === true) return { ...vm, phase: 'to-kvm' };
  if (vm.held !== undefined) return { ...vm, phase: 'held' };
  if (vm.target !== undefined) return { ...vm, phase: 'starting' };
  return { ...vm, phase: locked === true ? 'waits-for-lock' : 'to-plan' };
}

export const emptyState = (): FailoverState => ({
  format: 1,
  hosts: [],
  down: [],
  stale: [],
  autostart: [],
  stopping: [],
  incidents: [],
  obeyed: [],
  ended: [],
  crashes: [],
});

export const factsOf = ({ uuid, name, vmx, memory, vcpus, networks, needs }: Facts): Facts => ({
  uuid,
  name,
  vmx,
  memory,
  vcpus,
  networks,
  needs,
});

export const entryOf = ({ hosts }: FailoverState, name: string): HostEntry | undefined =>
  hosts.find((host) => host.name === name);

/** The entry of a VM in the record of its failover. */
export const recordOf = ({ incidents }: FailoverState, { incident }: PendingVm): FailoverRecord | undefined =>
  incidents.find(({ record }) => record.id === incident)?.record;

export function recordEntryOf(failover: FailoverState, vm: PendingVm): FailoverVm {
  const recorded = recordOf(failover, vm)?.vms.find(({ uuid }) => uuid === vm.id);
  if (recorded === undefined) throw new RangeError(`${vm.name} is in no record.`);
  return recorded;
}

export const isStale = ({ stale }: FailoverState, host: string, vmx: string): boolean =>
  stale.some((each) => each.host === host && each.vm.vmx === vmx);

/** True if the failover is starting this VM, or will remove its entry from that host. */
export const isHandled = (failover: FailoverState, host: string, vmx: string): boolean =>
  failover.down.some((vm) => vm.vmx === vmx) || isStale(failover, host, vmx);

export function markStale(failover: FailoverState, host: string, vm: Facts, isOnKvm?: true): void {
  if (!isStale(failover, host, vm.vmx)) failover.stale.push({ host, vm: factsOf(vm), isOnKvm });
}

export function forgetStale(failover: FailoverState, host: string, vmx: string): void {
  failover.stale = failover.stale.filter((each) => each.host !== host || each.vm.vmx !== vmx);
}

/** That host is passed over for a while: the longer the VM has been down, the longer. */
export function noteFailure(vm: PendingVm, host: string, reason: string, now: number): void {
  const until = now + retryPauseMs('slow-start', now - vm.since);
  vm.failedOn = [
    ...vm.failedOn.filter((each) => each.host !== host),
    { host, reason: `its start there failed: ${reason.replace(/\.$/, '')}`, until },
  ];
}

/** Ends the start that is open. */
export function endAttempt(
  recorded: FailoverVm,
  outcome: 'running' | 'failed' | 'unknown',
  now: number,
  reason?: string,
): void {
  const last = recorded.attempts.at(-1);
  if (last !== undefined && last.outcome === undefined)
    Object.assign(last, { outcome, endedAt: now, reason });
}

/** Whether an admin's wish is about this VM. `twins`: the `.vmx` of other VMs with that UUID. */
export const isMeant = (
  { uuid, twins }: { uuid: string; twins?: string[] | undefined },
  vm: { uuid: string; vmx: string },
): boolean => uuid === vm.uuid && twins?.includes(vm.vmx) !== true;
