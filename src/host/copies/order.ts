import { randomUUID } from 'node:crypto';
import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import type { Copy, CopyEntry, CopyOrder, Generation } from '../../contract/vm/copies.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { mayRunVms } from '../survey/fates.ts';
import { exclusivelyOr, isLocked } from '../util/exclusively.ts';
import { announce, noteLoss } from './announce.ts';
import { kvmCopyId, type NamedVm, settled } from './entry.ts';
import { interruptedFinding } from './findings.ts';
import { changeEntry, readEntry } from './majority.ts';
import { knownCopies } from './store.ts';
import { lastSeenVms } from './vmLists.ts';
import { generationText, hasOrder, orderLost, ranMeanwhile, switchInDoubt } from './words.ts';
/** Orders: the only work that makes another copy the VM. */

export interface CopySwitch {
  to: Copy;
  /** The copy whose definition `make` overwrites. */
  overwrites?: string | undefined;
  /** The restore point that the new copy descends from. */
  point?: string | undefined;
  /** Records with the switch that the new copy is to run on this host. */
  toStart?: boolean;
  /** See `Generation`. */
  lostS?: number;
  /** Runs once no copy can start any more: checks for the last time that none runs, then defines or registers the new one. */
  make(): Promise<void>;
}

export interface HeldOrder {
  /** For the definition of a new copy on KVM: see `withCopyMark`. */
  mark: string;
  /** Records that the VM is to run on this host afterwards, also if the order is interrupted. Call it before a shutdown. */
  wishStart(): Promise<void>;
  /** Has the agent treat the order as interrupted once it ends, and so fulfil that wish as soon as it can. */
  leaveToAgent(): void;
  /** If it rejects, the new copy is the VM only if this host has its definition all the same. */
  switchTo: (change: CopySwitch) => Promise<void>;
}

/** `generation`: from `seenGeneration`, before the preview. */
type SeenVm = NamedVm & { generation?: string | undefined };

/** Undefined while that is not known. */
export const seenGeneration = (host: Host, vm: NamedVm): Promise<string | undefined> =>
  readEntry(host, vm).then(
    (entry) => entry?.current?.id ?? '',
    () => undefined,
  );

/** A host of no cluster has no key to sign a record with, and nothing there starts a VM by itself. */
const unrecorded = (): HeldOrder => ({
  mark: randomUUID(),
  wishStart: () => Promise.resolve(),
  leaveToAgent: () => undefined,
  switchTo: (change) => change.make(),
});

/**
 * Holds a VM against other orders in the whole cluster while `work` runs. `cause`: a noun, such as "restore". Rejects with
 * `busy` if it has one, and with `conflict` while a silent Linux host may run VMs. If this process ends, an agent reports it.
 */
export async function withOrder<T>(
  host: Host,
  vm: SeenVm,
  cause: string,
  work: (order: HeldOrder) => Promise<T>,
): Promise<T> {
  const self = (await host.config())?.nodeName;
  if (self === undefined) return await work(unrecorded());
  const occupied = hasOrder(vm.name, { cause: 'restore or move', host: self });
  return await exclusivelyOr(host, `order-${vm.uuid}`, { waitS: 2, occupied }, async () => {
    const own: CopyOrder = { id: randomUUID(), cause, host: self };
    const { hosts: members = [] } = (await clusterHosts(host)) ?? {};
    await takeOver(host, vm, own);
    const change = (edit: (entry: CopyEntry, order: CopyOrder) => CopyEntry): Promise<CopyEntry> => {
      const checked = (entry: CopyEntry): CopyEntry => {
        if (entry.order?.id !== own.id || entry.order.interruptedAt !== undefined)
          throw orderLost(vm.name, own);
        return edit(entry, entry.order);
      };
      return changeEntry(host, vm, checked);
    };
    const add = async (fields: Partial<CopyOrder>): Promise<void> =>
      void (await change((entry, order) => ({ ...entry, order: { ...order, ...fields } })));
    const warn = (error: unknown): void =>
      host.log.warn({ error, vm: vm.name }, `cannot record the end of a ${cause}; the agent does`);
    /** Set if its switch may or may not be recorded, or its VM still has to start. The agent then treats the order as interrupted. */
    let isInDoubt = false;
    const switchTo = async (copy: CopySwitch): Promise<void> => {
      const next = {
        id: own.id,
        copy: copy.to,
        at: host.clock.now(),
        cause,
        point: copy.point,
        overwrote: copy.overwrites,
        lostS: copy.lostS,
      };
      try {
        await change((entry, order) => {
          if (order.ranOn !== undefined) throw ranMeanwhile(vm.name, order);
          return { ...entry, order: { ...order, next, ...(copy.toStart === true && { startsNext: true }) } };
        });
        await mustNotHaveLeftSince(host, vm, members);
        await copy.make();
      } catch (error) {
        await wasDefinedHere(host, vm.uuid, next)
          .then((adopt) => change((entry) => settled(entry, adopt)))
          .catch(warn);
        throw error;
      }
      await change((entry) => settled(entry, true)).catch((error: unknown) => {
        isInDoubt = true;
        throw switchInDoubt(vm.name, own, toErrorInfo(error));
      });
      host.log.info(
        { uuid: vm.uuid, copy: copy.to.id },
        `${vm.name}: the copy on ${copy.to.host} is the VM now, after a ${cause}`,
      );
      await noteLoss(host, vm.name, next);
    };
    try {
      return await work({
        mark: own.id,
        wishStart: () => add({ startWishedAt: host.clock.now() }),
        leaveToAgent: () => {
          isInDoubt = true;
        },
        switchTo,
      });
    } finally {
      await changeOrder(host, vm, own.id, (entry) =>
        entry.order?.next === undefined && !isInDoubt ? { ...entry, order: undefined } : entry,
      ).catch(warn);
    }
  });
}

/** Enters the order, in place of one that was interrupted. The caller holds this host's lock. */
async function takeOver(host: Host, vm: SeenVm, own: CopyOrder): Promise<void> {
  const left = (await readEntry(host, vm))?.order;
  if (left !== undefined && left.host !== own.host && (await isInProgress(host, vm.uuid, left)))
    throw hasOrder(vm.name, left);
  const adopt = left?.next !== undefined && (await wasDefinedHere(host, vm.uuid, left.next));
  const enter = (entry: CopyEntry): CopyEntry => {
    if (entry.order !== undefined && ![left?.id, own.id].includes(entry.order.id))
      throw hasOrder(vm.name, entry.order);
    if (
      entry.order?.id !== own.id &&
      vm.generation !== undefined &&
      vm.generation !== (entry.current?.id ?? '')
    )
      throw new MinimeError({
        kind: 'conflict',
        message: `Another copy of ${vm.name} has become the VM since you looked.`,
        cause: entry.current && generationText(entry.current),
        remedy: 'Nothing was changed. Look again.',
      });
    return { ...settled(entry, adopt), name: vm.name, order: own };
  };
  const entered = await changeEntry(host, vm, enter, { everywhere: true });
  // No agent will find it now.
  if (left !== undefined && left.interruptedAt === undefined)
    announce(host, interruptedFinding(entered, { ...left, next: undefined }));
}

/** Does nothing if the VM no longer has this order. */
export const changeOrder = (
  host: Host,
  vm: NamedVm,
  id: string,
  change: (entry: CopyEntry, order: CopyOrder) => CopyEntry,
): Promise<CopyEntry> =>
  changeEntry(host, vm, (entry) => (entry.order?.id === id ? change(entry, entry.order) : entry));

/**
 * True if the order has overwritten this host's definition with that of its new copy, so that there is no way back. A
 * copy that was there before the order proves nothing. Rejects if libvirt does not answer.
 */
export async function wasDefinedHere(host: Host, uuid: string, { id, copy }: Generation): Promise<boolean> {
  if (copy.id !== kvmCopyId(id)) return false;
  return (await host.hypervisor.vms()).some((vm) => vm.uuid === uuid && vm.spec.copyMark === id);
}

export const isOrderedHere = (host: Host, uuid: string): Promise<boolean> => isLocked(host, `order-${uuid}`);

/** True unless its host says that it has ended, is confirmed to run nothing, or has left the cluster. */
export async function isInProgress(host: Host, uuid: string, order: CopyOrder): Promise<boolean> {
  if (order.interruptedAt !== undefined || (await clusterHosts(host))?.hosts.includes(order.host) !== true)
    return false;
  try {
    return (await host.peers.call(order.host, 'copies.working', { uuid }, { timeoutMs: 3000 })).working;
  } catch {
    return (await mayRunVms(host, [order.host])).length > 0;
  }
}

/** After a start on `at`. Keeps another host's order from discarding what the VM writes there. Never rejects. */
export async function noteStart(host: Host, entry: CopyEntry, at: string): Promise<void> {
  if (entry.order === undefined) return;
  const { id, host: orderedOn, interruptedAt } = entry.order;
  if (orderedOn === at || id === entry.current?.id || interruptedAt !== undefined) return;
  await changeOrder(host, entry, id, (now, order) => ({ ...now, order: { ...order, ranOn: at } })).catch(
    (error: unknown) => host.log.warn({ error, vm: entry.name }, 'cannot record a start during an order'),
  );
}

/** Before an admin's action that would cross an order. Rejects with `busy` while one is in progress. */
export async function mustHaveNoOrder(host: Host, vm: NamedVm): Promise<void> {
  const order = (await knownCopies(host)).get(vm.uuid)?.order;
  if (order !== undefined && (await isInProgress(host, vm.uuid, order))) throw hasOrder(vm.name, order);
}

/** VMs that an order shuts down on this host, and that should run all the same. */
export async function startWishes(host: Host): Promise<string[]> {
  const self = await nodeNameOf(host);
  const entries = [...(await knownCopies(host)).values()];
  return entries.flatMap(({ uuid, order }) =>
    order?.host === self && order.startWishedAt !== undefined ? uuid : [],
  );
}

export async function dropStartWish(host: Host, vm: NamedVm): Promise<void> {
  const known = (await knownCopies(host)).get(vm.uuid)?.order;
  if (known?.startWishedAt === undefined) return;
  await changeOrder(host, vm, known.id, (entry, order) => ({
    ...entry,
    order: { ...order, startWishedAt: undefined },
  }));
}

/** No preview has warned of a host that leaves during the work. `members`: the Linux hosts when that began. */
export async function mustNotHaveLeftSince(
  host: Host,
  vm: NamedVm,
  members: readonly string[],
): Promise<void> {
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  const last = (await lastSeenVms(host)).get(vm.uuid)?.host;
  if (last === undefined || hosts.includes(last) || !members.includes(last)) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${last} has left the cluster with ${vm.name} meanwhile, so nothing was changed.`,
    remedy: `Make sure that ${vm.name} stays off there, and begin again.`,
  });
}
