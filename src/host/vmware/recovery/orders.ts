import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { drillSchema } from '../../../contract/cluster/drill.ts';
import { minuteMs } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import { SharedDocument } from '../../util/sharedDocument.ts';
import { close, type Down, entryOf, type Ledger } from './ledger.ts';
import type { Scene } from './scene.ts';

const wishSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['try-again', 'leave-off']), uuids: z.array(z.string()) }),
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

/** Enters each order in the ledger once. */
export function obey(ledger: Ledger, scene: Scene, orders: readonly Order[]): void {
  ledger.obeyed = ledger.obeyed.filter((id) => orders.some((order) => order.id === id));
  for (const order of orders)
    if (!ledger.obeyed.includes(order.id) && isDone(ledger, scene, order)) ledger.obeyed.push(order.id);
}

function isDone(ledger: Ledger, { now, sights, moves }: Scene, { at, wish }: Order): boolean {
  if ('uuids' in wish) {
    const hasArrived = (vm: Down): boolean =>
      moves.some(({ uuid, phase }) => uuid === vm.uuid && phase === 'moved');
    const down = ledger.down.filter(
      (vm) => wish.uuids.includes(vm.uuid) && (vm.toKvm !== true || hasArrived(vm)),
    );
    ledger.stopping = ledger.stopping.filter(({ uuid }) => !wish.uuids.includes(uuid));
    if (wish.kind === 'try-again') {
      for (const vm of down) {
        if (vm.held !== undefined) vm.ignoresMark = true;
        Object.assign(vm, { failedOn: [], held: undefined, nextTry: vm.nextTry && now });
      }
      ledger.crashes = ledger.crashes.filter(({ vmx }) => !down.some((vm) => vm.vmx === vmx));
      return true;
    }
    for (const vm of down) close(ledger, vm, now, { outcome: 'not-wanted', reasons: [] });
    for (const uuid of wish.uuids)
      if (!down.some((vm) => vm.uuid === uuid)) ledger.stopping.push({ uuid, until: now + validMs });
    return true;
  }
  const [entry, sight] = [entryOf(ledger, wish.host), sights.get(wish.host)];
  if (entry === undefined || sight === undefined || now - at > validMs) return true;
  if (wish.kind === 'drill') entry.drill = wish.drill;
  else if (sight.isQuiet) entry.off ??= { at: now, how: 'confirmed by hand' };
  else return sight.live !== undefined || sight.showsLife;
  return true;
}
