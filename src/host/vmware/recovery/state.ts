import { z } from 'zod';
import { drillSchema } from '../../../contract/cluster/drill.ts';
import { type FailoverVm, failoverRecordSchema } from '../../../contract/cluster/failover.ts';
import { vmwareVmViewSchema } from '../../../contract/host-api/vmwareSection.ts';
import { minuteMs } from '../../../util/units.ts';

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
  /** The run record. `cutOff`: it was last seen without its storage. */
  wanted: z.array(factsSchema.extend({ cutOff: z.literal(true).optional() })),
  /** When it was given up. Ends when its API answers. */
  lostAt: z.number().optional(),
  /** The proof that it is off. Ends with any sign of life. */
  off: z.object({ at: z.number(), how: z.string() }).optional(),
  drill: drillSchema.optional(),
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
  /** Set if `cleanShutdown` in its `.vmx` is not the admin's will. */
  ignoresMark: z.literal(true).optional(),
  /** Set while its last start met a lock. */
  locked: z.literal(true).optional(),
  /** Set while its last start found its `.vmx` damaged, so that its locks cannot be tried. */
  damaged: z.literal(true).optional(),
  /** Set if it has crashed on a host that is well. */
  crashed: z.literal(true).optional(),
  /** Why it starts only on an admin's word. */
  held: z.string().optional(),
  failedOn: z.array(z.object({ host: z.string(), reason: z.string(), until: z.number() })),
  nextTry: z.number().optional(),
});
export type PendingVm = z.infer<typeof pendingSchema>;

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
  hosts: z.array(hostSchema),
  down: z.array(pendingSchema),
  ended: z.array(endedSchema).default([]),
  /** Those of the last hour. */
  crashes: z.array(z.object({ vmx: z.string(), at: z.number() })).default([]),
  /** Registrations that a failover has left behind. */
  stale: z.array(z.object({ host: z.string(), vm: factsSchema, isOnKvm: z.literal(true).optional() })),
  /** The `.vmx` of VMs whose autostart Minime has switched off, or that did not follow them to a new host. */
  autostart: z.array(z.string()),
  /** VMs that an admin is shutting down. */
  stopping: z.array(z.object({ uuid: z.string(), until: z.number() })),
  incidents: z.array(incidentSchema),
  /** Hosts that have not answered since this state was lost, or taken from a copy. Any VM may have started there. */
  unheard: z.array(z.string()).optional(),
  /** IDs of admins' orders that are carried out, but still listed. */
  obeyed: z.array(z.string()),
});
export type FailoverState = z.infer<typeof storedStateSchema>;
export type Stale = FailoverState['stale'][number];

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
export function recordEntryOf({ incidents }: FailoverState, { incident, id, name }: PendingVm): FailoverVm {
  const recorded = incidents
    .find(({ record }) => record.id === incident)
    ?.record.vms.find(({ uuid }) => uuid === id);
  if (recorded === undefined) throw new RangeError(`${name} is in no record.`);
  return recorded;
}

export function markStale(failover: FailoverState, host: string, vm: Facts, isOnKvm?: true): void {
  if (!failover.stale.some((each) => each.host === host && each.vm.vmx === vm.vmx))
    failover.stale.push({ host, vm: factsOf(vm), isOnKvm });
}

/** That host is passed over for a while: the longer the VM has been down, the longer. */
export function noteFailure(vm: PendingVm, host: string, reason: string, now: number): void {
  const until = now + Math.min(Math.max((now - vm.since) / 4, minuteMs), 5 * minuteMs);
  vm.failedOn = [
    ...vm.failedOn.filter((each) => each.host !== host),
    { host, reason: `its start there failed: ${reason}`, until },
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

/** The failover has nothing more to do for this VM. `result.host`: where it runs. */
export function close(
  failover: FailoverState,
  vm: PendingVm,
  now: number,
  result: Pick<FailoverVm, 'outcome' | 'host' | 'reasons'>,
): void {
  const recorded = recordEntryOf(failover, vm);
  endAttempt(recorded, result.outcome === 'running' ? 'running' : 'unknown', now);
  const runningAt = result.host === undefined ? undefined : now;
  Object.assign(recorded, {
    ...result,
    runningAt,
    why: undefined,
    nextTry: undefined,
    handedOver: result.host !== undefined,
  });
  if (vm.target !== undefined && vm.target !== result.host && vm.target !== vm.from)
    markStale(failover, vm.target, vm);
  vm.target = undefined;
  failover.down = failover.down.filter((each) => each !== vm);
}
