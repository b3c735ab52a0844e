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
import type { RoundState } from './model/roundState.ts';
import { withdraw } from './plan/announce.ts';
import { ownReadOptions } from './read/ownHome.ts';
import { type ReadOptions, readHome } from './read/readHome.ts';
import { WaitNotifier } from './read/waits.ts';
import { readHomes } from './read/wanted.ts';
import { notifyEndOfAlarm } from './round/allClear.ts';
import { closeEnded, closeOrphans } from './round/closeRecord.ts';
import { Round } from './round/round.ts';
import { worldOf } from './world.ts';

const retryMs = 2000;
/** How often the rejoin looks again for stale definitions, and for VMs that are down. */
const lookAgainMs = 30_000;
/**
 * The longest wait for notifications at the end. Sending gives up earlier if the admins cannot be reached.
 */
const notifyMs = 90_000;
/**
 * How long this host's VMs wait while it fetches the records that it missed. Records that arrive later are
 * still kept.
 */
const fetchMs = 5000;
/** A booting host may need this long until all of its services answer. */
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
  await host.exclusively('rejoin', () => new Rejoin(host, signal).run(), lockWaitS);
}

type World = Awaited<ReturnType<typeof worldOf>>;

/**
 * One call of `rejoin`. It starts the VMs with a `Round`, as a failover does, but from this host's own disk.
 */
class Rejoin {
  readonly #host: Host;
  readonly #signal: AbortSignal;
  /** Findings about stale definitions that were kept, or could not be removed. */
  #staleDefinitions: Finding[] = [];
  /** What the VMs wait for: libvirt, or other hosts. */
  #waiting: Finding[] = [];
  #waits: WaitNotifier | undefined;
  readonly #states: RoundState[] = [];
  #round: Round | undefined;
  #readOptions: ReadOptions = { withoutRecord: 'none' };
  #fetching: Promise<void> | undefined;

  constructor(host: Host, signal: AbortSignal) {
    this.#host = host;
    this.#signal = signal;
  }

  async run(): Promise<void> {
    const world = await worldOf(this.#host, 'rejoin');
    const disk = await world.ownDisk();
    if (disk === undefined) throw notHere(world.self);
    this.#waits = new WaitNotifier(world, bootMs);
    const handover = new Handover(world);
    try {
      if (await this.#hypervisorAnswers(world)) {
        this.#staleDefinitions = await clearMoved(this.#host, world.self);
        // The missed records are fetched before any start: they show on which hosts VMs run that could not be
        // handed over.
        await this.#fetchMissed(world);
        await this.#startOwn(world, disk, handover);
        await this.#finish(world, disk, handover);
      }
    } finally {
      // This also runs after an error, since the next try must be the only one that writes to the disk.
      await handover.stop();
      await this.#fetching;
      await Promise.all(this.#states.map((state) => withdraw(state)));
      await Promise.all(this.#states.map(({ sender }) => sender.close()));
      await world.show([], []);
    }
    if (!this.#signal.aborted)
      await pause(world.clock, notifyMs, { signal: this.#signal, woken: world.notified() });
  }

  async #show(world: World): Promise<void> {
    const { endedAt, notes, problems } = this.#states.at(-1) ?? {};
    const running = notes === undefined || endedAt !== undefined ? [] : [notes.id];
    await this.#waits?.reconcile(this.#waiting);
    await world.show(running, [
      ...this.#waiting,
      ...this.#staleDefinitions,
      ...(problems?.values() ?? []),
      ...(this.#round?.down ?? []),
    ]);
  }

  /**
   * Waits until libvirt answers, which may take a while after a boot. False if `#signal` is aborted first.
   */
  async #hypervisorAnswers(world: World): Promise<boolean> {
    while (!this.#signal.aborted) {
      try {
        await this.#host.hypervisor.vms();
        this.#waiting = [];
        return true;
      } catch (error) {
        if (!(error instanceof MinimeError)) throw error;
        this.#waiting = [
          {
            id: 'rejoin-waits-for-hypervisor',
            severity: 'error',
            host: world.self,
            title: `The VMs of ${world.self} are waiting: libvirt does not answer.`,
            cause: error.info.cause ?? error.info.message,
            remedy: `Start it: ${libvirtControl('start')}.`,
          },
        ];
        await this.#show(world);
        await pause(world.clock, retryMs, { signal: this.#signal });
      }
    }
    return false;
  }

  /** Starts all VMs that should run and do not. */
  async #startOwn(world: World, disk: HomeDisk, handover: Handover): Promise<void> {
    const hasRejoined = await hasFlag(this.#host, 'rejoined');
    // If this host has rejoined since its boot, it syncs first: VMs that were shut down a moment ago may
    // still be in the run record.
    if (hasRejoined) await this.#sync();
    const options = await ownReadOptions(this.#host, world, disk, {
      back: hasRejoined,
      signal: this.#signal,
      onWait: (finding) => {
        this.#waiting = finding === undefined ? [] : [finding];
        return this.#show(world);
      },
    });
    // There are no options if the rejoin was stopped while it waited for other hosts.
    if (options === undefined) return;
    this.#readOptions = options;
    // A round expects each home to come with the loss of its host. This host is a member, and if it has
    // already rejoined since its boot, its VMs went down while it was up.
    const loss = { state: 'member' as const, ...(hasRejoined ? { how: 'it was up' } : {}) };
    const home = { disk, loss, mountedAt: world.clock.now() };
    // A round that still has work left reads the disk again, and takes on the VMs that have gone down since.
    if (this.#round?.isOpen === true) {
      await this.#round.addHomes([home]);
      await this.#round.run();
      return;
    }
    const endDrill = await prepareDrillEnd(this.#host, world.self);
    // This runs as soon as nothing is left to start, with or without a round.
    const onSettled = async (): Promise<void> => {
      await this.#noteWanted();
      if (hasRejoined) return;
      await setFlag(this.#host, 'rejoined');
      // Writes the run record of this boot, which must exist before this host can die again.
      await this.#sync();
      // A failover normally ends its drill, but this host may have come back before another host began that
      // failover.
      await endDrill();
    };
    const { policy, problems } = await world.policy();
    const { view, journal } = await readHome(disk, options);
    const { vms, findings } = readHomes([view], policy);
    // An unusable run record is reported now. Once this host is back, the next sync writes a new run record,
    // and nothing would show the problem any more.
    const unusableRecord = findings.find(({ id }) => id === 'run-record-unusable');
    if (unusableRecord !== undefined)
      world.notify(waitsMessage(unusableRecord.title, unusableRecord.cause, unusableRecord.remedy));
    const hasNothingToStart = vms.every(({ phase }) => phase === 'not-wanted' || phase === 'handed');
    const finishWithoutRound = async (): Promise<void> => {
      await onSettled();
      // An alarm is the cluster's note that the admins were told of VMs being down. Without one, they need no
      // message that all is well.
      const reported = await world.endAlarm(world.self);
      if (reported !== undefined)
        await notifyEndOfAlarm(world, [world.self], reported, () =>
          backMessage(world.self, view.record.state === 'good'),
        );
      if (!hasRejoined) await this.#noteBack(world, unusableRecord);
      // The owner of the last failover may have died before it completed its record.
      await closeEnded(world, journal);
      // If the quorum disk failed during an earlier rejoin, that rejoin could not report its end.
      await closeOrphans(world, world.self, undefined, await onlineMembers(world.engine));
    };
    // If no VM needs a start, a round is needed only for a journal that has not ended.
    const hasOpenJournal = journal?.ended === false;
    if (hasNothingToStart && !hasOpenJournal) {
      await finishWithoutRound();
      return;
    }
    // The VMs must start even if the disk cannot be written, and so keeps its shutdown mark. That is safe
    // because a host that wants to start them elsewhere asks this host first.
    await forgetShutdown(this.#host).catch((error: unknown) => {
      this.#host.log.warn({ error }, 'cannot clear the shutdown mark in the run record');
    });
    const { round, unreadable } = await Round.begin(
      {
        world,
        kind: 'rejoin',
        policy,
        policyProblems: problems,
        signal: this.#signal,
        handover,
        readOptions: () => this.#readOptions,
        show: () => this.#show(world),
        onBegin: (state) => {
          this.#states.push(state);
          return this.#show(world);
        },
        onSettled,
      },
      [home],
    );
    this.#round = round;
    if (round !== undefined) await round.run();
    // No round has begun although the disk is readable, so every VM that is down stays down by a rule. A
    // failover has handled those VMs, and this host is back in service.
    else if (unreadable.length === 0) await finishWithoutRound();
  }

  /**
   * Notes in the history that this host is back without having started a VM. If it had VMs to start, the
   * record of its rejoin shows its return instead.
   */
  async #noteBack({ self }: World, unusableRecord: Finding | undefined): Promise<void> {
    const { told } = await noteEvent(this.#host, {
      kind: 'rejoined',
      host: self,
      ...(unusableRecord === undefined
        ? { severity: 'info', text: `${self} is back in service; it had no VM of its own to start.` }
        : { severity: 'error', text: `${self} is back in service. ${unusableRecord.title}` }),
    });
    // `told` resolves once the event was sent to the other hosts.
    await told;
  }

  async #sync(): Promise<void> {
    await sync(this.#host).catch((error: unknown) => {
      this.#host.log.warn({ error }, 'cannot sync during the rejoin; retrying later');
    });
  }

  /**
   * Adds the VMs that wait for another try to the run record. So VMs that start with their host count as
   * wanted from now on, even if they could not be started.
   */
  async #noteWanted(): Promise<void> {
    const down = (this.#states.at(-1)?.vms ?? []).filter(isWaiting).map(({ figures }) => figures);
    try {
      if (down.length > 0) await addWanted(this.#host, down);
    } catch (error) {
      this.#host.log.warn({ error }, 'cannot update the run record after the rejoin');
    }
  }

  /**
   * Fetches the history and the entries of the record of copies that this host missed. Waits at most
   * `fetchMs`; the rest arrives in the background.
   */
  async #fetchMissed(world: World): Promise<void> {
    const others = (await onlineMembers(world.engine)).filter((name) => name !== world.self);
    if (this.#signal.aborted) return;
    const failed =
      (what: string) =>
      (error: unknown): void =>
        this.#host.log.error({ error }, `cannot fetch the ${what} that this host missed`);
    this.#fetching = Promise.all([
      fetchMissed(this.#host, others, this.#signal).catch(failed('history')),
      catchUp(this.#host).catch(failed('entries of the record of copies')),
    ]).then(() => undefined);
    await pause(world.clock, fetchMs, { signal: this.#signal, woken: this.#fetching });
  }

  /** Retries what could not be started, handed over or cleared at once, for as long as the disk is here. */
  async #finish(world: World, disk: HomeDisk, handover: Handover): Promise<void> {
    let lookAt = world.clock.elapsed();
    let areStraysGone = false;
    for (;;) {
      if (this.#signal.aborted || !(await world.isMounted(disk))) return;
      const round = this.#round;
      if (round?.isOpen === true && (await round.isDue())) await round.run();
      if (world.clock.elapsed() >= lookAt) {
        this.#staleDefinitions = await clearMoved(this.#host, world.self);
        // `clearMoved` goes by the list of moved VMs. `forgetStrays` handles the VMs that this list lacks.
        areStraysGone ||= await forgetStrays(this.#host);
        const down = await downButWanted(this.#host);
        if (down.some(({ uuid }) => round?.isResponsibleFor(uuid) !== true))
          await this.#startOwn(world, disk, handover);
        lookAt = world.clock.elapsed() + lookAgainMs;
      }
      await this.#show(world);
      const isRoundOpen = this.#round?.isOpen === true;
      const isAllCleared = !handover.clearing && this.#staleDefinitions.length === 0 && areStraysGone;
      if (!isRoundOpen && isAllCleared) return;
      await pause(world.clock, isRoundOpen ? retryMs : lookAgainMs, { signal: this.#signal });
    }
  }
}

const notHere = (self: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `The quorum disk of ${self} is not mounted here.`,
    cause: 'Pacemaker mounts it.',
  });
