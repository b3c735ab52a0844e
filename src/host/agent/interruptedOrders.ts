import type { CopyEntry, CopyOrder } from '../../contract/vm/copies.ts';
import { isOff } from '../../contract/vm/vm.ts';
import { dayMs, minuteMs } from '../../util/units.ts';
import { powerVms } from '../actions/vms/power.ts';
import { hasFlag } from '../cluster/run-files/flags.ts';
import { onlineMembers } from '../cluster/survey/members.ts';
import { announce } from '../copies/announce.ts';
import { interruptedFinding } from '../copies/findings.ts';
import { changeOrder, dropStartWish, isInProgress } from '../copies/order.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { settled } from '../store/register/entry.ts';

/** A guest that was asked to shut down has done so by then, or has ignored it. */
const shutdownMs = 30 * minuteMs;
export const interruptionShownMs = dayMs;

/**
 * Settles an order whose process has died, and fulfils its wish to start the VM. Removes the order once its
 * interruption has been shown for long enough. Does nothing while the order is in progress.
 */
export async function finishOrder(host: Host, entry: CopyEntry, order: CopyOrder): Promise<void> {
  if (await isInProgress(host, entry.uuid, order)) return;
  const now = host.clock.now();
  const isOwn = order.host === (await nodeNameOf(host));
  // The order's host may have joined since this poll began. It then finishes the order itself, with its wish.
  if (!isOwn && (await onlineMembers(host.engine)).includes(order.host)) return;
  // Without quorum, as just after a power-on, nothing shows that the host with the wish is off.
  if (!isOwn && order.startWishedAt !== undefined && !(await host.engine.state()).quorate) return;
  if (
    order.interruptedAt !== undefined &&
    now - order.interruptedAt > interruptionShownMs &&
    order.next === undefined
  ) {
    await changeOrder(host, entry, order.id, (latest) => ({ ...latest, order: undefined }));
    return;
  }
  let after = entry;
  if (order.interruptedAt === undefined || (isOwn && order.next !== undefined)) {
    const defined = isOwn ? (await host.hypervisor.vms()).find(({ uuid }) => uuid === entry.uuid) : undefined;
    after = await changeOrder(host, entry, order.id, (latest, own) => {
      // If its host is off, the run record there has the wish, and the failover or the rejoin fulfils it.
      const marked = {
        ...latest,
        order: {
          ...own,
          interruptedAt: own.interruptedAt ?? now,
          startWishedAt: isOwn ? own.startWishedAt : undefined,
        },
      };
      return isOwn ? settled(marked, defined?.spec.copyMark === own.id) : marked;
    });
  }
  if (after.order?.id !== order.id) return;
  if (order.interruptedAt === undefined && after.order.interruptedAt === now)
    announce(host, interruptedFinding(after, after.order));
  if (isOwn && after.order.startWishedAt !== undefined) await fulfil(host, after, after.order.startWishedAt);
}

/** Starts a VM that an interrupted order has shut down, or has not started yet. */
async function fulfil(host: Host, entry: CopyEntry, wishedAt: number): Promise<void> {
  const vm = (await host.hypervisor.vms()).find(({ uuid }) => uuid === entry.uuid);
  if (vm !== undefined && !isOff(vm.state)) {
    const mayGoOff =
      entry.current?.id !== entry.order?.id && wishedAt > (await host.machine.identity()).bootedAt;
    if (mayGoOff && host.clock.now() - wishedAt < shutdownMs) return;
  } else if (vm !== undefined) {
    if (!(await hasFlag(host, 'rejoined'))) return;
    const [{ problem } = {}] = await powerVms(
      host,
      { uuids: [vm.uuid], action: 'start' },
      new AbortController().signal,
    );
    if (problem?.kind === 'busy') return;
    if (problem !== undefined)
      announce(host, { ...problem, id: 'order-interrupted', title: problem.message });
  }
  await dropStartWish(host, entry);
}
