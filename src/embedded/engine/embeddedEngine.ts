import type { VirtualIp } from '../../contract/cluster/virtualIp.ts';
import { MinimeError } from '../../contract/errors.ts';
import type { HostLoss } from '../../contract/host-api/survey.ts';
import { sleepOn, type WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import type { Boot } from '../world/boot.ts';
import { SharedDocuments } from './documents.ts';
import { Fencer } from './fencer.ts';
import { Groups, type Resources } from './groups.ts';
import { EngineEventLog } from './happenings.ts';
import { Members } from './members.ts';
import { RollCall } from './rollCall.ts';
import { SbdStarts } from './sbd.ts';
import { HostStates } from './standings.ts';
import { VirtualIps } from './virtualIps.ts';

export interface EmbeddedEngineOptions {
  clock: WorldClock;
  timing: Timing;
  /** Names of all hosts, in order of preference. */
  hosts: readonly string[];
  connected: (a: string, b: string) => boolean;
  linkUp: (link: number, a: string, b: string) => boolean;
  links: number;
  /** Undefined without a witness. */
  reachesWitness: ((host: string) => boolean) | undefined;
  /** True if SBD has no poison-pill disk, and only its watchdog. */
  isDiskless: boolean;
  /** True if the engine has its configuration. Until then it runs no resource and fences no host. */
  configured: () => boolean;
  fencingWorks: (host: string) => boolean;
  /** Gives the host a poison pill, which it may not take. */
  poison: (host: string) => void;
  resources: Resources;
  tell: (text: string) => void;
}

/** How long Pacemaker's shutdown waits for its resources to stop. */
const leaveTimeoutMs = 120_000;
const watchdogMs = 5000;
const leaveLookMs = 100;

/**
 * What Corosync, Pacemaker and SBD do for the embedded hosts: membership, quorum, fencing, and one owner per
 * group.
 */
export class EmbeddedEngine {
  readonly #options: EmbeddedEngineOptions;
  /** The side with quorum, in order of preference. Empty if no side has quorum. */
  #active: readonly Boot[] = [];
  readonly #hadQuorum = new WeakSet<Boot>();
  readonly #leaving = new Set<Boot>();
  readonly #standings = new HostStates();
  readonly #members: Members;
  readonly #fencer: Fencer;
  readonly #rollCall: RollCall;
  /** Hosts that run Corosync without Pacemaker: they are members, but run no resources. */
  readonly withoutPacemaker = new Set<string>();
  readonly happenings = new EngineEventLog();
  readonly documents = new SharedDocuments();
  readonly published = new SharedDocuments();
  readonly groups: Groups;
  readonly sbd: SbdStarts;
  readonly #virtualIps = new VirtualIps();

  /** Changed in place, since `Members` has the same list. */
  readonly #hosts: string[];
  /** In maintenance mode and without fencing, as while the cluster is removed. */
  isQuiesced = false;

  constructor(given: EmbeddedEngineOptions) {
    this.#hosts = [...given.hosts];
    const options = {
      ...given,
      hosts: this.#hosts,
      configured: () => !this.isQuiesced && given.configured(),
    };
    this.#options = options;
    const { clock, timing, hosts, connected, poison, tell } = options;
    this.sbd = new SbdStarts(clock);
    const { happenings } = this;
    this.#members = new Members({
      clock,
      timing,
      hosts,
      connected,
      tell,
      happenings,
      reachesWitness: options.reachesWitness,
    });
    this.#fencer = new Fencer({
      clock,
      timing,
      fencingWorks: (host) => this.fencingWorks(host),
      poison,
      tell,
      standings: this.#standings,
      happenings,
      active: () => this.#active.filter((boot) => this.hasPacemaker(boot)),
      onFenced: (host, how) => this.#isFenced(host, how),
      onChange: () => this.notifyWatchers(),
    });
    this.#rollCall = new RollCall({
      clock,
      hosts,
      tell,
      happenings,
      standings: this.#standings,
      active: () => this.#active,
      onJoined: (host) => this.#fencer.joined(host),
      onMissed: () => {
        this.#fenceLost();
        this.groups.settle();
        this.notifyWatchers();
      },
    });
    this.groups = new Groups({
      clock,
      homes: hosts,
      resources: options.resources,
      candidates: () => this.#candidates(),
      inDoubt: (holder) => this.#inDoubt(holder),
      hasQuorum: (boot) => this.hasQuorum(boot),
      managed: options.configured,
      tell,
      onChange: () => this.notifyWatchers(),
    });
  }

  get hosts(): readonly string[] {
    return this.#hosts;
  }

  /** Corosync reloads its list of nodes, and Pacemaker forgets those that are gone. */
  setHosts(hosts: readonly string[]): void {
    for (const gone of this.#hosts.filter((host) => !hosts.includes(host))) {
      this.#standings.forget(gone);
      this.groups.remove(gone);
      this.published.forget((name) => name === gone);
    }
    this.#hosts.splice(0, this.#hosts.length, ...hosts);
    this.#members.reload();
    this.#members.networkChanged();
    this.#look();
  }

  /** The engine of this host has started. */
  join(boot: Boot, parts: 'membership' | 'all' = 'all'): void {
    boot.engineUp = true;
    boot.isPacemakerStopped = parts === 'membership';
    boot.engineSince = this.#options.clock.elapsed();
    boot.engineStartedAt = this.#options.clock.now();
    if (parts === 'all') this.#rollCall.left.delete(boot.host);
    // A host that was removed while it was off stays a cluster of its own, without quorum.
    if (!this.#hosts.includes(boot.host))
      for (const shared of [this.documents, this.published]) shared.isolate(boot);
    this.sbd.begin(boot);
    // What engines know is only in their memory, so it dies with the last one, before that loss is noticed.
    if (this.#members.up.every(({ life }) => life.over)) this.#standings.forgetAll();
    this.#members.join(boot);
    boot.life.onEnd(() => this.#after(this.#options.timing.detectionMs));
    this.#after(this.#options.timing.joinMs);
  }

  /** SBD runs exactly when Pacemaker does. */
  hasPacemaker(boot: Boot): boolean {
    const isStopped = boot.isPacemakerStopped || this.withoutPacemaker.has(boot.host);
    return boot.engineUp && !isStopped && this.sbd.hasStarted(boot);
  }

  /** Starts Pacemaker on a host whose Corosync runs. */
  startPacemaker(boot: Boot): void {
    const { clock } = this.#options;
    // The fencing history and what is known of absent hosts are only in Pacemaker's memory.
    if (!this.#members.up.some((each) => this.hasPacemaker(each))) {
      this.#standings.forgetAll();
      this.#active = [];
    }
    boot.isPacemakerStopped = false;
    boot.engineSince = clock.elapsed();
    boot.engineStartedAt = clock.now();
    this.#rollCall.left.delete(boot.host);
    this.#look();
  }

  /** Call this after the configuration has changed, or SBD has started. */
  settle(): void {
    this.#look();
  }

  /** Moves the groups of this host elsewhere, then stops Pacemaker cleanly, so that the host is not fenced. */
  async stopPacemaker(boot: Boot): Promise<void> {
    if (boot.isPacemakerStopped) return;
    this.#leaving.add(boot);
    this.groups.settle();
    const end = this.#options.clock.now() + leaveTimeoutMs;
    while (this.groups.holds(boot) && this.#options.clock.now() < end) {
      // No other host would take them.
      if (this.#candidates().length === 0) await Promise.race([this.groups.release(boot), boot.ended]);
      if (this.groups.holds(boot)) await sleepOn(this.#options.clock, leaveLookMs);
    }
    // Otherwise the side with quorum has not heard of it, and fences this host.
    if (this.hasQuorum(boot)) this.#rollCall.left.add(boot.host);
    this.#leaving.delete(boot);
    boot.isPacemakerStopped = true;
  }

  /** Leaves the cluster cleanly. */
  async leave(boot: Boot): Promise<void> {
    await this.stopPacemaker(boot);
    boot.engineUp = false;
    this.#look();
  }

  votesOf(boot: Boot): ReturnType<Members['votesOf']> {
    return this.#members.votesOf(boot);
  }

  expectVotes(asker: Boot, expected: number): void {
    if (!this.#members.expectVotes(asker, expected))
      throw new MinimeError({
        kind: 'tool-failed',
        message: 'Corosync refuses these votes.',
        host: asker.host,
      });
    this.#look();
  }

  setWitnessClient(boot: Boot, change: Parameters<Members['setWitnessClient']>[1]): void {
    if (change.votesAlone === true && !this.#hadQuorum.has(boot)) this.#standings.forgetAll();
    this.#members.setWitnessClient(boot, change);
    this.#look();
  }

  stopWaiting(boot: Boot): void {
    // A host that has been alone since its boot knows nothing of the other, whose engine may run all the same.
    if (!this.#hadQuorum.has(boot) && this.#members.seenBy(boot).length === 1) this.#standings.forgetAll();
    this.#members.stopWaiting(boot);
    this.#look();
  }

  /** Call this after the network between hosts has changed. */
  networkChanged(): void {
    const { hosts, links, linkUp, clock } = this.#options;
    this.happenings.noteLinks(hosts, links, linkUp, clock.now());
    this.#members.networkChanged();
    this.#after(this.#options.timing.joinMs);
    this.#after(this.#options.timing.detectionMs);
  }

  hasQuorum(boot: Boot): boolean {
    return this.#active.includes(boot);
  }

  /** The members from the point of view of this host, including itself. */
  membersSeenBy(boot: Boot): readonly string[] {
    return this.#members.seenBy(boot);
  }

  /** The host that this one must see before it gets quorum. Undefined if there is none. */
  waitsFor(asker: Boot): string | undefined {
    return this.hasQuorum(asker) ? undefined : this.#members.waitsFor(asker);
  }

  lossOf(asker: Boot, target: string): HostLoss {
    if (this.membersSeenBy(asker).includes(target)) return { state: 'member' };
    if (!this.hasQuorum(asker)) return { state: 'unfenced' };
    const { unseen: _, ...loss } = this.#standings.of(target) ?? { state: 'unfenced' as const };
    return loss;
  }

  wasFencedSince(target: string, since: number): boolean {
    const standing = this.#standings.of(target);
    return standing?.state === 'fenced' && (standing.fencedAt ?? 0) >= since;
  }

  confirmFenced(asker: Boot, target: string): void {
    if (this.lossOf(asker, target).state === 'member') {
      throw new MinimeError({
        kind: 'conflict',
        message: `${target} is a member of the cluster: it is not off.`,
        host: asker.host,
      });
    }
    if (this.waitsFor(asker) === target) this.#members.stopWaiting(asker);
    this.#fencer.confirm(target);
  }

  /** Resolves when the host is fenced. */
  async fence(asker: Boot, target: string): Promise<void> {
    const told = this.#active;
    await sleepOn(this.#options.clock, this.#options.timing.fencingMs);
    // The request is only in the memory of the members.
    if (
      told.some(({ life }) => !life.over) &&
      !asker.isPacemakerStopped &&
      this.#fencer.attempt(target, 'stonith_admin')
    )
      return;
    throw new MinimeError({
      kind: 'tool-failed',
      message: `${target} was not fenced.`,
      host: asker.host,
      remedy: 'Look at the fencing resources and their devices; until fencing works no failover will start.',
    });
  }

  /** True if the fence device reaches this host. */
  fencingWorks(host: string): boolean {
    return this.sbd.hasDisk && this.#options.fencingWorks(host);
  }

  /** The virtual IPs as the side with quorum has placed them. */
  virtualIps(asker: Boot): VirtualIp[] {
    const holds = (holder: Boot | undefined): boolean => this.#inDoubt(holder);
    return this.#virtualIps.placed(this.documents.of(asker), this.#candidates(), holds);
  }

  /** Resets the documents to the state before the first deployment. */
  forget(): void {
    this.documents.clear();
    this.published.clear();
  }

  /** Newest first. */
  get history(): Fencer['history'] {
    return this.#fencer.history;
  }

  /** The first host of the side with quorum, which decides for that side. */
  get coordinator(): string | undefined {
    return this.#active[0]?.host;
  }

  #after(ms: number): void {
    this.#options.clock.after(ms, () => this.#look());
  }

  /** Updates the membership, and lets the side with quorum act on it. */
  #look(): void {
    const active = this.#members.agree((host) => this.#standings.of(host)?.state === 'fenced');
    const { up } = this.#members;
    if (up.length === 0) this.#standings.forgetAll();
    const began = this.#active.length === 0 && active.length > 0;
    for (const boot of this.#active)
      if (!active.includes(boot) && this.hasPacemaker(boot)) this.#starve(boot);
    this.#active = active;
    for (const boot of active) this.#hadQuorum.add(boot);
    for (const boot of up) {
      for (const shared of [this.documents, this.published]) {
        if (active.includes(boot)) shared.bringBack(boot);
        else shared.isolate(boot);
      }
    }
    if (active.length > 0) {
      this.#rollCall.take(began);
      this.#fenceLost();
    }
    this.groups.settle();
    this.notifyWatchers();
  }

  /**
   * SBD resets a host that has lost quorum, unless it can read its poison-pill disk. It spares a Pacemaker that
   * has stopped in time, or has never had quorum.
   */
  #starve(boot: Boot): void {
    const run = boot.engineSince;
    this.#options.clock.after(watchdogMs, () => {
      const isArmed = !boot.life.over && this.hasPacemaker(boot) && boot.engineSince === run;
      const hasDisk = !this.#options.isDiskless && this.sbd.hasDisk;
      if (isArmed && !hasDisk && !this.hasQuorum(boot)) this.#options.poison(boot.host);
    });
  }

  #fenceLost(): void {
    if (this.#options.configured()) this.#fencer.fenceLost();
  }

  #candidates(): readonly Boot[] {
    if (!this.#options.configured() || this.#rollCall.isWaiting) return [];
    return this.#active.filter((boot) => !this.#leaving.has(boot) && this.hasPacemaker(boot));
  }

  #isFenced(target: string, how: string): void {
    const at = this.#options.clock.now();
    this.#standings.fenced(target, at, how);
    this.#options.tell(`${target} is fenced: ${how}`);
    this.happenings.note({ kind: 'fenced', host: target, at, detail: how });
    this.#look();
  }

  /** True if a host may still hold a group, because its fate is unknown. */
  #inDoubt(holder: Boot | undefined): boolean {
    // The host has died, but the others have not noticed yet.
    if (holder?.life.over === true && this.#active.includes(holder)) return true;
    // Pacemaker begins no new transition while a fencing is in flight, so it ignores that its target has joined.
    if (holder === undefined && this.#active.some(({ host }) => this.#fencer.isFencing(host))) return true;
    const unfenced = this.#standings.unfenced();
    if (unfenced.some((host) => this.#standings.of(host)?.unseen === true)) return true;
    return holder !== undefined && unfenced.includes(holder.host);
  }

  /** Notifies all programs that watch the engine. */
  notifyWatchers(): void {
    for (const boot of this.#members.up) for (const listener of boot.engineListeners) listener();
  }
}
