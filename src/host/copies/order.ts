import { randomUUID } from 'node:crypto';
import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import type { Copy, CopyEntry, CopyOrder, Generation } from '../../contract/vm/copies.ts';
import { mayRunVms } from '../cluster/survey/fates.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { kvmCopyId, type NamedVm, settled } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { changeEntry, readEntry } from '../store/register/register.ts';
import { exclusivelyOr, isLocked } from '../util/exclusively.ts';
import { lastSeenVms } from '../wanted/vmLists.ts';
import { announce, noteLoss } from './announce.ts';
import { interruptedFinding } from './findings.ts';
import { generationText, hasOrder, orderLost, ranMeanwhile, switchInDoubt } from './words.ts';

/*
 * An order is work that makes another copy the VM, such as a restore. Nothing else may do that. `withOrder`
 * takes it through these steps, each of which is a write to the VM's entry in the record of copies:
 *
 * 1. The order is entered, which keeps other orders away. The work then prepares the new copy.
 * 2. The switch begins: the order gets the new generation as `next`, and from now on no copy starts.
 * 3. The switch is settled: `next` becomes the `current` generation, or is dropped if the switch has failed.
 *    A generation has the ID of the order that made it.
 * 4. The order is removed.
 *
 * An order may also record the wish that the VM runs on the order's host, so that an interruption does not
 * leave the VM off. The wish is the order's field `startWishedAt`, and there are two ways to set it:
 *
 * - `wishStart` sets it at once, so it holds for the old copy too.
 * - A switch with `toStart` stores the flag `startsNext` in step 2. Step 3 turns that flag into the wish if
 *   the new copy becomes the VM, and drops the flag otherwise.
 *
 * `orderSchema` in `contract/vm/copies.ts` has the table of an order's stages.
 */

export interface CopySwitch {
  to: Copy;
  /** The copy whose definition `make` overwrites. */
  overwrites?: string | undefined;
  /** The restore point that the new copy descends from. */
  point?: string | undefined;
  /** Set to record the same wish as `wishStart` does, but only if the new copy becomes the VM. */
  toStart?: boolean;
  /** Set if the new copy was a replica: the seconds of writes that it lacks at most. See `Generation`. */
  lostS?: number;
  /**
   * Is called once no copy can start any more. It must check for the last time that no copy runs, and then
   * define or register the new one.
   */
  make(): Promise<void>;
}

/** What the work inside `withOrder` can do with its order. */
export interface HeldOrder {
  /** The mark to put into the definition of a new copy on KVM: see `withCopyMark`. */
  mark: string;
  /**
   * Records the wish that the VM runs on this host afterwards, even if the order is interrupted. Call this
   * before shutting the VM down.
   */
  wishStart(): Promise<void>;
  /**
   * Leaves the order in the record when the work ends. The agent then treats it as interrupted, and fulfils
   * the wish to start the VM as soon as it can.
   */
  leaveToAgent(): void;
  /**
   * Makes the new copy the VM. If `make` or a step before it fails, the new copy is the VM only if this host
   * has its definition all the same. If the last write fails, the outcome is in doubt: see `switchInDoubt`.
   */
  switchTo: (change: CopySwitch) => Promise<void>;
}

/**
 * `generation` is what `seenGeneration` returned before the preview. The order is refused if another
 * generation has come since.
 */
type SeenVm = NamedVm & { generation?: string | undefined };

/** Returns the ID of the VM's current generation. It is empty for a VM that no order has changed yet. */
export const generationIdOf = (entry: CopyEntry | undefined): string => entry?.current?.id ?? '';

/**
 * Returns what `generationIdOf` says of the VM now. Undefined while that is not known; an order then does not
 * compare generations. The error is not lost, because the order reads the entry again and rejects with it.
 */
export const seenGeneration = (host: Host, vm: NamedVm): Promise<string | undefined> =>
  readEntry(host, vm).then(generationIdOf, () => undefined);

/**
 * Stands in for an order on a host that belongs to no cluster. Such a host has no key to sign a record with,
 * and nothing there starts a VM by itself.
 */
const unrecorded = (): HeldOrder => ({
  mark: randomUUID(),
  wishStart: () => Promise.resolve(),
  leaveToAgent: () => undefined,
  switchTo: (change) => change.make(),
});

/**
 * Holds a VM against other orders in the whole cluster while `work` runs. `cause` is a noun for messages,
 * such as "restore". Rejects with `busy` if the VM already has an order, and with `conflict` while a silent
 * Linux host may run VMs. If this process ends before the work does, an agent reports the order as
 * interrupted.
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
    const order = new RecordedOrder(host, vm, own, members);
    try {
      return await work(order);
    } finally {
      await order.end();
    }
  });
}

/** An order that this process has entered in the record, and carries out. */
class RecordedOrder implements HeldOrder {
  readonly mark: string;
  readonly #host: Host;
  readonly #vm: NamedVm;
  readonly #own: CopyOrder;
  /** The Linux hosts of the cluster when the order began. */
  readonly #members: readonly string[];
  /**
   * Is set if it is not known whether the switch was recorded, or if the VM still has to start. The order
   * then stays in the record after the work, and the agent treats it as interrupted.
   */
  #isLeftToAgent = false;

  constructor(host: Host, vm: NamedVm, own: CopyOrder, members: readonly string[]) {
    this.mark = own.id;
    this.#host = host;
    this.#vm = vm;
    this.#own = own;
    this.#members = members;
  }

  readonly wishStart = async (): Promise<void> => {
    const startWishedAt = this.#host.clock.now();
    await this.#change((entry, order) => ({ ...entry, order: { ...order, startWishedAt } }));
  };

  readonly leaveToAgent = (): void => {
    this.#isLeftToAgent = true;
  };

  readonly switchTo = async (change: CopySwitch): Promise<void> => {
    const host = this.#host;
    const vm = this.#vm;
    const { id, cause } = this.#own;
    const { to, point, overwrites, lostS } = change;
    const next = { id, copy: to, at: host.clock.now(), cause, point, overwrote: overwrites, lostS };
    try {
      await this.#beginSwitch(next, change);
      await mustNotHaveLeftSince(host, vm, this.#members);
      await change.make();
    } catch (error) {
      await this.#settleFailedSwitch(next);
      throw error;
    }
    await this.#settleMadeSwitch();
    host.log.info(
      { uuid: vm.uuid, copy: to.id },
      `${vm.name}: the copy on ${to.host} is the VM now, after a ${cause}`,
    );
    await noteLoss(host, vm.name, next);
  };

  /** Removes the order from the record, unless its switch is undecided or it is left to the agent. */
  async end(): Promise<void> {
    await changeOrder(this.#host, this.#vm, this.#own.id, (entry, order) =>
      order.next !== undefined || this.#isLeftToAgent ? entry : { ...entry, order: undefined },
    ).catch((error: unknown) => this.#logUnrecordedEnd(error));
  }

  async #beginSwitch(next: Generation, { toStart }: CopySwitch): Promise<void> {
    await this.#change((entry, order) => {
      if (order.ranOn !== undefined) throw ranMeanwhile(this.#vm.name, order);
      return { ...entry, order: { ...order, next, ...(toStart === true && { startsNext: true }) } };
    });
  }

  async #settleMadeSwitch(): Promise<void> {
    try {
      await this.#change((entry) => settled(entry, true));
    } catch (error) {
      this.#isLeftToAgent = true;
      throw switchInDoubt(this.#vm.name, this.#own, toErrorInfo(error));
    }
  }

  /** The new copy of a failed switch still becomes the VM if its definition has replaced the old one. */
  async #settleFailedSwitch(next: Generation): Promise<void> {
    try {
      const adopt = await wasDefinedHere(this.#host, this.#vm.uuid, next);
      await this.#change((entry) => settled(entry, adopt));
    } catch (error) {
      this.#logUnrecordedEnd(error);
    }
  }

  /** Edits the entry, or rejects if another host has replaced this order or marked it as interrupted. */
  #change(edit: (entry: CopyEntry, order: CopyOrder) => CopyEntry): Promise<CopyEntry> {
    return changeEntry(this.#host, this.#vm, (entry) => {
      if (entry.order?.id !== this.#own.id || entry.order.interruptedAt !== undefined)
        throw orderLost(this.#vm.name, this.#own);
      return edit(entry, entry.order);
    });
  }

  #logUnrecordedEnd(error: unknown): void {
    const message = `cannot record the end of a ${this.#own.cause}; the agent does`;
    this.#host.log.warn({ error, vm: this.#vm.name }, message);
  }
}

/**
 * Enters the order on every host that is not confirmed to be off, in place of any order that was interrupted.
 * The caller holds this host's lock `order-UUID`, so an earlier order of this host has ended.
 */
async function takeOver(host: Host, vm: SeenVm, own: CopyOrder): Promise<void> {
  // `left` is the leftover order in the entry, if any. We replace it unless it is still in progress.
  const left = (await readEntry(host, vm))?.order;
  if (left !== undefined && left.host !== own.host && (await isInProgress(host, vm.uuid, left)))
    throw hasOrder(vm.name, left);
  // If the leftover order was interrupted during its switch, the write that enters our order settles that
  // switch too.
  const adoptsLeftoverCopy = left?.next !== undefined && (await wasDefinedHere(host, vm.uuid, left.next));
  const enter = (entry: CopyEntry): CopyEntry => {
    // A third order may have been entered since the read above.
    if (entry.order !== undefined && ![left?.id, own.id].includes(entry.order.id))
      throw hasOrder(vm.name, entry.order);
    // `changeEntry` may call `enter` again with its own result, whose generation was compared already.
    const isEntered = entry.order?.id === own.id;
    if (!isEntered && vm.generation !== undefined && vm.generation !== generationIdOf(entry))
      throw new MinimeError({
        kind: 'conflict',
        message: `Another copy of ${vm.name} has become the VM since you looked.`,
        cause: entry.current && generationText(entry.current),
        remedy: 'Nothing was changed. Look again.',
      });
    return { ...settled(entry, adoptsLeftoverCopy), name: vm.name, order: own };
  };
  const entered = await changeEntry(host, vm, enter, { everywhere: true });
  // The leftover order is gone from the record now, so we report it unless an agent has marked it already.
  if (left !== undefined && left.interruptedAt === undefined) {
    // Its switch is settled by now. With `next`, the finding would describe that switch as undecided.
    const settledLeftover = { ...left, next: undefined };
    announce(host, interruptedFinding(entered, settledLeftover));
  }
}

/** Changes the entry of a VM while its order has this `id`. Otherwise the entry stays as it is. */
export const changeOrder = (
  host: Host,
  vm: NamedVm,
  id: string,
  change: (entry: CopyEntry, order: CopyOrder) => CopyEntry,
): Promise<CopyEntry> =>
  changeEntry(host, vm, (entry) => (entry.order?.id === id ? change(entry, entry.order) : entry));

/**
 * True if the order has overwritten this host's definition with that of its new copy, so that there is no way
 * back. A copy that was there before the order proves nothing. Rejects if libvirt does not answer.
 */
export async function wasDefinedHere(host: Host, uuid: string, { id, copy }: Generation): Promise<boolean> {
  // A copy that an order has made on KVM has the ID of that order as the mark in its definition.
  if (copy.id !== kvmCopyId(id)) return false;
  return (await host.hypervisor.vms()).some((vm) => vm.uuid === uuid && vm.spec.copyMark === id);
}

/** True while a process of this host holds the VM's order lock. */
export const isOrderedHere = (host: Host, uuid: string): Promise<boolean> => isLocked(host, `order-${uuid}`);

/**
 * True unless the order is marked as interrupted, or its host reports that it has ended, is confirmed to run
 * nothing, or has left the cluster.
 */
export async function isInProgress(host: Host, uuid: string, order: CopyOrder): Promise<boolean> {
  if (order.interruptedAt !== undefined || (await clusterHosts(host))?.hosts.includes(order.host) !== true)
    return false;
  try {
    return (await host.peers.call(order.host, 'copies.working', { uuid }, { timeoutMs: 3000 })).working;
  } catch {
    // A host that does not answer may still be working, unless it is confirmed to run nothing.
    return (await mayRunVms(host, [order.host])).length > 0;
  }
}

/**
 * Records that the VM was started on the host `at` during another host's order. That order then fails at its
 * switch, instead of discarding what the VM writes there. Never rejects.
 */
export async function noteStart(host: Host, entry: CopyEntry, at: string): Promise<void> {
  if (entry.order === undefined) return;
  const { id, host: orderedOn, interruptedAt } = entry.order;
  const hasSwitched = id === entry.current?.id;
  if (orderedOn === at || hasSwitched || interruptedAt !== undefined) return;
  await changeOrder(host, entry, id, (now, order) => ({ ...now, order: { ...order, ranOn: at } })).catch(
    (error: unknown) => host.log.warn({ error, vm: entry.name }, 'cannot record a start during an order'),
  );
}

/**
 * Rejects with `busy` while an order is in progress for the VM. Call this before an admin's action that would
 * interfere with an order.
 */
export async function mustHaveNoOrder(host: Host, vm: NamedVm): Promise<void> {
  const order = (await knownCopies(host)).get(vm.uuid)?.order;
  if (order !== undefined && (await isInProgress(host, vm.uuid, order))) throw hasOrder(vm.name, order);
}

/** Returns the UUIDs of the VMs that an order wishes to run on this host, even if it has shut them down. */
export async function startWishes(host: Host): Promise<string[]> {
  const self = await nodeNameOf(host);
  const entries = [...(await knownCopies(host)).values()];
  return entries.flatMap(({ uuid, order }) =>
    order?.host === self && order.startWishedAt !== undefined ? uuid : [],
  );
}

/** Removes the wish to start the VM from its order, if this host knows of such a wish. */
export async function dropStartWish(host: Host, vm: NamedVm): Promise<void> {
  const known = (await knownCopies(host)).get(vm.uuid)?.order;
  if (known?.startWishedAt === undefined) return;
  await changeOrder(host, vm, known.id, (entry, order) => ({
    ...entry,
    order: { ...order, startWishedAt: undefined },
  }));
}

/**
 * Rejects with `conflict` if the host that last had the VM has left the cluster during the work, because no
 * preview has warned of that. `members` are the Linux hosts of the cluster when the work began.
 */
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
