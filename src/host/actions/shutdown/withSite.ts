import { type PauseReport, siteStopLimitsS } from '../../../contract/cluster/pause.ts';
import { hasCopiedDisks, isAlone } from '../../../contract/host-api/manifest.ts';
import { listed } from '../../../contract/listed.ts';
import { pause, withTimeout } from '../../../util/time.ts';
import { minuteMs } from '../../../util/units.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { isLasting, isPaused, readPause } from '../../cluster/run-files/pause.ts';
import { addSiteStop, readSiteStop, type SiteStop, showLeaving } from '../../cluster/run-files/siteStop.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { beginPause, takeStep } from '../pause/steps.ts';
import type { Fellows } from './fellows.ts';
import { hasOrderFromEngine, orderThroughEngine } from './orderThroughEngine.ts';

/*
 * The part of a host's shutdown that concerns the whole site. The site stops if an admin or a UPS has ordered
 * that, or if all hosts turn out to be shutting down. No host leads: each one pauses its own engine, waits for
 * the tiers of the others, and leaves only when all are done or the time is up. So it does not matter where
 * the order was given, or which hosts fail meanwhile.
 */

const lookEveryMs = 1000;
/** The last passes end this long before the power goes off, which leaves time to record the stop. */
const recordingMs = 5000;
const mountMs = 30_000;
/** Even a shutdown that begins after its time gets this long, to record the VMs and force them off. */
const leastMs = 3000;

/** The time that a shutdown has without an order: for its VMs, and in all. */
interface UsualTimes {
  stoppingMs: number;
  wholeMs: number;
}

export class WithSite {
  /** Resolves when the site is found to stop. */
  readonly begun: Promise<void>;
  readonly #host: Host;
  readonly #times: UsualTimes;
  readonly #since: number;
  readonly #end = new AbortController();
  #begin = (): void => undefined;
  #fellows: Fellows | undefined;
  #order: SiteStop | undefined;
  /** The deadlines of the order by `clock.elapsed`, since the time of day may be set while the site stops. */
  #due = { forced: Number.POSITIVE_INFINITY, off: Number.POSITIVE_INFINITY };
  /** Set once this host pauses. It resolves when Pacemaker has stopped, if that has to. Never rejects. */
  #disarming: Promise<void> | undefined;

  constructor(host: Host, times: UsualTimes) {
    this.#host = host;
    this.#times = times;
    this.#since = host.clock.elapsed();
    this.begun = new Promise((resolve) => {
      this.#begin = resolve;
    });
  }

  get hasBegun(): boolean {
    return this.#order !== undefined;
  }

  get msUntilForced(): number | undefined {
    return this.#order && this.#due.forced - this.#host.clock.elapsed();
  }

  get isLateForPasses(): boolean {
    return this.hasBegun && this.#msUntilOff <= recordingMs;
  }

  get tiersElsewhere(): number[] {
    return this.hasBegun ? this.#reports.flatMap(({ leaving }) => leaving?.tiers ?? []) : [];
  }

  /** Zero unless the site stops. */
  get #msUntilOff(): number {
    return this.hasBegun ? Math.max(0, this.#due.off - this.#host.clock.elapsed()) : 0;
  }

  /** The time to give a host that gets the order now. */
  get #withinS(): number {
    return Math.max(siteStopLimitsS.least, Math.floor(this.#msUntilOff / 1000));
  }

  get #reports(): PauseReport[] {
    return [...(this.#fellows?.reports.values() ?? [])];
  }

  /** Begins to count the time, if the stop was ordered. */
  async readOrder(): Promise<void> {
    const order = await readSiteStop(this.#host).catch(() => undefined);
    if (order !== undefined) this.#take(order);
  }

  /** Waits for `work`. False if the time of the stop is up first, since a dead host or disk holds it up. */
  async endsInTime(work: Promise<void>): Promise<boolean> {
    const { clock } = this.#host;
    const earliest = clock.elapsed() + leastMs;
    let hasEnded = false;
    const woken = work.then(() => void (hasEnded = true));
    await Promise.race([woken, this.begun]);
    for (;;) {
      const leftMs = Math.max(earliest, this.#due.off + lookEveryMs) - clock.elapsed();
      if (hasEnded || leftMs <= 0) return hasEnded;
      await pause(clock, Math.min(leftMs, lookEveryMs), { woken });
    }
  }

  /** Looks whether the site stops, now and then every second until `stop`. */
  async follow(fellows: Fellows): Promise<void> {
    this.#fellows = fellows;
    const { signal } = this.#end;
    const look = (): Promise<void> =>
      this.#look().catch((error: unknown) =>
        this.#host.log.warn({ error }, 'cannot tell whether the site stops'),
      );
    const keepLooking = async (): Promise<void> => {
      for (;;) {
        await pause(this.#host.clock, lookEveryMs, { signal });
        if (signal.aborted) return;
        await look();
      }
    };
    await look();
    void keepLooking();
  }

  stop(): void {
    this.#end.abort();
  }

  async areAllLeaving(): Promise<boolean> {
    const self = await nodeNameOf(this.#host);
    // An engine that fails to answer once does not show that there is no other member.
    const members = await onlineMembers(this.#host.engine).catch(() => undefined);
    if (members === undefined && this.#reports.length === 0) return false;
    return this.#fellows?.areAllLeaving(members?.filter((name) => name !== self) ?? []) === true;
  }

  /** The other hosts that could take a last pass. */
  async hostsThatAreUp(): Promise<string[]> {
    const isWithoutEngine = await isPaused(this.#host);
    return isWithoutEngine ? [...(this.#fellows?.reports.keys() ?? [])] : await this.#otherMembers();
  }

  /**
   * Runs `work`, which writes to this host's quorum disk. If a pause has unmounted that disk, it is mounted
   * for that time. The record of a clean stop lets another host start a replica without a loss.
   */
  async withOwnDisk(work: () => Promise<void>): Promise<void> {
    const host = this.#host;
    await this.#untilTimeIsUp(this.#disarming);
    if (!(await this.#mayMountOwnDisk())) return await work();
    const self = await nodeNameOf(host);
    const mounted = async (): Promise<void> => {
      await host.exclusively(`mount-${self}`, () => host.quorumDisks.mount(self));
      try {
        await work();
      } finally {
        await host.quorumDisks.unmount(self);
      }
    };
    await withTimeout(mounted(), mountMs, { clock: host.clock });
  }

  /** Notes in the history how long the stop of this host's VMs took, if the site stops. */
  async noteStop(forced: readonly string[]): Promise<void> {
    if (!this.hasBegun) return;
    const host = this.#host;
    const self = await nodeNameOf(host);
    const seconds = Math.round((host.clock.elapsed() - this.#since) / 1000);
    await noteEvent(host, {
      kind: 'site-stop',
      severity: forced.length > 0 ? 'warning' : 'info',
      host: self,
      by: this.#order?.by,
      text: `${self} has shut down with the whole site, in ${seconds} s.`,
      details: forced.length > 0 ? [`Forced off: ${listed(forced)}.`] : undefined,
    });
  }

  /** Waits until no other host needs this one any more: for its vote, its mirrors or its replicas. */
  async finish(): Promise<void> {
    await this.#look();
    await this.#untilTimeIsUp(this.#disarming);
    await showLeaving(this.#host, { tiers: [], running: 0, stage: 'done' });
    const isAwaited = ({ leaving }: PauseReport): boolean =>
      leaving !== undefined && leaving.stage !== 'done';
    // A host that has not heard this one say so would wait for it until its last report has expired.
    const heardAt = this.#host.clock.elapsed() + (this.#reports.length > 0 ? 1.5 * lookEveryMs : 0);
    await this.#waitFor(async () => this.#host.clock.elapsed() >= heardAt && !this.#reports.some(isAwaited));
  }

  async #look(): Promise<void> {
    const host = this.#host;
    if ((await readSiteStop(host)) === undefined && (await this.areAllLeaving())) {
      const { stoppingMs, wholeMs } = this.#times;
      const offAt = host.clock.now() + this.#since + wholeMs - host.clock.elapsed();
      await addSiteStop(host, { forcedAt: host.clock.now() + stoppingMs, offAt, isOrdered: false });
    }
    const order = await readSiteStop(host);
    if (order === undefined) return;
    this.#take(order);
    this.#disarming ??= this.#disarm(order).catch((error: unknown) =>
      host.log.error({ error }, 'cannot pause high availability for the stop of the site'),
    );
    if (order.isOrdered) this.#passOn(order);
  }

  #take(order: SiteStop): void {
    const { clock } = this.#host;
    const toElapsed = clock.elapsed() - clock.now();
    if (order.forcedAt !== this.#order?.forcedAt)
      this.#due.forced = Math.min(this.#due.forced, order.forcedAt + toElapsed);
    if (order.offAt !== this.#order?.offAt) this.#due.off = Math.min(this.#due.off, order.offAt + toElapsed);
    this.#order = order;
    this.#begin();
  }

  /** The host that got the order first may have failed before it had told all others. */
  #passOn({ by }: SiteStop): void {
    const { peers, log } = this.#host;
    const withinS = this.#withinS;
    for (const [name, { leaving }] of this.#fellows?.reports ?? [])
      if (leaving?.forcedAt === undefined)
        peers
          .call(name, 'site.stop', { withinS, by }, { timeoutMs: 5000 })
          .catch((error: unknown) => log.warn({ error, name }, 'cannot pass the stop of the site on'));
  }

  /** Pauses this host. Corosync stops later, in the background, since that has to wait for the others. */
  async #disarm({ isOrdered, by }: SiteStop): Promise<void> {
    const host = this.#host;
    const config = await host.config();
    if (config === undefined || isAlone(config)) return;
    const { hosts = [] } = (await clusterHosts(host)) ?? {};
    const { quorate, members } = await host.engine.state();
    const before = await readPause(host);
    const absent = members.filter(({ online }) => !online).map(({ name }) => name);
    // A side without quorum knows nothing of the absent hosts.
    const without = before?.without ?? (quorate ? absent : []);
    const haveAllHeard = hosts.length === without.length + this.#reports.length + 1;
    // An admin's pause ends with the next boot only if it does on all hosts. Otherwise those that boot could
    // fence one that is still paused.
    if (before !== undefined && isLasting(before) && !(isOrdered && haveAllHeard)) return;
    const minutes = Math.max(1, Math.ceil(this.#msUntilOff / minuteMs));
    await beginPause(host, { reason: 'shutdown', minutes, by, without });
    // In a shutdown by systemd only Pacemaker can be stopped. With a poison-pill disk that would do harm: SBD
    // survives the loss of its disk only while Pacemaker runs.
    if (!isOrdered && config.fencing.method !== 'sbd-watchdog') return;
    if (isOrdered && quorate) await this.#whileQuorate(this.#tellSilentMembers(by));
    await takeStep(host, 'disarm');
    if (isOrdered)
      this.#stopMembership().catch((error: unknown) => host.log.error({ error }, 'cannot stop Corosync'));
  }

  /** Passes the order on to the members that cannot be called. That takes Pacemaker. Never rejects. */
  async #tellSilentMembers(by: string | undefined): Promise<void> {
    const host = this.#host;
    const silent = (await this.#otherMembers()).filter((name) => this.#fellows?.reports.has(name) !== true);
    // The host that has left the order for this one tells all others too.
    if (silent.length === 0 || (await hasOrderFromEngine(host))) return;
    const able = silent.filter((name) => this.#fellows?.isOlder(name) !== true);
    const told = await orderThroughEngine(host, able, { withinS: this.#withinS, by });
    const note = async (): Promise<void> => {
      const untold = (await this.#otherMembers()).filter(
        (name) => silent.includes(name) && !told.includes(name),
      );
      if (untold.length === 0) return;
      await noteEvent(host, {
        kind: 'site-stop',
        severity: 'error',
        text: `${await nodeNameOf(host)} cannot tell ${listed(untold)} that the site stops.`,
        details: [
          'A host that stays on may lose its quorum, and be reset with its VMs. Shut it down by hand.',
        ],
      });
    };
    note().catch((error: unknown) => host.log.warn({ error }, 'cannot note which hosts lack the order'));
  }

  async #stopMembership(): Promise<void> {
    if (await this.#waitFor(() => this.#areOthersDisarmed())) await takeStep(this.#host, 'stop');
  }

  /** True if no other host runs Pacemaker, so that none needs this host's vote, or mounts its quorum disk. */
  async #areOthersDisarmed(): Promise<boolean> {
    const reports = this.#fellows?.reports ?? new Map<string, PauseReport>();
    const isDisarmed = (name: string): boolean =>
      ['disarmed', 'paused'].includes(reports.get(name)?.pause?.phase ?? '');
    return [...(await this.#otherMembers()), ...reports.keys()].every(isDisarmed);
  }

  async #mayMountOwnDisk(): Promise<boolean> {
    const host = this.#host;
    const phase = (await readPause(host))?.phase;
    if (!(await hasFlag(host, 'rejoined')) || (phase !== 'disarmed' && phase !== 'paused')) return false;
    const { hosts = [] } = (await clusterHosts(host)) ?? {};
    // This host has no quorum now, so it can mount a copied disk only if most mirrors answer.
    if (hasCopiedDisks(await host.config()) && 2 * (this.#reports.length + 1) <= hosts.length) return false;
    const end = host.clock.elapsed() + mountMs;
    await this.#waitFor(async () => host.clock.elapsed() > end || (await this.#areOthersDisarmed()));
    return await this.#areOthersDisarmed();
  }

  async #otherMembers(): Promise<string[]> {
    const self = await nodeNameOf(this.#host);
    const members = await onlineMembers(this.#host.engine).catch((): string[] => []);
    return members.filter((name) => name !== self);
  }

  /** False if the time is up first. Does not wait unless the site stops. */
  async #waitFor(isReached: () => Promise<boolean>): Promise<boolean> {
    const { clock } = this.#host;
    while (!(await isReached())) {
      if (this.#end.signal.aborted || this.#msUntilOff === 0) return false;
      await clock.sleep(lookEveryMs / 4);
    }
    return true;
  }

  /** Waits for `work`, but not once the quorum is lost: Pacemaker then has seconds to stop before a reset. */
  async #whileQuorate(work: Promise<void>): Promise<void> {
    let hasEnded = false;
    const ended = work.then(() => void (hasEnded = true));
    const isOver = async (): Promise<boolean> => hasEnded || !(await this.#host.engine.state()).quorate;
    await Promise.race([ended, this.#waitFor(isOver).catch(() => undefined)]);
  }

  async #untilTimeIsUp(work: Promise<void> | undefined): Promise<void> {
    if (work !== undefined) await pause(this.#host.clock, this.#msUntilOff, { woken: work });
  }
}
