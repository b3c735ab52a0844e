import type { VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';
import { smallHosts } from '../case/traits.ts';

/** Fencing, a failover and a rejoin are over by then. */
const calmAfterMs = 65_000;

export const isEsxi = (host: string): boolean => host.startsWith('e');

/** The hosts as they really are, and what was done to them. */
export class Scene {
  readonly site: VmwareSite;
  readonly traits: ReadonlySet<string>;
  /** Faults and states that last, but for hosts that are off. By action and host: `split n1`. */
  readonly troubles = new Map<string, { since: number; end: () => void }>();
  /** ESXi hosts that the admin has protected. */
  readonly protectedHosts = new Set<string>();
  /** Hosts that stay off: they were removed while dead, and the console says to reinstall them. */
  readonly scrapped = new Set<string>();
  /** Hosts that the admin has declared off since they went off. */
  readonly declaredOff = new Set<string>();
  /** Linux hosts that went off unfenced, and without their quorum disk, on which they would have noted a shutdown. */
  readonly leftNoWord = new Set<string>();
  /** Hosts to whose data disk anything was done. */
  readonly troubledDataDisks = new Set<string>();
  /** True while the admin tries to repeat a change of hosts that was cut off, and has not succeeded yet. */
  awaitsRepetition = false;
  /** Hosts that the admin wrongly believes to be off, or to stay off. */
  readonly mistakenForOff = new Set<string>();
  /** When Minime accepted a maintenance or a planned stop that still lasts, by the name of that trouble. */
  readonly acceptedAt = new Map<string, number>();
  /** Linux hosts that have begun to shut down, and are not off yet. */
  readonly shuttingDown = new Set<string>();
  /** For each Linux host that is off after a clean shutdown, the hosts that could take no last pass from it. */
  readonly missedShutdownOf = new Map<string, string[]>();
  /** When each host that is off since an undisturbed stop of the site went off. */
  readonly stoppedWithSiteAt = new Map<string, number>();
  /** A cluster is being made or removed, and protects nothing meanwhile. */
  isHalfDeployed = false;
  /** The host whose removal has begun and not ended. Its agent is stopped on purpose. */
  halfRemoved: string | undefined;
  /** The hosts that went on without quorum, on an admin's word, until they have met all others. */
  wentOnAlone: readonly string[] = [];
  /** The host that an update of all hosts keeps out of service. */
  outForUpdate: string | undefined;
  readonly #disturbedAt = new Map<string, number>();
  readonly #harmedAt = new Map<string, number>();
  readonly #switchedOnAt = new Map<string, number>();
  /** When the cluster has last reset each host. */
  readonly resetAt = new Map<string, number>();
  /** When each Linux host was last seen outside the cluster. */
  readonly outsideAt = new Map<string, number>();
  readonly #outOfSightAt = new Map<string, number>();

  constructor(site: VmwareSite, traits: readonly string[]) {
    this.site = site;
    this.traits = new Set(traits);
  }

  get now(): number {
    return this.site.clock.elapsed();
  }

  get members(): string[] {
    return [...this.site.members];
  }

  /** Members that a console can talk to. */
  get online(): string[] {
    return this.members.filter((host) => this.isUp(host));
  }

  get esxiHosts(): string[] {
    return [...this.site.esxi.hosts.keys()].filter((host) => !this.scrapped.has(host));
  }

  /** Also those outside the cluster, if they have VMs. */
  get machines(): string[] {
    const linux = [...this.site.cluster.hosts.values()]
      .filter(({ name, domains }) => this.members.includes(name) || domains.size > 0)
      .map(({ name }) => name);
    return [...linux.filter((host) => !this.scrapped.has(host)), ...this.esxiHosts];
  }

  /** False for a host that the admin has removed. */
  belongs(host: string): boolean {
    return (isEsxi(host) ? this.esxiHosts : this.members).includes(host);
  }

  /** True if this host was confirmed off, and has not met the hosts that went on since. */
  isApart(host: string): boolean {
    return this.wentOnAlone.length > 0 && !this.wentOnAlone.includes(host) && this.members.includes(host);
  }

  isUp(host: string): boolean {
    const { cluster, esxi } = this.site;
    return isEsxi(host) ? esxi.host(host).power === 'on' : cluster.host(host).boot?.booted === true;
  }

  isOff(host: string): boolean {
    const { cluster, esxi } = this.site;
    return isEsxi(host) ? esxi.host(host).power === 'off' : cluster.host(host).boot === undefined;
  }

  hasQuorum(host: string): boolean {
    const { cluster } = this.site;
    const { boot } = cluster.host(host);
    return boot !== undefined && (this.members.length === 1 || cluster.engine.hasQuorum(boot));
  }

  /** A host that has the memory for a VM also has it for all other VMs of the site together. */
  hasRoom(host: string, vm: string): boolean {
    return vm !== 'web' || !smallHosts([...this.traits]).includes(host);
  }

  /** True while no VM could start from the disk for local VMs and replicas. */
  lacksDataDisk(host: string): boolean {
    const { isMounted = true, fault } = this.site.cluster.hosts.get(host)?.dataDisk ?? {};
    return !isMounted || fault !== undefined;
  }

  /** True if one of these troubles lasts. */
  has(...troubles: string[]): boolean {
    return troubles.some((trouble) => this.troubles.has(trouble));
  }

  /** Notes that Minime has accepted the order which began this trouble, unless the admin has ended it since. */
  accept(trouble: string): void {
    if (this.has(trouble) && !this.acceptedAt.has(trouble)) this.acceptedAt.set(trouble, this.now);
  }

  /** A start or a fencing that was under way when the order came has ended after these seconds. */
  isInForce(trouble: string): boolean {
    return this.now - (this.acceptedAt.get(trouble) ?? this.now) > 10_000;
  }

  /** True if the host was still waiting for its first rejoin after a boot when its maintenance began. */
  enteredMaintenanceBeforeRejoin(host: string): boolean {
    const since = this.site.cluster.hosts.get(host)?.boot?.engineSince;
    const accepted = this.acceptedAt.get(`maintenance ${host}`);
    if (since === undefined || accepted === undefined) return false;
    return !this.site.events.some(
      ({ host: on, text, at }) => on === host && text === 'rejoin begins' && at >= since && at <= accepted,
    );
  }

  /** No lock shows that such an ESXi host lives, and nothing is lost if its power is cut. */
  isUnpluggedAndEmpty(host: string): boolean {
    return this.has(`unplug ${host}`) && !['web', 'app'].some((vm) => this.site.runsOn(vm).includes(host));
  }

  /** True if the other hosts can know that this one runs no VM, or can switch it off. */
  isProvedOff(host: string): boolean {
    if (this.declaredOff.has(host)) return true;
    if (this.stoppedWithSiteAt.has(host)) return !this.has(`fencing-fails ${host}`);
    if (isEsxi(host))
      return (
        (this.isOff(host) || this.isUnpluggedAndEmpty(host)) &&
        this.protectedHosts.has(host) &&
        this.traits.has('boards') &&
        !this.has(`board-fails ${host}`, `plan-stop ${host}`)
      );
    return (
      !this.has(`fencing-fails ${host}`, `stop-engine ${host}`, `stop-engine-unseen ${host}`) &&
      !this.leftNoWord.has(host) &&
      !this.#unwitnessed.includes(host) &&
      !this.#hasOutlivedLateFencing(host)
    );
  }

  /** True if the host was fenced for an earlier loss after it had joined again. No later loss was noticed. */
  #hasOutlivedLateFencing(host: string): boolean {
    const lastOf = (pattern: RegExp): number =>
      this.site.events.findLastIndex(({ text }) => pattern.test(text));
    const joined = lastOf(new RegExp(`^members: [^(]*${host}[^(]*$`));
    return (
      lastOf(new RegExp(`^${host} is lost`)) < joined && joined < lastOf(new RegExp(`^${host} is fenced`))
    );
  }

  /** When a dead host was proved to be off, or should have been. A replica's loss counts until then. */
  fencedAt(host: string): number {
    const stoppedAt = this.stoppedWithSiteAt.get(host);
    if (stoppedAt !== undefined) return stoppedAt;
    const { events } = this.site;
    const last = events.findLast(({ host: on, text }) =>
      isEsxi(host)
        ? on === host && text === 'loses its power'
        : text.startsWith(`${host} is fenced`) || text === `${host} has left`,
    );
    // A host that is up again, but cut off, may have run the VM since.
    if (last === undefined || this.isUp(host)) return this.now;
    // The keeper asks the board of a silent host, unless a later fault has held it up.
    return isEsxi(host) ? Math.max(...this.#disturbedAt.values()) + calmAfterMs : last.at;
  }

  /** After a cold start, Pacemaker mounts no quorum disk until it has fenced each host that it has not seen. */
  get waitsForFencingAtStartup(): boolean {
    const { cluster } = this.site;
    return (
      this.members.some((host) => this.has(`fencing-fails ${host}`) && !this.hasQuorum(host)) &&
      this.online.every((host) => cluster.host(host).boot?.mounts.size === 0)
    );
  }

  /** Such a stop waits until the other hosts know that this one can no longer be fenced. */
  isStoppingEngine(host: string): boolean {
    const { boot } = this.site.cluster.host(host);
    return boot !== undefined && boot.stoppedEngineOf === boot.engineSince;
  }

  /** True if one of two hosts has failed before the other, which had just joined it, could fetch what it had missed. */
  get hasLostPartnerAtJoin(): boolean {
    const gone = this.members.find((host) => !this.hasQuorum(host));
    if (this.members.length !== 2 || gone === undefined || this.declaredOff.has(gone)) return false;
    const { events } = this.site;
    const met = events.findLast(({ text }) => text === `members: ${this.members.join(' ')}`);
    const parted = events.findLast(({ text }) => text === `${gone} is lost` || text === `${gone} has left`);
    return met !== undefined && parted !== undefined && parted.at - met.at < 15_000;
  }

  /**
   * True if `host` is one of two, has booted, and has last heard of the other that its SBD had stopped. No fencing
   * proves anything then, and an admin's word has ended with the boot.
   */
  hasPartnerWithoutSbd(host: string): boolean {
    const [partner, third] = this.members.filter((each) => each !== host);
    const lastOf = (pattern: RegExp): number =>
      this.site.events.findLastIndex((event) => pattern.test(`${event.host} ${event.text}`));
    const stopped = lastOf(new RegExp(`> stop-engine(-unseen)? ${partner}$`));
    const confirmed = lastOf(new RegExp(` ${partner} is fenced: confirmed by hand`));
    return (
      third === undefined &&
      stopped > lastOf(new RegExp(` members: ${this.members.join(' ')}$`)) &&
      lastOf(new RegExp(`^${host} is switched on`)) > Math.max(stopped, confirmed)
    );
  }

  /** The keeper runs where the quorum disk of the first member is mounted. */
  get canHaveKeeper(): boolean {
    const [home] = this.members;
    // Of two hosts, the one that is cut off from all networks may be the one that keeps quorum.
    const isAble = (host: string): boolean => this.hasQuorum(host) && !this.has(`split ${host}`);
    if (home === undefined || !this.online.some(isAble)) return false;
    if (this.has(`lose-disk ${home}`, `stall-disk ${home}`, `read-only-disk ${home}`)) return false;
    return this.hasQuorum(home) || !this.has(`fencing-fails ${home}`);
  }

  isOnSharedDatastore(file: string): boolean {
    return [...this.site.esxi.datastores.values()].some(
      ({ files, mounts }) => mounts.length > 1 && files.has(file),
    );
  }

  /** Must be called whenever time has passed. */
  noticeWhoIsInSight(): void {
    const { canHaveKeeper } = this;
    // An admin's word is forgotten with the last engine that has heard it.
    if (this.declaredOff.size > 0 && this.online.length > 0)
      for (const host of this.#unwitnessed) this.declaredOff.delete(host);
    for (const host of [...this.site.cluster.hosts.keys(), ...this.site.esxi.hosts.keys()]) {
      if (!isEsxi(host) && !this.belongs(host)) this.outsideAt.set(host, this.now);
      const isInSight = isEsxi(host)
        ? canHaveKeeper && !this.has(`unplug ${host}`, `hostd-hangs ${host}`, `lose-storage ${host}`)
        : this.members.includes(host) && this.hasQuorum(host) && !this.isHalfDeployed;
      if (!isInSight || !this.isUp(host)) this.#outOfSightAt.set(host, this.now);
      else if (this.wasReachedAgain(host)) this.mistakenForOff.delete(host);
    }
  }

  /** True if the cluster has had the host in sight for long enough to know its copies, and to take their autostart. */
  wasReachedAgain(host: string): boolean {
    return this.now - (this.#outOfSightAt.get(host) ?? 0) > calmAfterMs;
  }

  wasSwitchedOnSince(host: string, since: number): boolean {
    return (this.#switchedOnAt.get(host) ?? -1) >= since;
  }

  hasBootedSince(host: string, since: number): boolean {
    return this.wasSwitchedOnSince(host, since) || (this.resetAt.get(host) ?? -1) >= since;
  }

  powerOn(host: string): void {
    this.disturb(host);
    this.noticeBoot(host);
    if (isEsxi(host)) this.site.esxi.powerOn(host, 30_000);
    else this.site.cluster.powerOn(host);
  }

  noticeBoot(host: string): void {
    // ESXi, and libvirt on a single host, try their autostart only once, and that fails without the storage.
    const isAloneWithoutDisk = this.members.length === 1 && this.lacksDataDisk(host);
    if (!this.has(`lose-storage ${host}`) && !isAloneWithoutDisk) this.#switchedOnAt.set(host, this.now);
    this.declaredOff.delete(host);
    this.leftNoWord.delete(host);
    this.missedShutdownOf.delete(host);
    this.stoppedWithSiteAt.delete(host);
  }

  disturb(host: string): void {
    this.disturbCleanly(host);
    this.#harmedAt.set(host, this.now);
  }

  /** Something happens that takes its time, but is no reason to reset any host. */
  disturbCleanly(host: string): void {
    this.#disturbedAt.set(host, this.now);
  }

  wasHarmed(host: string): boolean {
    return this.now - (this.#harmedAt.get(host) ?? Number.NEGATIVE_INFINITY) < 2 * calmAfterMs;
  }

  wasDisturbed(host: string, withinMs = 2 * calmAfterMs): boolean {
    return this.now - (this.#disturbedAt.get(host) ?? -withinMs) < withinMs;
  }

  mend(trouble: string): void {
    this.troubles.get(trouble)?.end();
    this.troubles.delete(trouble);
    this.acceptedAt.delete(trouble);
    const [kind, host = ''] = trouble.split(' ');
    if (kind?.startsWith('stop-engine') === true && this.isOff(host)) this.leftNoWord.add(host);
    this.disturb(host);
  }

  /** How many things are broken. */
  get damage(): number {
    return this.troubles.size + this.machines.filter((host) => this.isOff(host)).length;
  }

  /** Nothing is broken, except that hosts may have been off for a while, and are known to be. */
  get isCalm(): boolean {
    return this.isCalmDespite([]);
  }

  /** The same, but these troubles may have lasted for a while, and these ESXi hosts may be off unconfirmed. */
  isCalmDespite(known: readonly string[]): boolean {
    const isPaused = this.has('pause');
    return (
      this.shuttingDown.size === 0 &&
      [...this.troubles].every(
        ([name, { since }]) => known.includes(name) && (name === 'pause' || this.now - since >= calmAfterMs),
      ) &&
      ![...this.#disturbedAt.keys()].some((host) => this.wasDisturbed(host, calmAfterMs)) &&
      this.online.length + Number(this.traits.has('witness') && this.members.length > 1) >
        this.members.length / 2 &&
      this.online.every(
        (host) =>
          isPaused || (this.hasQuorum(host) && !(this.members.length > 1 && this.isStoppingEngine(host))),
      ) &&
      [...this.esxiHosts, ...this.leftNoWord, ...this.#unwitnessed].every(
        (host) =>
          this.isUp(host) ||
          this.declaredOff.has(host) ||
          (isEsxi(host) && this.isOff(host) && known.includes(host)),
      )
    );
  }

  /** Hosts that were fenced before any engine that runs now had started. Nobody can know that they stayed off. */
  get #unwitnessed(): string[] {
    const { cluster, clock } = this.site;
    const starts = this.online.map((host) => cluster.host(host).boot?.engineSince ?? 0);
    const oldest = clock.now() - this.now + Math.min(...starts);
    return this.members.filter(
      (host) => cluster.engine.wasFencedSince(host, 0) && !cluster.engine.wasFencedSince(host, oldest),
    );
  }

  note(text: string): void {
    this.site.cluster.tell('', text);
  }
}
