import type { Policy } from '../../../contract/cluster/policy.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { libvirtControl } from '../../../provision/libvirtDaemons.ts';
import { pause } from '../../../util/time.ts';
import { prepareDrillEnd } from '../../cluster/history/drillMark.ts';
import { fetchMissed } from '../../cluster/history/fetch.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { backMessage, waitsMessage } from '../../cluster/notify/message.ts';
import type { HomeDisk } from '../../cluster/quorum-disk/homeDisk.ts';
import { hasFlag, setFlag } from '../../cluster/run-files/flags.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import type { Host } from '../../host.ts';
import { addWanted } from '../../protection/sync/run-record/changeWanted.ts';
import { forgetShutdown } from '../../protection/sync/run-record/freeze.ts';
import { sync } from '../../protection/sync/sync.ts';
import { catchUp } from '../../store/catchUp.ts';
import { downButWanted } from '../../wanted/wantedDown.ts';
import { clearMoved, forgetStrays } from '../stale-definitions/ownDefinitions.ts';
import { Handover } from './hand-over/handover.ts';
import { isWaiting } from './model/again.ts';
import type { FailoverWorld } from './model/deps.ts';
import type { RoundState } from './model/roundState.ts';
import type { RoundVm } from './model/roundVm.ts';
import { withdraw } from './plan/announce.ts';
import type { ReadyHome } from './read/homes.ts';
import { ownReadOptions } from './read/ownHome.ts';
import { type HomeContents, type ReadOptions, readHome } from './read/readHome.ts';
import { WaitNotifier } from './read/waits.ts';
import { readHomes } from './read/wanted.ts';
import { notifyEndOfAlarm } from './round/allClear.ts';
import { closeEnded, closeOrphans } from './round/closeRecord.ts';
import { Round } from './round/round.ts';
import { VmsOfOtherHosts } from './start/otherHosts.ts';
import { worldOf } from './world.ts';

/** The pause between two checks while libvirt does not answer, or while a round has work left. */
const retryMs = 2000;
/** How often the rejoin checks for stale definitions, and for VMs that are down. */
const checkEveryMs = 30_000;
/**
 * The longest wait for notifications at the end. Sending gives up earlier if the admins cannot be reached.
 */
const notifyMs = 90_000;
/**
 * How long this host's VMs wait while it fetches the records that it missed. Records that arrive later are
 * still kept.
 */
const fetchMs = 5000;
/** A booting host may need this long until all of its services answer, so shorter waits are not notified. */
const bootMs = 60_000;
/** How long to wait for another rejoin of this host to end. */
const lockWaitS = 5;

/**
 * Takes care of the VMs of this host while it has its own quorum disk. Starts every VM that should run and
 * does not, after a boot or at any other time, and retries until the VM runs. Also removes the stale
 * definitions of VMs that moved away. Resolves when nothing is left to do, or soon after `signal` is aborted.
 * Rejects with `not-found` if the disk is not mounted here.
 */
export async function rejoin(host: Host, { signal }: { signal: AbortSignal }): Promise<void> {
  const rejoinWithLock = async (): Promise<void> => {
    const world = await worldOf(host, 'rejoin');
    const disk = await world.ownDisk();
    if (disk === undefined) throw notHere(world.self);
    await new Rejoin(host, world, disk, signal).run();
  };
  await host.exclusively('rejoin', rejoinWithLock, lockWaitS);
}

/** What `#startOwn` has found out, for the steps that start the VMs or finish without a start. */
interface StartContext {
  home: ReadyHome;
  /** True if this host had already rejoined since its boot when `#startOwn` began. */
  hasRejoined: boolean;
  policy: Policy;
  policyProblems: Finding[];
  /** What this host's quorum disk holds. */
  contents: HomeContents;
  /** Set if the run record on that disk cannot be used. */
  unusableRecord: Finding | undefined;
  /** Ends the fire drill of this host, if there is one. */
  endDrill: () => Promise<void>;
}

/**
 * One call of `rejoin`. It starts the VMs with a `Round`, as a failover does, but from this host's own disk.
 * `run` has the steps, and the methods follow in the same order.
 */
class Rejoin {
  readonly #host: Host;
  readonly #world: FailoverWorld;
  readonly #disk: HomeDisk;
  readonly #signal: AbortSignal;
  /** Notifies the admins if the VMs have to wait for long. */
  readonly #waitNotifier: WaitNotifier;
  readonly #handover: Handover;
  /** Findings about stale definitions that were kept, or could not be removed, at the last try. */
  #staleDefinitions: Finding[] = [];
  /** What the VMs wait for now: libvirt, or other hosts. */
  #waiting: Finding[] = [];
  /** The states of all rounds of this rejoin, oldest first. */
  readonly #states: RoundState[] = [];
  /** The current round. Undefined if the last try to begin a round found no work, or if there was no try. */
  #round: Round | undefined;
  /** How a round reads the disk. Each call of `#startOwn` replaces the options before a round uses them. */
  #readOptions: ReadOptions = { withoutRecord: 'none' };
  /** The work that `#fetchMissed` has begun. It may continue in the background until `run` ends. */
  #fetching: Promise<void> | undefined;

  constructor(host: Host, world: FailoverWorld, disk: HomeDisk, signal: AbortSignal) {
    this.#host = host;
    this.#world = world;
    this.#disk = disk;
    this.#signal = signal;
    this.#waitNotifier = new WaitNotifier(world, bootMs);
    this.#handover = new Handover(world);
  }

  async run(): Promise<void> {
    const world = this.#world;
    try {
      if (await this.#waitForHypervisor()) {
        this.#staleDefinitions = await clearMoved(this.#host, world.self);
        // The missed records are fetched before any start: they show on which hosts VMs run that could not be
        // handed over.
        await this.#fetchMissed();
        await this.#startOwn();
        await this.#retryUntilDone();
      }
    } finally {
      // This also runs after an error, since the next rejoin must be the only one that writes to the disk.
      await this.#handover.stop();
      await this.#fetching;
      await Promise.all(this.#states.map((state) => withdraw(state)));
      await Promise.all(this.#states.map(({ sender }) => sender.close()));
      await world.show([], []);
    }
    if (!this.#signal.aborted)
      await pause(world.clock, notifyMs, { signal: this.#signal, woken: world.notified() });
  }

  /**
   * Waits until libvirt answers, which may take a while after a boot. False if `#signal` is aborted first.
   */
  async #waitForHypervisor(): Promise<boolean> {
    while (!this.#signal.aborted) {
      try {
        await this.#host.hypervisor.vms();
        this.#waiting = [];
        return true;
      } catch (error) {
        if (!(error instanceof MinimeError)) throw error;
        this.#waiting = [waitingForHypervisor(this.#world.self, error)];
        await this.#show();
        await pause(this.#world.clock, retryMs, { signal: this.#signal });
      }
    }
    return false;
  }

  /**
   * Fetches the history and the entries of the record of copies that this host missed. Waits at most
   * `fetchMs`; the rest arrives in the background.
   */
  async #fetchMissed(): Promise<void> {
    const world = this.#world;
    const others = (await onlineMembers(world.engine)).filter((name) => name !== world.self);
    if (this.#signal.aborted) return;
    const logFailure = (what: string, error: unknown): void =>
      this.#host.log.error({ error }, `cannot fetch the ${what} that this host missed`);
    this.#fetching = Promise.all([
      fetchMissed(this.#host, others, this.#signal).catch((error: unknown) => logFailure('history', error)),
      catchUp(this.#host).catch((error: unknown) => logFailure('entries of the record of copies', error)),
    ]).then(() => undefined);
    await pause(world.clock, fetchMs, { signal: this.#signal, woken: this.#fetching });
  }

  /** Starts all VMs that should run and do not: with the round that is still open, or else with a new one. */
  async #startOwn(): Promise<void> {
    const hasRejoined = await hasFlag(this.#host, 'rejoined');
    // If this host has rejoined since its boot, it syncs first: VMs that were shut down a moment ago may
    // still be in the run record.
    if (hasRejoined) await this.#sync();
    const options = await this.#findReadOptions(hasRejoined);
    if (options === undefined) return;
    this.#readOptions = options;
    const home = this.#ownHome(hasRejoined);
    if (this.#round?.isOpen === true) {
      // The round reads the disk again, and takes on the VMs that have gone down since.
      await this.#round.addHomes([home]);
      await this.#round.run();
    } else {
      await this.#startAnew(home, options, hasRejoined);
    }
  }

  /**
   * Returns the options that say which VMs on the disk are wanted. This may have to wait for other hosts, and
   * returns undefined if the rejoin is stopped meanwhile.
   */
  #findReadOptions(hasRejoined: boolean): Promise<ReadOptions | undefined> {
    return ownReadOptions(this.#host, this.#world, this.#disk, {
      hasRejoined,
      signal: this.#signal,
      onWait: (finding) => {
        this.#waiting = finding === undefined ? [] : [finding];
        return this.#show();
      },
    });
  }

  /**
   * Describes this host to a round, which expects each home to come with the loss of its host. This host is a
   * member. If it has already rejoined since its boot, its VMs went down while it was up.
   */
  #ownHome(hasRejoined: boolean): ReadyHome {
    return {
      disk: this.#disk,
      loss: hasRejoined ? { state: 'member', how: 'it was up' } : { state: 'member' },
      mountedAt: this.#world.clock.now(),
    };
  }

  /** Reads the disk, and runs a new round if the disk shows any work for one. */
  async #startAnew(home: ReadyHome, options: ReadOptions, hasRejoined: boolean): Promise<void> {
    const world = this.#world;
    const endDrill = await prepareDrillEnd(this.#host, world.self);
    const { policy, problems: policyProblems } = await world.policy();
    const contents = await readHome(this.#disk, options);
    const { vms, findings } = readHomes([contents.view], policy);
    // An unusable run record is reported now. Once this host is back, the next sync writes a new run record,
    // and nothing would show the problem any more.
    const unusableRecord = findings.find(({ id }) => id === 'run-record-unusable');
    if (unusableRecord !== undefined)
      world.notify(waitsMessage(unusableRecord.title, unusableRecord.cause, unusableRecord.remedy));
    const context = { home, hasRejoined, policy, policyProblems, contents, unusableRecord, endDrill };
    if (needsRound(vms, contents)) await this.#runNewRound(context);
    else await this.#finishWithoutRound(context);
  }

  async #runNewRound(context: StartContext): Promise<void> {
    const { record } = context.contents.view;
    const wasSiteOff =
      !context.hasRejoined && record.state === 'good' && record.value.shutdown?.withSite === true;
    // The VMs must start even if the disk cannot be written, and so keeps its shutdown mark. That is safe
    // because a host that wants to start them elsewhere asks this host first.
    await forgetShutdown(this.#host).catch((error: unknown) => {
      this.#host.log.warn({ error }, 'cannot clear the shutdown mark in the run record');
    });
    const { round, unreadable } = await Round.begin(
      {
        world: this.#world,
        kind: 'rejoin',
        policy: context.policy,
        policyProblems: context.policyProblems,
        signal: this.#signal,
        handover: this.#handover,
        otherHosts: wasSiteOff ? new VmsOfOtherHosts(this.#host, context.policy) : undefined,
        readOptions: () => this.#readOptions,
        show: () => this.#show(),
        onBegin: (state) => {
          this.#states.push(state);
          return this.#show();
        },
        onSettled: () => this.#onSettled(context),
      },
      [context.home],
    );
    this.#round = round;
    if (round !== undefined) {
      await round.run();
    } else if (unreadable.length === 0) {
      // No round has begun although the disk is readable, so every VM that is down stays down by a rule. A
      // failover has handled those VMs, and this host is back in service.
      await this.#finishWithoutRound(context);
    }
  }

  /** Does what a round would do besides starting VMs: ends the alarm, and completes the history. */
  async #finishWithoutRound(context: StartContext): Promise<void> {
    const world = this.#world;
    const { view, journal } = context.contents;
    await this.#onSettled(context);
    // An alarm is the cluster's note that the admins were notified of VMs being down. If there is no alarm,
    // the admins need no message that all is well.
    const reportedDown = await world.endAlarm(world.self);
    if (reportedDown !== undefined)
      await notifyEndOfAlarm(world, [world.self], reportedDown, () =>
        backMessage(world.self, view.record.state === 'good', context.hasRejoined),
      );
    if (!context.hasRejoined) await this.#noteBackInService(context.unusableRecord);
    // The owner of the last failover may have died before it completed its record.
    await closeEnded(world, journal);
    // If the quorum disk failed during an earlier rejoin, that rejoin could not report its end.
    await closeOrphans(world, world.self, undefined, await onlineMembers(world.engine));
  }

  /**
   * Runs once nothing is left to start, with or without a round. After a boot, this host has now rejoined.
   */
  async #onSettled({ hasRejoined, endDrill }: StartContext): Promise<void> {
    await this.#addWaitingToRunRecord();
    if (hasRejoined) return;
    await setFlag(this.#host, 'rejoined');
    // The sync writes the run record of this boot, which must exist before this host can die again.
    await this.#sync();
    // A failover normally ends its drill, but this host may have come back before another host began that
    // failover.
    await endDrill();
  }

  /**
   * Adds the VMs that wait for another try to the run record. So VMs that start with their host count as
   * wanted from now on, even if they could not be started.
   */
  async #addWaitingToRunRecord(): Promise<void> {
    const down = (this.#states.at(-1)?.vms ?? []).filter(isWaiting).map(({ figures }) => figures);
    try {
      if (down.length > 0) await addWanted(this.#host, down);
    } catch (error) {
      this.#host.log.warn({ error }, 'cannot update the run record after the rejoin');
    }
  }

  /**
   * Notes in the history that this host is back without having started a VM. If it had VMs to start, the
   * record of its rejoin shows its return instead.
   */
  async #noteBackInService(unusableRecord: Finding | undefined): Promise<void> {
    const { self } = this.#world;
    const { told: sentToOtherHosts } = await noteEvent(this.#host, {
      kind: 'rejoined',
      host: self,
      ...(unusableRecord === undefined
        ? { severity: 'info', text: `${self} is back in service; it had no VM of its own to start.` }
        : { severity: 'error', text: `${self} is back in service. ${unusableRecord.title}` }),
    });
    await sentToOtherHosts;
  }

  /** Retries what could not be started, handed over or cleared at once, for as long as the disk is here. */
  async #retryUntilDone(): Promise<void> {
    const world = this.#world;
    let nextCheckAt = world.clock.elapsed();
    let areStraysGone = false;
    for (;;) {
      if (this.#signal.aborted || !(await world.isMounted(this.#disk))) return;
      const round = this.#round;
      if (round?.isOpen === true && (await round.isDue())) await round.run();
      if (world.clock.elapsed() >= nextCheckAt) {
        this.#staleDefinitions = await clearMoved(this.#host, world.self);
        // `clearMoved` goes by the list of moved VMs. `forgetStrays` handles the VMs that this list lacks.
        areStraysGone ||= await forgetStrays(this.#host);
        const down = await downButWanted(this.#host);
        const isAnyUnattended = down.some(({ uuid }) => round?.isResponsibleFor(uuid) !== true);
        if (isAnyUnattended) await this.#startOwn();
        nextCheckAt = world.clock.elapsed() + checkEveryMs;
      }
      await this.#show();
      // `#startOwn` may have replaced the round, so `#round` is read again.
      const isRoundOpen = this.#round?.isOpen === true;
      const isAllCleared = !this.#handover.clearing && this.#staleDefinitions.length === 0 && areStraysGone;
      if (!isRoundOpen && isAllCleared) return;
      await pause(world.clock, isRoundOpen ? retryMs : checkEveryMs, { signal: this.#signal });
    }
  }

  async #sync(): Promise<void> {
    await sync(this.#host).catch((error: unknown) => {
      this.#host.log.warn({ error }, 'cannot sync during the rejoin; retrying later');
    });
  }

  /** Publishes the round in progress and all current problems, so that consoles can show them. */
  async #show(): Promise<void> {
    const state = this.#states.at(-1);
    const idsInProgress = state !== undefined && state.endedAt === undefined ? [state.notes.id] : [];
    await this.#waitNotifier.reconcile(this.#waiting);
    await this.#world.show(idsInProgress, [
      ...this.#waiting,
      ...this.#staleDefinitions,
      ...(state?.problems.values() ?? []),
      ...(this.#round?.down ?? []),
    ]);
  }
}

/** True if a VM may need a start, or if the disk has the journal of a round that has not ended. */
function needsRound(vms: readonly RoundVm[], { journal }: HomeContents): boolean {
  const hasNothingToStart = vms.every(({ phase }) => phase === 'not-wanted' || phase === 'handed');
  return !hasNothingToStart || journal?.ended === false;
}

const waitingForHypervisor = (self: string, error: MinimeError): Finding => ({
  id: 'rejoin-waits-for-hypervisor',
  severity: 'error',
  host: self,
  title: `The VMs of ${self} are waiting: libvirt does not answer.`,
  cause: error.info.cause ?? error.info.message,
  remedy: `Start it: ${libvirtControl('start')}.`,
});

const notHere = (self: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `The quorum disk of ${self} is not mounted here.`,
    cause: 'Pacemaker mounts it.',
  });
