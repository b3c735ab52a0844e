import { toErrorInfo } from '../../../../contract/errors.ts';
import { oneAtATime } from '../../../../util/queue.ts';
import { pause } from '../../../../util/time.ts';
import { clearStrays, type HeldVm } from '../../stale-definitions/otherDefinitions.ts';
import type { FailoverWorld } from '../model/deps.ts';
import { notHandedOver } from '../model/problems.ts';
import { changed, clear, type RoundState, report } from '../model/roundState.ts';
import {
  hasHost,
  homeOf,
  homesToHandOver,
  isToStart,
  type RoundVm,
  runsSomewhere,
} from '../model/roundVm.ts';

/**
 * How long the VM's new host has to confirm that it saved the definition. That host syncs first, and may have
 * to finish another sync before that.
 */
const securedMs = 90_000;
/**
 * A handover makes the new host sync, while its processor is needed for the VMs that are still starting. So a
 * handover waits for the other starts, but only this long after its VM came up, since a start may hang.
 */
const startsFirstMs = 20_000;
const firstPauseMs = 2000;
const longestPauseMs = 60_000;

/** The handover of one VM, from its first try until it is done or cancelled. */
interface Item {
  state: RoundState;
  vm: RoundVm;
  tries: number;
}

/**
 * Hands running VMs over to the quorum disks of the hosts they run on. A definition stays on the failed
 * host's disk until the new host has saved its own: a definition on two disks is better than on none. A
 * handover is retried for as long as the failed host's disk is mounted here. A host is asked for all of its
 * VMs at once, and one sync there answers all calls that arrive during that sync.
 */
export class Handover {
  readonly #world: FailoverWorld;
  readonly #stop = new AbortController();
  readonly #items = new Set<Item>();
  readonly #underWay = new Set<Promise<void>>();
  /** Chains the writes, so that only one at a time changes the list of moved VMs. */
  readonly #inTurn = oneAtATime();
  /**
   * The VMs that run and are on the disk of the host that runs them. They wait here for `#clearStrays`, since
   * other hosts may still have them defined.
   */
  #toClear: { state: RoundState; vm: RoundVm }[] = [];
  /**
   * The VMs that run at home after a start elsewhere failed or was cut off, and that `#offerAtHome` has
   * queued already.
   */
  readonly #atHome = new Set<RoundVm>();
  #clearing: Promise<void> | undefined;

  constructor(world: FailoverWorld) {
    this.#world = world;
  }

  /**
   * True while hosts are being asked to forget VMs that another host has, or homes are being told where their
   * VMs are now.
   */
  get clearing(): boolean {
    return this.#clearing !== undefined;
  }

  /**
   * Begins to hand over every running VM that is not being handed over yet. While other VMs are still to
   * start, a VM waits for up to `startsFirstMs`.
   */
  offer(state: RoundState): void {
    const known = new Set([...this.#items].map(({ vm }) => vm));
    const now = this.#world.clock.elapsed();
    const isAnyStarting = state.vms.some(isToStart);
    for (const vm of state.vms) {
      if (isAnyStarting && now - (vm.upSince ?? now) < startsFirstMs) continue;
      this.#offerAtHome(state, vm);
      if (known.has(vm) || homesToHandOver(vm).length === 0) continue;
      const item = { state, vm, tries: 0 };
      this.#items.add(item);
      this.#begin(item);
    }
  }

  /**
   * A VM that runs at home needs no handover. But another host that tried to start the VM, in this failover
   * or an earlier one, may still have it defined, and must be asked to forget it.
   */
  #offerAtHome(state: RoundState, vm: RoundVm): void {
    const { host, homes, attempts, definedOn = [], lostFrom = host } = vm;
    if (host === undefined || !homes.includes(host) || !runsSomewhere(vm) || this.#atHome.has(vm)) return;
    // These hosts may have the VM defined. `lostFrom` is where it ran or was going to run before.
    const others = [lostFrom, ...definedOn, ...attempts.map((attempt) => attempt.host)];
    if (others.every((other) => other === host)) return;
    this.#atHome.add(vm);
    this.#toClear.push({ state, vm });
    if (this.#items.size === 0) this.#clearStrays();
  }

  /** Cancels the handover of a VM that no longer runs on its new host, or whose quorum disk is gone. */
  forget(vm: RoundVm): void {
    for (const item of this.#items) if (item.vm === vm) this.#items.delete(item);
  }

  /** Begins nothing new. Resolves when everything in progress is done. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all([...this.#underWay, this.#clearing]);
  }

  #begin(item: Item): void {
    const work = this.#tryOnce(item).finally(() => this.#underWay.delete(work));
    this.#underWay.add(work);
  }

  async #tryOnce(item: Item): Promise<void> {
    const { state, vm } = item;
    const { signal } = this.#stop;
    if (signal.aborted || !this.#items.has(item)) return;
    if (vm.host === undefined || homesToHandOver(vm).length === 0) {
      this.#items.delete(item);
      return;
    }
    const done = await this.#handOver(item, vm.host);
    item.tries++;
    // The item is missing if `forget` has cancelled the handover meanwhile.
    if (done || !this.#items.has(item)) {
      this.#items.delete(item);
      changed(state);
      if (done) this.#toClear.push({ state, vm });
      if (this.#items.size === 0) this.#clearStrays();
      return;
    }
    changed(state);
    void this.#retryLater(item, vm);
  }

  /**
   * Asks other hosts to forget the VMs that were handed over so far, and tells the VMs' homes where they are.
   * Only one such run is in progress at a time; VMs that are handed over meanwhile get the next run.
   */
  #clearStrays(): void {
    const handed = this.#toClear;
    const [first] = handed;
    if (this.#clearing !== undefined || first === undefined) return;
    this.#toClear = [];
    // A VM has no host if its new host has failed since the handover. There is no holder to name then.
    const held = handed
      .map(({ vm }) => vm)
      .filter(hasHost)
      .map(
        (vm): HeldVm => ({
          uuid: vm.uuid,
          name: vm.name,
          holder: vm.host,
          home: homeOf(vm),
          homes: vm.homes,
        }),
      );
    // All rounds have the members of the same cluster, so the first one will do.
    const members = (): readonly string[] => first.state.members;
    this.#clearing = Promise.all([
      clearStrays(this.#world, held, members, this.#stop.signal),
      tellHomes(this.#world, held, members, this.#stop.signal),
    ])
      .then(() => undefined)
      .catch((error: unknown) => {
        this.#world.log.error({ error }, 'cannot tell all hosts which VMs were handed over');
      })
      .finally(() => {
        this.#clearing = undefined;
        this.#clearStrays();
      });
  }

  async #retryLater(item: Item, vm: RoundVm): Promise<void> {
    const waitMs = Math.min(longestPauseMs, firstPauseMs * 2 ** (item.tries - 1));
    await pause(this.#world.clock, waitMs, { signal: this.#stop.signal });
    if (homesToHandOver(vm).length === 0) this.#items.delete(item);
    else this.#begin(item);
  }

  /**
   * Has the new `host` save the VM's definition, and only then removes the VM from the disks of the failed
   * hosts. Returns true if nothing is left to hand over. Never rejects.
   */
  async #handOver({ state, vm }: Item, host: string): Promise<boolean> {
    const { peers } = this.#world;
    const homes = homesToHandOver(vm);
    let belongsTo: string;
    try {
      belongsTo = await this.#presentHomeOf(vm);
      vm.belongsTo = belongsTo;
      const { secured, reason } = await peers.call(
        host,
        'vm.secured',
        { uuid: vm.uuid, wanted: true, home: belongsTo },
        { timeoutMs: securedMs, signal: this.#stop.signal },
      );
      if (!secured) throw new Error(reason ?? `${host} gave no reason`);
    } catch (error) {
      for (const home of homes) report(state, notHandedOver(vm.name, home, host, reasonOf(error)));
      return false;
    }
    const removed = this.#inTurn(() =>
      Promise.all(homes.map((home) => this.#remove(state, vm, { home, host, belongsTo }))),
    );
    return (await removed).every((done) => done);
  }

  /** Returns the VM's home. If that home was removed from the cluster, the VM belongs to the failed host. */
  async #presentHomeOf(vm: RoundVm): Promise<string> {
    const { members } = await this.#world.engine.state();
    const home = homeOf(vm);
    return members.some(({ name }) => name === home) ? home : (vm.homes.at(-1) ?? home);
  }

  /**
   * Removes the VM from the quorum disk of `home`, and enters in that disk's list of moved VMs that it is on
   * `host`. Returns true if that is done. Only the VM's own home, `belongsTo`, keeps the VM on its list for
   * good; on any other list, a later sync removes the entry.
   */
  async #remove(
    state: RoundState,
    vm: RoundVm,
    { home, host, belongsTo }: { home: string; host: string; belongsTo: string },
  ): Promise<boolean> {
    const disk = state.notes.disks.get(home);
    try {
      // If the disk has moved, the host that has it now hands the VM over.
      if (disk === undefined || !(await this.#world.isMounted(disk))) return false;
      await state.notes.write([home], { what: 'handed', uuid: vm.uuid, name: vm.name, host });
      const at = Math.floor(this.#world.clock.now());
      // A VM that did not belong to the failed host was its guest, and the entry names its real home.
      const guest = home === belongsTo ? {} : { home: belongsTo };
      await disk.handOver({ uuid: vm.uuid, name: vm.name, to: host, at, state: 'away', ...guest });
    } catch (error) {
      report(state, notHandedOver(vm.name, home, host, reasonOf(error)));
      return false;
    }
    vm.handed.add(home);
    clear(state, notHandedOver(vm.name, home, host, ''));
    return true;
  }
}

/** Returns the message of an error as a sentence. A `MinimeError`, which has `info`, is worded already. */
const reasonOf = (error: unknown): string =>
  error instanceof Error && !('info' in error)
    ? error.message.replace(/\.?$/, '.')
    : toErrorInfo(error).message;

const tellMs = 10_000;
const againMs = 10_000;
const mostTries = 6;

/**
 * Tells the homes of VMs that ran on a failed host, but do not belong to it, where these VMs are now. The
 * homes' lists of moved VMs still name the failed host. All members are called, since any member may have
 * mounted the quorum disk with such a list, or be about to. If no member has the disk in time, the home looks
 * for the VM when it fetches the VM back.
 */
async function tellHomes(
  world: FailoverWorld,
  held: readonly HeldVm[],
  members: () => readonly string[],
  signal: AbortSignal,
): Promise<void> {
  // The handover has updated the lists of the failed homes, and a VM that runs at home is on no list.
  let left = held.filter(({ home, holder, homes }) => home !== holder && !homes.includes(home));
  for (let attempt = 1; left.length > 0 && !signal.aborted; attempt++) {
    const isUpdated = await Promise.all(left.map((vm) => tell(world, vm, members(), signal)));
    left = left.filter((_, index) => isUpdated[index] === false);
    if (left.length === 0 || attempt === mostTries) break;
    await pause(world.clock, againMs, { signal });
  }
  for (const { name, home, holder } of left)
    world.log.warn({ vm: name, home, holder }, 'cannot record on its home host where a VM is now');
}

/** True if the home's list was updated. */
async function tell(
  world: FailoverWorld,
  { uuid, home, holder }: HeldVm,
  members: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const report = { uuid, to: holder, home };
  // A failed call counts as "not updated". `tellHomes` then tries again, and logs a warning in the end.
  const answers = await Promise.allSettled(
    members.map((host) => world.peers.call(host, 'vm.moved', report, { timeoutMs: tellMs, signal })),
  );
  return answers.some((answer) => answer.status === 'fulfilled' && answer.value.known);
}
