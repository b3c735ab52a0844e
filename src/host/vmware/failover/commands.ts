import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { drillSchema } from '../../../contract/cluster/drill.ts';
import { needsOf } from '../../../planner/vmware/places.ts';
import { minuteMs } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import { isOutdatedOnVmware } from '../../store/register/entry.ts';
import { SharedDocument } from '../../util/sharedDocument.ts';
import { openIncident } from './incident.ts';
import type { Observation } from './observation.ts';
import { close, setPhase } from './phase.ts';
import { entryOf, type FailoverState, isMeant, type PendingVm } from './state.ts';

const wishSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.enum(['try-again', 'leave-off']),
    uuids: z.array(z.string()),
    acceptedS: z.number().optional(),
    twins: z.array(z.string()).optional(),
  }),
  z.object({ kind: z.literal('off'), host: z.string() }),
  z.object({ kind: z.literal('drill'), host: z.string(), drill: drillSchema.optional() }),
]);
const commandSchema = z.object({ id: z.string(), at: z.number(), wish: wishSchema });
export type FailoverCommand = z.infer<typeof commandSchema>;

/**
 * The commands of admins to the keeper. They are stored in the cluster, so that they outlive their caller and
 * the keeper. The stored document calls them orders.
 */
export const failoverCommands = new SharedDocument(
  'esxi-orders',
  z.object({ orders: z.array(commandSchema) }),
  { orders: [] },
  'The list of orders to the failover of ESXi hosts',
);

export async function giveCommand(host: Host, wish: FailoverCommand['wish']): Promise<void> {
  const command = { id: randomUUID(), at: Math.floor(host.clock.now()), wish };
  await failoverCommands.change(host.engine, ({ orders }) => ({ orders: [...orders, command] }));
}

/** A guest that has ignored its shutdown for so long is wanted again, and the word that a host is off is too old. */
const validMs = 5 * minuteMs;

/** This is longer than a host counts as live. The limit also holds if the clocks of two hosts differ. */
const oldAnswerMs = 15_000;

/** Enters each command in the state once. */
export function obey(
  failover: FailoverState,
  observation: Observation,
  commands: readonly FailoverCommand[],
): void {
  failover.obeyed = failover.obeyed.filter((id) => commands.some((command) => command.id === id));
  for (const command of commands)
    if (!failover.obeyed.includes(command.id) && isDone(failover, observation, command))
      failover.obeyed.push(command.id);
}

function isDone(failover: FailoverState, observation: Observation, { at, wish }: FailoverCommand): boolean {
  const { now, statuses, moves } = observation;
  if ('uuids' in wish) {
    if (wish.acceptedS !== undefined) wantFromReplicas(failover, observation, wish.uuids);
    const { twins } = wish;
    const hasArrived = (vm: PendingVm): boolean =>
      moves.some(({ uuid, phase }) => uuid === vm.uuid && phase === 'moved');
    const down = failover.down.filter(
      (vm) =>
        wish.uuids.some((uuid) => isMeant({ uuid, twins }, vm)) && (vm.phase !== 'to-kvm' || hasArrived(vm)),
    );
    failover.stopping = failover.stopping.filter(
      (each) => !wish.uuids.includes(each.uuid) || each.twins?.some((vmx) => twins?.includes(vmx) === false),
    );
    if (wish.kind === 'try-again') {
      for (const vm of down) {
        if (vm.phase === 'held') {
          vm.ignoresMark = true;
          setPhase(observation, vm, 'to-plan', 'an admin wants it to start');
        }
        vm.failedOn = [];
        vm.acceptedS = wish.acceptedS ?? vm.acceptedS;
        vm.nextTry &&= now;
      }
      failover.crashes = failover.crashes.filter(({ vmx }) => !down.some((vm) => vm.vmx === vmx));
      return true;
    }
    for (const vm of down)
      close(failover, observation, vm, 'not-wanted', { reasons: ['An admin has left it off.'] });
    for (const uuid of wish.uuids)
      if (!down.some((vm) => vm.uuid === uuid)) failover.stopping.push({ uuid, twins, until: now + validMs });
    return true;
  }
  const entry = entryOf(failover, wish.host);
  const status = statuses.get(wish.host);
  if (entry === undefined || status === undefined || now - at > validMs) return true;
  if (wish.kind === 'drill') entry.drill = wish.drill;
  else if (status.isQuiet) entry.off ??= { at: now, how: 'confirmed by hand' };
  else {
    // A host counts as live for some seconds after its last answer, which may be older than the admin's word.
    const isAnswerOlder = (status.lastSeen ?? 0) <= at && Math.abs(now - at) < oldAnswerMs;
    return (status.live !== undefined && !isAnswerOlder) || status.showsLife;
  }
  return true;
}

/** Enters those VMs of fenced hosts that were off, or were left off. */
function wantFromReplicas(failover: FailoverState, observation: Observation, uuids: readonly string[]): void {
  for (const entry of failover.hosts) {
    const state = entry.off && observation.statuses.get(entry.name)?.state;
    if (state === undefined) continue;
    const vms = state.vms.filter(
      (vm) =>
        uuids.includes(vm.uuid) &&
        !isOutdatedOnVmware(observation.copies, vm) &&
        !failover.down.some(({ uuid }) => uuid === vm.uuid),
    );
    openIncident(
      failover,
      observation,
      entry,
      'failover',
      vms.map((vm) => ({ ...vm, needs: needsOf(state, vm), ignoresMark: true })),
    );
  }
}
