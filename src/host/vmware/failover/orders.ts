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
const orderSchema = z.object({ id: z.string(), at: z.number(), wish: wishSchema });
export type Order = z.infer<typeof orderSchema>;

/** In the cluster, so that they outlive their caller and the keeper. */
export const failoverOrders = new SharedDocument(
  'esxi-orders',
  z.object({ orders: z.array(orderSchema) }),
  { orders: [] },
  'The list of orders to the failover of ESXi hosts',
);

export async function giveOrder(host: Host, wish: Order['wish']): Promise<void> {
  const order = { id: randomUUID(), at: Math.floor(host.clock.now()), wish };
  await failoverOrders.change(host.engine, ({ orders }) => ({ orders: [...orders, order] }));
}

/** A guest that has ignored its shutdown for so long is wanted again, and the word that a host is off is too old. */
const validMs = 5 * minuteMs;

/** Enters each order in the state once. */
export function obey(failover: FailoverState, observation: Observation, orders: readonly Order[]): void {
  failover.obeyed = failover.obeyed.filter((id) => orders.some((order) => order.id === id));
  for (const order of orders)
    if (!failover.obeyed.includes(order.id) && isDone(failover, observation, order))
      failover.obeyed.push(order.id);
}

function isDone(failover: FailoverState, observation: Observation, { at, wish }: Order): boolean {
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
  else return status.live !== undefined || status.showsLife;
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
