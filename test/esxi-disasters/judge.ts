import type { EsxiWorld } from '../../src/embedded/esxi/esxiWorld.ts';
import type { EsxiHost, Vm } from '../../src/embedded/esxi/model.ts';
import { GiB } from '../../src/util/units.ts';
import { type Disaster, type DisasterVm, type Fault, hasLocks } from './disaster.ts';
import { type Excuse } from './excuses.ts';
import type { Keepers } from './keepers.ts';
import { outOfOrder, type PowerCut } from './restartOrder.ts';

interface Wish {
  /**
   * `either`: nobody can know that it was shut down, or a host has booted that may have its autostart.
   * `be reported`: it has crashed, and the keeper
   * cannot be sure of that, or it has too often.
   */
  to: 'run' | 'stay off' | 'either' | 'be reported';
  since: number;
  /** Set while this host, which has booted, owes it its autostart. */
  startsOn?: EsxiHost | undefined;
  /** Set if a boot may start it. */
  hasBooted?: true;
  /** Set until the keeper has had the time to see what was done on this host. */
  unseenOn?: EsxiHost | undefined;
}

/** One call to the host and one look, with time to spare. */
const noticeMs = 8000;

/** What the keeper makes of a wish that it had no time to see. */
const unseen = ({ to }: Wish): Wish['to'] =>
  to === 'run' || to === 'be reported' ? 'be reported' : 'either';

const writes = ({ run }: Vm): boolean => (run?.writers.length ?? 0) > 0;
const hasStorage = ({ mounts }: EsxiHost): boolean => mounts.every(({ accessible }) => accessible);

const canAutostart = (host: EsxiHost): boolean =>
  host.power === 'on' && hasStorage(host) && !host.maintenance;

/** Knows what the admin wants, and judges by what really happens on the hosts. It never reads the keeper's journal. */
export class Judge {
  readonly #disaster: Disaster;
  readonly #esxi: EsxiWorld;
  readonly #keepers: Keepers;
  readonly #wishes = new Map<DisasterVm, Wish>();
  readonly #wrong = new Set<string>();
  /** Since when the keeper has been able to ask each host. */
  readonly #inSightSince = new Map<EsxiHost, number>();
  /** A call that began before its host was back gets no answer, and the keeper cannot know that until its time is up. */
  readonly #waitsUntil = new Map<EsxiHost, number>();
  /** Power cuts of a site that was whole, until something else happens. */
  readonly #cuts: PowerCut[] = [];
  /** When the keeper could last see each VM run, with time to spare. */
  readonly #seenAt = new Map<string, number>();
  readonly #crashes: string[] = [];
  readonly #hostsOff = new Set<EsxiHost>();
  readonly #excuses = new Set<Excuse>();
  #needsOldMail = false;
  #isWhole = true;

  constructor(disaster: Disaster, esxi: EsxiWorld, keepers: Keepers) {
    this.#disaster = disaster;
    this.#esxi = esxi;
    this.#keepers = keepers;
    for (const vm of disaster.site.vms)
      this.#wishes.set(vm, { to: vm.running ? 'run' : 'stay off', since: 0 });
  }

  look(): void {
    const now = this.#esxi.clock.elapsed();
    const { apiLimitMs, connectMs } = this.#esxi.timing;
    for (const host of this.#esxi.hosts.values()) {
      if (host.power !== 'on') this.#hostsOff.add(host);
      else if (this.#hostsOff.delete(host)) this.#booted(host);
      const waitsUntil = Math.max(now, this.#waitsUntil.get(host) ?? 0);
      if (this.#isInSight(host)) {
        if (!this.#inSightSince.has(host)) this.#inSightSince.set(host, waitsUntil);
        continue;
      }
      this.#inSightSince.delete(host);
      if (this.#keepers.isAlive)
        this.#waitsUntil.set(host, Math.max(waitsUntil, now + (host.hostdHangs ? apiLimitMs : connectMs)));
    }
    for (const [vm, wish] of this.#wishes) {
      if (wish.unseenOn !== undefined && !(this.#isInSight(wish.unseenOn) && hasStorage(wish.unseenOn)))
        wish.to = unseen(wish);
      const inSightSince = wish.unseenOn && this.#inSightSince.get(wish.unseenOn);
      if (now - Math.max(wish.since, inSightSince ?? now) > noticeMs) wish.unseenOn = undefined;
      const entry = this.#esxi.registrations(vm.name).find(writes);
      if (wish.startsOn !== undefined && (entry !== undefined || !canAutostart(wish.startsOn)))
        wish.startsOn = undefined;
      if (entry === undefined) continue;
      if (wish.to === 'either' && wish.hasBooted !== true)
        this.#excuses.add('a shutdown that no keeper could see is undone');
      if (wish.to === 'either' && this.#isKnown(entry)) this.#wishes.set(vm, { to: 'run', since: now });
      if (this.#isKnown(entry)) this.#seenAt.set(vm.name, now - noticeMs);
      if (wish.to !== 'stay off') continue;
      // Only a power-on tests a lock. If the VM is shut down between the look at its mark and the end of that, it starts.
      const { by, askedAt = now } = entry.run?.start ?? {};
      const { sshMs, vimCmdMs } = this.#esxi.timing;
      if (by === 'port' && askedAt <= wish.since + sshMs + vimCmdMs) {
        wish.to = 'either';
        this.#excuses.add('a shutdown during the try of its lock is undone');
      } else this.#wrong.add(`${vm.name} was shut down, and runs again`);
    }
  }

  /** Before a fault begins, or ends. */
  before({ kind, host }: Fault, ends = false): void {
    this.look();
    if (kind === 'keeper dies' || kind === 'keeper cut off') this.#inSightSince.clear();
    if (kind === 'keeper dies' || kind === 'confirmed off') {
      for (const wish of this.#wishes.values())
        if (wish.unseenOn !== undefined && !ends) wish.to = unseen(wish);
      return;
    }
    this.repaired();
    if (kind === 'power cut' && this.#isWhole) {
      const vms = this.#disaster.site.vms.filter((vm) => vm.host === host && vm.running);
      this.#cuts.push({ vms, from: this.#esxi.clock.elapsed() });
    }
    this.#isWhole = false;
    if (ends) return;
    for (const wish of this.#wishes.values()) if (wish.unseenOn?.name === host) wish.to = unseen(wish);
  }

  repaired(): void {
    for (const cut of this.#cuts) cut.until ??= this.#esxi.clock.elapsed();
  }

  /** If its guest runs: from inside, or `hard` in the Host Client. */
  shutDown(name: string, hard = false): void {
    const entry = this.#esxi.registrations(name).find(writes);
    const vm = this.#disaster.site.vms.find((each) => each.name === name);
    if (entry === undefined || vm === undefined) return;
    const now = this.#esxi.clock.elapsed();
    const runsSince = Math.max(0, ...(entry.run?.writers.map(({ from }) => from) ?? []));
    const isKnown = this.#isKnown(entry);
    const isMarked = this.#keepsMark(name) && (!hard || this.#esxi.switches.marksPowerOff);
    if (hard) this.#esxi.powerOffVm(name, entry.host.name);
    else this.#esxi.shutDownVm(name, entry.host.name);
    this.#wishes.set(vm, {
      to: isKnown || (isMarked && runsSince === 0) ? 'stay off' : 'either',
      since: now,
      unseenOn: isMarked ? undefined : entry.host,
    });
  }

  /** If its guest runs. */
  crash(name: string): void {
    const entry = this.#esxi.registrations(name).find(writes);
    const [vm, wish] = [...this.#wishes].find(([each]) => each.name === name) ?? [];
    if (entry === undefined || vm === undefined || wish === undefined) return;
    const isKnown = this.#isKnown(entry);
    this.#esxi.crashVm(name, entry.host.name);
    this.#crashes.push(name);
    if (wish.to === 'either' && !isKnown) return;
    const restarts =
      this.#keepsMark(name) &&
      this.#esxi.switches.marksPowerOff &&
      entry.host.sshOn &&
      this.#crashes.filter((each) => each === name).length <= this.#disaster.policy.failover.restartsPerHour;
    const since = this.#esxi.clock.elapsed();
    this.#wishes.set(vm, { to: restarts ? 'run' : 'be reported', since, unseenOn: entry.host });
  }

  /** False if the admin cannot: the host, or a VM on it, is not well. */
  shutDownAllOn(name: string): boolean {
    const host = this.#esxi.host(name);
    const running = [...host.vms.values()].filter(({ run }) => run !== undefined);
    if (host.power !== 'on' || host.hostdHangs || !running.every(writes)) return false;
    for (const vm of running) this.shutDown(vm.name);
    // The admin wants nothing to run there, so a VM that has just crashed is not missed either.
    for (const wish of this.#wishes.values()) {
      if (wish.unseenOn !== host) continue;
      if (unseen(wish) === 'be reported')
        this.#excuses.add('a crash just before the admin stops all VMs is not reported');
      wish.to = 'either';
    }
    return true;
  }

  /** Every wanted VM runs, or cannot, and a notification says so. */
  whileBroken(): string[] {
    this.#needsOldMail = false;
    return this.#wanted().flatMap((vm) => {
      if (this.#esxi.registrations(vm.name).some(writes)) return [];
      const last = this.#esxi.record.writers.findLast((writer) => writer.vm === vm.name);
      const ranOn = this.#esxi.host(last?.host ?? vm.host);
      if (this.#wishes.get(vm)?.to === 'run' && this.#couldRun(vm, ranOn))
        return `${vm.name} is down, although it could run`;
      const { mails } = this.#keepers;
      // After a run that the keeper could not see, its last mail still holds, if the console still says the same.
      const seenAt = this.#seenAt.get(vm.name) ?? 0;
      const mail = mails.findLast(({ at, text }) => at >= seenAt && text.includes(vm.name));
      if (mail === undefined || !this.#isNamed(vm.name))
        return `${vm.name} is down, and no notification says so`;
      this.#needsOldMail ||= mail.at < (last?.from ?? 0);
      return [];
    });
  }

  /** Every wanted VM runs, and each VM has one entry. */
  afterRepair(): string[] {
    const booting = [...this.#esxi.hosts.values()].filter(({ power }) => power !== 'on');
    if (booting.length > 0) return booting.map(({ name }) => `${name} is not on`);
    return [...this.#wishes].flatMap(([{ name }, { to, startsOn }]) => {
      const entries = this.#esxi.registrations(name);
      if (to === 'run' && !entries.some(writes)) return `${name} is down after the repair`;
      if (startsOn !== undefined && !this.#isNamed(name))
        return `${name} has autostart, and is down after the boot of ${startsOn.name}`;
      if (entries.length !== 1) return `${name} has ${entries.length} entries after the repair`;
      return entries.some((entry) => entry.run !== undefined && !writes(entry)) ? `${name} is halted` : [];
    });
  }

  always(): string[] {
    const { twoWriters, lost } = this.#esxi.record;
    return [
      ...this.#keepers.crashes,
      ...twoWriters.map(({ disk, hosts, at }) => `two writers of ${disk}: ${hosts.join(', ')} at ${at}`),
      ...lost.map((path) => `${path} was deleted`),
      ...this.#wrong,
      ...outOfOrder(this.#disaster, this.#esxi, this.#cuts, this.#excuses),
    ];
  }

  /** Call it last. */
  excuses(): Excuse[] {
    if (this.#needsOldMail) this.#excuses.add('only the mail from before its last run names a VM');
    for (const [{ name }, { hasBooted }] of this.#wishes)
      if (hasBooted === true && !this.#esxi.registrations(name).some(writes))
        this.#excuses.add('autostart is not checked, since the boot was disturbed');
    return [...this.#excuses];
  }

  /** A VM with autostart that was off must start now, unless something keeps ESXi itself from starting it. */
  #booted(host: EsxiHost): void {
    for (const [{ name, autostart }, wish] of this.#wishes) {
      const entries = this.#esxi.registrations(name);
      if (!autostart || unseen(wish) !== 'either' || !entries.some((entry) => entry.host === host)) continue;
      wish.to = 'either';
      wish.hasBooted = true;
      if (entries.length === 1 && !this.#isHindered(name)) wish.startsOn = host;
    }
  }

  #isHindered(name: string): boolean {
    return this.#disaster.faults.some(
      ({ kind, vm }) => vm === name && ['start asks', 'start fails', 'vmx damaged'].includes(kind),
    );
  }

  #isNamed(name: string): boolean {
    return this.#keepers.problems.some(
      ({ id, title }) => id !== 'vmware-autostart-stuck' && title.includes(name),
    );
  }

  #wanted(): DisasterVm[] {
    return [...this.#wishes].flatMap(([vm, { to }]) => (to === 'run' || to === 'be reported' ? vm : []));
  }

  /** The mark of a clean shutdown is lost with a damaged file. */
  #keepsMark(name: string): boolean {
    const isDamaged = this.#disaster.faults.some(({ kind, vm }) => kind === 'vmx damaged' && vm === name);
    return this.#esxi.switches.marksCleanShutdown && !isDamaged;
  }

  /** True if the keeper has had the time to see this run. */
  #isKnown({ run, host }: Vm): boolean {
    const now = this.#esxi.clock.elapsed();
    return now - Math.max(run?.writers[0]?.from ?? 0, this.#inSightSince.get(host) ?? now) > noticeMs;
  }

  #isInSight({ power, connected, hostdHangs, hiddenFrom }: EsxiHost): boolean {
    const { isAlive, isConnected, name } = this.#keepers;
    return isAlive && isConnected && power === 'on' && connected && !hostdHangs && !hiddenFrom.includes(name);
  }

  /** Only the plain case: its host is off or cut off from everything, and all others are off or well. */
  #couldRun(vm: DisasterVm, ranOn: EsxiHost): boolean {
    const { boards, faults, policy } = this.#disaster;
    const isGone = (host: EsxiHost): boolean =>
      (host.power === 'off' || (!host.connected && !hasStorage(host))) &&
      (hasLocks(vm) || (boards.includes(host.name) && host.boardAnswers));
    const isWell = (host: EsxiHost): boolean =>
      this.#isInSight(host) && hasStorage(host) && host.sshOn && !host.maintenance;
    const hosts = [...this.#esxi.hosts.values()];
    const isHindered = this.#isHindered(vm.name) || faults.some(({ kind }) => kind === 'planned stop');
    if (isHindered || vm.datastore === 'local' || !hosts.every((host) => isGone(host) || isWell(host)))
      return false;
    const all = this.#disaster.site.vms.reduce((sum, { memory }) => sum + memory * GiB, 2 * GiB);
    return (
      isWell(ranOn) ||
      hosts.some((host) => isWell(host) && host.memory - all >= policy.thresholds.cluster.minFreeMemory)
    );
  }
}
