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
/** The pause before a failed handover is retried. It doubles with each try, up to `longestPauseMs`. */
const firstPauseMs = 2000;
const longestPauseMs = 60_000;

/** The handover of one VM, from its first try until it is done or cancelled. */
interface PendingHandover {
  state: RoundState;
  vm: RoundVm;
  tries: number;
}

/**
 * Hands running VMs over to the quorum disks of the hosts they run on. An owner has one `Handover` for all of
 * its rounds, and each round calls `offer` in every pass. A handover has three steps:
 *
 * 1. The new host saves the VM's definition on its own quorum disk (`#handOver`). It is asked for all of its
 *    VMs at once, and one sync there answers all calls that arrive during that sync.
 * 2. The VM is removed from the failed host's disk (`#remove`). This comes second, because a definition on
 *    two disks is better than on none.
 * 3. Other hosts forget their definitions of the VM, and its home learns where it is (`#clearStrays`).
 *
 * The first two steps are retried for as long as the failed host's disk is mounted here.
 */
export class Handover {
  readonly #world: FailoverWorld;
  readonly #stop = new AbortController();
  /** The handovers that are being tried, or wait for their next try. */
  readonly #pending = new Set<PendingHandover>();
  readonly #triesInProgress = new Set<Promise<void>>();
  /** Chains the writes, so that only one at a time changes the list of moved VMs. */
  readonly #inTurn = oneAtATime();
  /**
   * The VMs that run and are on the disk of the host that runs them. They wait here for `#clearStrays`, since
   * other hosts may still have them defined.
   */
  #toClear: { state: RoundState; vm: RoundVm }[] = [];
  /**
   * The VMs that `#offerAtHome` has added to `#toClear`. They stay here, so that each is added only once.
   */
  readonly #queuedAtHome = new Set<RoundVm>();
  /** The run of `#clearStrays` that is in progress, if any. */
  #clearing: Promise<void> | undefined;

  constructor(world: FailoverWorld) {
    this.#world = world;
  }

  /**
   * True while hosts are being asked to forget VMs that another host has, or homes are being informed where
   * their VMs are now.
   */
  get clearing(): boolean {
    return this.#clearing !== undefined;
  }

  /**
   * Begins to hand over every running VM that is not being handed over yet. While other VMs are still to
   * start, a VM waits for up to `startsFirstMs`.
   */
  offer(state: RoundState): void {
    const pendingVms = new Set([...this.#pending].map(({ vm }) => vm));
    const now = this.#world.clock.elapsed();
    const isAnyStarting = state.vms.some(isToStart);
    for (const vm of state.vms) {
      const upForMs = now - (vm.upSince ?? now);
      if (isAnyStarting && upForMs < startsFirstMs) continue;
      this.#offerAtHome(state, vm);
      if (pendingVms.has(vm) || homesToHandOver(vm).length === 0) continue;
      const item = { state, vm, tries: 0 };
      this.#pending.add(item);
      this.#begin(item);
    }
  }

  /**
   * A VM that runs at home needs no handover. But another host that tried to start the VM, in this failover
   * or an earlier one, may still have it defined, and must be asked to forget it.
   */
  #offerAtHome(state: RoundState, vm: RoundVm): void {
    const { host, homes, attempts, definedOn = [], lostFrom } = vm;
    const runsAtHome = host !== undefined && homes.includes(host) && runsSomewhere(vm);
    if (!runsAtHome || this.#queuedAtHome.has(vm)) return;
    // These hosts may have the VM defined. `lostFrom` is where it ran or was going to run before.
    const mayHaveDefined = [lostFrom, ...definedOn, ...attempts.map((attempt) => attempt.host)];
    const mayHaveStray = mayHaveDefined.some((other) => other !== undefined && other !== host);
    if (!mayHaveStray) return;
    this.#queuedAtHome.add(vm);
    this.#toClear.push({ state, vm });
    if (this.#pending.size === 0) this.#clearStrays();
  }

  /** Cancels the handover of a VM that no longer runs on its new host, or whose quorum disk is gone. */
  forget(vm: RoundVm): void {
    for (const item of this.#pending) if (item.vm === vm) this.#pending.delete(item);
  }

  /** Begins nothing new. Resolves when everything in progress is done. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all([...this.#triesInProgress, this.#clearing]);
  }

  #begin(item: PendingHandover): void {
    const work = this.#tryOnce(item).finally(() => this.#triesInProgress.delete(work));
    this.#triesInProgress.add(work);
  }

  async #tryOnce(item: PendingHandover): Promise<void> {
    const { state, vm } = item;
    const { signal } = this.#stop;
    if (signal.aborted || !this.#pending.has(item)) return;
    if (vm.host === undefined || homesToHandOver(vm).length === 0) {
      this.#pending.delete(item);
      return;
    }
    const isDone = await this.#handOver(item, vm.host);
    item.tries++;
    const wasCancelled = !this.#pending.has(item);
    const needsRetry = !isDone && !wasCancelled;
    if (needsRetry) {
      changed(state);
      void this.#retryLater(item);
      return;
    }
    this.#pending.delete(item);
    changed(state);
    if (isDone) this.#toClear.push({ state, vm });
    if (this.#pending.size === 0) this.#clearStrays();
  }

  async #retryLater(item: PendingHandover): Promise<void> {
    const waitMs = Math.min(longestPauseMs, firstPauseMs * 2 ** (item.tries - 1));
    await pause(this.#world.clock, waitMs, { signal: this.#stop.signal });
    if (homesToHandOver(item.vm).length === 0) this.#pending.delete(item);
    else this.#begin(item);
  }

  /**
   * Asks other hosts to forget the VMs that were handed over so far, and tells the VMs' homes where they are.
   * One such run is in progress at a time; VMs that are handed over meanwhile get the next run.
   */
  #clearStrays(): void {
    const handed = this.#toClear;
    const [first] = handed;
    if (this.#clearing !== undefined || first === undefined) return;
    this.#toClear = [];
    // A VM has no host if its new host has failed since the handover. It is left out, because there
    // is no host to name as the one that has it (`holder`).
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

  /**
   * Has the new `host` save the VM's definition, and only then removes the VM from the disks of the failed
   * hosts. Returns true if nothing is left to hand over. Never rejects.
   */
  async #handOver({ state, vm }: PendingHandover, host: string): Promise<boolean> {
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
   * `host`. Returns true if that is done. The entry stays for good if `home` is the VM's own home,
   * `belongsTo`. On any other list, a later sync removes the entry.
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
    // A problem is recognized without its cause, so the cause is left empty.
    clear(state, notHandedOver(vm.name, home, host, ''));
    return true;
  }
}

/** Returns the message of an error as a sentence. A `MinimeError`, which has `info`, is worded already. */
const reasonOf = (error: unknown): string =>
  error instanceof Error && !('info' in error)
    ? error.message.replace(/\.?$/, '.')
    : toErrorInfo(error).message;

/** The timeout of each call of `tellHomes`, the pause between its tries, and how often it tries. */
const tellTimeoutMs = 10_000;
const tellPauseMs = 10_000;
const tellTries = 6;

/**
 * Tells the homes of guests where their VMs are now. A guest is a VM that ran on a failed host, but belongs
 * to another home, whose list of moved VMs still names the failed host. All members are called, since any
 * member may have mounted the quorum disk with that list, or be about to. If no member has the disk in time,
 * the home looks for the VM when it fetches the VM back.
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
    const isUpdated = await Promise.all(left.map((vm) => tellHome(world, vm, members(), signal)));
    left = left.filter((_, index) => isUpdated[index] === false);
    if (left.length === 0 || attempt === tellTries) break;
    await pause(world.clock, tellPauseMs, { signal });
  }
  for (const { name, home, holder } of left)
    world.log.warn({ vm: name, home, holder }, 'cannot record on its home host where a VM is now');
}

/** Reports to all members where one VM is now. True if a member has updated the list of the VM's home. */
async function tellHome(
  world: FailoverWorld,
  { uuid, home, holder }: HeldVm,
  members: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const move = { uuid, to: holder, home };
  // A failed call counts as "not updated". `tellHomes` then tries again, and logs a warning in the end.
  const answers = await Promise.allSettled(
    members.map((host) => world.peers.call(host, 'vm.moved', move, { timeoutMs: tellTimeoutMs, signal })),
  );
  return answers.some((answer) => answer.status === 'fulfilled' && answer.value.known);
}
