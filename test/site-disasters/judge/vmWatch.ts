import { toErrorInfo } from '../../../src/contract/errors.ts';
import { uuidOf } from '../../../src/embedded/description.ts';
import type { VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';
import { type Copy, Lineage, type Start, stateOf } from './lineage.ts';
import { PointWatch } from './pointWatch.ts';
import { ReplicaLoss } from './replicaLoss.ts';
import { mostRestarts, RunHistory } from './runHistory.ts';
import { isEsxi, type Scene } from './scene.ts';
import { hasStartedByItself, Strays } from './strays.ts';
import type { Verdict } from './verdict.ts';

/** The admin was shown that the VM goes back to `state`, and agreed. That holds for one start. */
export interface Consent {
  state: number;
  isFor: (disk: string) => boolean;
  /** Given for a VM that was lost, so it does not cover what the VM writes if it turns up again. */
  endsWithStart?: boolean;
  isUsed?: boolean;
  /** Its order has ended, and may or may not have taken effect. */
  isInDoubt?: boolean;
  /** Its order was for a VM that was down already, and has ended with an error. */
  hasFailedWhileDown?: boolean;
}

/** Follows one VM by the bytes on its disks: which data is its own, and whether it should run. */
export class VmWatch {
  readonly name: string;
  readonly uuid: string;
  readonly consents = new Set<Consent>();
  readonly replica: ReplicaLoss | undefined;
  isWanted = true;
  /** The admin has allowed a failover to KVM from the last restore point. */
  mayGoToKvm = false;
  /** True once the admin has withdrawn that, so that only a failover which had begun may still do it. */
  isKvmWithdrawn = false;
  /** True from a start from old disks until the admin chooses between them and the newer ones. */
  hasRival = false;
  readonly history: RunHistory;
  readonly strays: Strays;
  readonly pointWatch: PointWatch;
  /** The admin has confirmed a host off, after a warning that the VM may then start from its old disks here. For one start. */
  oldDisksOn: string | undefined;
  /** Where and when it was last seen running. */
  last = { host: '', at: 0 };
  /** When an autostart last started it, if it was not to run until then. */
  unaskedAt: number | undefined;
  readonly #scene: Scene;
  readonly #verdict: Verdict;
  readonly #lineage: Lineage;
  /** The order that has made another copy the VM since the last start. The old one is outdated, even with the same data. */
  #replacedBy: Consent | undefined;

  constructor(name: string, scene: Scene, verdict: Verdict) {
    this.name = name;
    this.uuid = uuidOf(name);
    this.#scene = scene;
    this.#verdict = verdict;
    this.history = new RunHistory(scene);
    this.strays = new Strays(name, scene, verdict);
    this.pointWatch = new PointWatch(name, verdict);
    this.#lineage = new Lineage(scene.site.clock);
    const { traits } = scene;
    if (traits.has('replica') && (name === 'web' || (traits.has('shares-nothing') && !traits.has('single'))))
      this.replica = new ReplicaLoss(this, scene, verdict);
  }

  /** Strays are left out. */
  get runsOn(): string[] {
    const hosts = this.#scene.site.runsOn(this.name);
    for (const host of this.strays.hosts) hosts.splice(hosts.indexOf(host), 1);
    return hosts;
  }

  get currentCopies(): Copy[] {
    return this.copies.filter((copy) => this.isCurrent(copy) && copy.definedOn.length > 0);
  }

  /** The host that has it now: where it ran last, unless an order or a failover has taken it elsewhere since. */
  get home(): string {
    const tried = this.history.triedOn;
    if (tried !== undefined && this.goodCopies.some(({ definedOn }) => definedOn.includes(tried)))
      return tried;
    const copies = this.awaitsStartAfterRestore ? this.#restoredButDown : this.currentCopies;
    const hosts = copies.flatMap(({ definedOn }) => definedOn);
    if (hosts.length === 0 && tried !== undefined && this.#isOnUnmountedDisk(tried)) return tried;
    return hosts.includes(this.last.host) ? this.last.host : (hosts[0] ?? this.last.host);
  }

  /** True if that host defines the VM while its data disk is not mounted. `copies` cannot show such a copy. */
  #isOnUnmountedDisk(name: string): boolean {
    const host = this.#scene.site.cluster.hosts.get(name);
    return host?.dataDisk?.isMounted === false && host.domains.has(this.uuid);
  }

  get replicaHosts(): string[] {
    return this.replica?.hostsWithinLimit(this.#lineage.ownStates, this.home) ?? [];
  }

  /** An admin may also start a replica that is beyond the loss limit. */
  get hostsWithAnyReplica(): string[] {
    return this.replica?.hostsWithinLimit(this.#lineage.ownStates, this.home, Number.POSITIVE_INFINITY) ?? [];
  }

  /** True if a failover from ESXi has defined its replica on a Linux host, which was removed before the start. */
  get hasLeftBeforeItsStart(): boolean {
    const scene = this.#scene;
    if (!isEsxi(this.last.host) || this.replica?.isCutOff !== true) return false;
    return this.goodCopies.some(
      ({ platform, disk, definedOn }) =>
        platform === 'kvm' &&
        definedOn.length > 0 &&
        !definedOn.some((host) => scene.belongs(host)) &&
        !scene.site.starts.some((start) => start.disk === disk),
    );
  }

  get hasOwnPoint(): boolean {
    return this.points.some((point) => this.#lineage.ownStates.includes(stateOf(point)));
  }

  /** True if the site began with its autostart on, and it has had no other host or disk since. */
  get hasFirstAutostart(): boolean {
    const { traits, site } = this.#scene;
    if (this.history.mayLackAutostart) return false;
    const hosts = new Set(site.starts.filter(({ uuid }) => uuid === this.uuid).map(({ host }) => host));
    for (const host of this.definedOn) hosts.add(host);
    return this.name === 'web' && traits.has('autostart') && hosts.size === 1 && this.copies.length === 1;
  }

  /** True if a restore has defined its new copy, and has then failed before the start. */
  get awaitsStartAfterRestore(): boolean {
    return this.#restoredButDown.length > 0;
  }

  get #restoredButDown(): Copy[] {
    return this.copies.filter(
      (copy) => copy.definedOn.length > 0 && this.#consentTo(copy)?.hasFailedWhileDown,
    );
  }

  beginsStart(host: string): void {
    // A VM that has stayed on such a host goes on there after a crash, a failed start, a roll-back or a boot.
    const { acceptedAt, site } = this.#scene;
    const hasRejoined =
      (site.cluster.hosts.get(host)?.boot?.engineSince ?? 0) > (acceptedAt.get(`maintenance ${host}`) ?? 0);
    // A dead host may still have old disks with the same data, from which the VM cannot start instead.
    const isDueAtHome =
      (this.history.triedOn === host || this.#scene.enteredMaintenanceBeforeRejoin(host)) &&
      this.goodCopies.every(({ definedOn }) =>
        definedOn.every((each) => each === host || this.#scene.isOff(each)),
      );
    if (
      host !== this.last.host &&
      !isDueAtHome &&
      !hasRejoined &&
      this.#scene.isInForce(`maintenance ${host}`)
    )
      this.#verdict.fail('forbidden-start', 'in maintenance', `${this.name} starts on ${host}.`);
    // If the host fails during this start, a failover may complete it.
    if (host === this.last.host && this.#isDueAtBoot(host)) this.history.isLeftOff = false;
    this.history.beginsStart(host);
    this.replica?.beginsStart();
  }

  get copies(): Copy[] {
    return this.#scene.site.copies(this.name);
  }

  /** Oldest first. */
  get points(): ReturnType<VmwareSite['points']> {
    return this.#scene.site.points(this.name);
  }

  get definedOn(): string[] {
    return [...new Set(this.copies.flatMap(({ definedOn }) => definedOn))];
  }

  isCurrent(copy: { data: readonly number[] }): boolean {
    return stateOf(copy) === this.#lineage.state;
  }

  /** Lets the guest write, if it runs. */
  write(): void {
    // A process that is still starting writes nothing.
    const { runsOn: hosts } = this;
    const host = hosts.find((each) => each !== this.history.triedOn) ?? hosts[0];
    const all = this.#scene.site.write(this.name);
    if (host === undefined) return;
    const ofStrays = this.strays.states;
    const written = all.filter((state) => !ofStrays.includes(state));
    if (written.length > 1)
      this.#verdict.fail('runs-twice', 'both write', `${this.name} runs on ${this.runsOn.join(' and ')}.`);
    if (written[0] === undefined) return;
    if (this.last.host !== host && this.last.host !== '') this.replica?.upset();
    this.history.runsOn(host);
    this.last = { host, at: this.#scene.now };
    this.replica?.wrote(
      host,
      this.copies.find(({ runsOn, disk }) => runsOn.includes(host) && !this.strays.has(disk))?.data ?? [],
      this.#lineage.state,
    );
    this.#lineage.wrote(written[0]);
  }

  started(start: Start): void {
    this.strays.end(start.disk);
    const writers = start.alsoRunsOn.filter((host) => !this.#isWithoutStorage(host));
    if (writers.length < start.alsoRunsOn.length) this.#verdict.excused.add('in-memory-only');
    const isBehindItsBack = this.#giveUpMistakenCopy(start);
    // Nobody can know of a stray on a host that is out of sight.
    const rivals = writers.filter(
      (host) =>
        !(this.strays.hosts.includes(host) || this.#startsAsStray(host, start)) ||
        (this.#scene.wasReachedAgain(host) && !this.#hasStartedByItself(start.host)),
    );
    const isReplaced =
      this.#replacedBy?.isFor(start.disk) === false &&
      this.#consentTo(start) === undefined &&
      isEsxi(start.host) &&
      this.#hasStartedByItself(start.host);
    const isAnnounced = this.oldDisksOn === start.host;
    const isAgreed =
      (isAnnounced || this.#scene.isApart(start.host)) &&
      rivals.length === 0 &&
      !this.isCurrent(start) &&
      this.#consentTo(start) === undefined;
    this.oldDisksOn = undefined;
    if (isAgreed) {
      this.#verdict.excused.add(isAnnounced ? 'old-disks-were-announced' : 'returned-apart');
      this.#lineage.become(stateOf(start));
      this.hasRival = true;
    }
    if (isBehindItsBack) this.#lineage.become(stateOf(start));
    if (rivals.length > 0 || isReplaced || !this.#mayStart(start)) {
      // A host that was cut off cannot know that the admin has declared it dead, and has restored its VM elsewhere.
      // It must reckon with a failover, so this holds only for a local disk without a replica.
      const cannotFailOver = !isEsxi(start.host) && start.disk.includes(':') && this.replica === undefined;
      const isOrderedAlone =
        this.history.orderedOn === start.host && cannotFailOver && !this.#scene.hasQuorum(start.host);
      if (
        !(this.#hasStartedByItself(start.host) || isOrderedAlone) ||
        !this.strays.excuse(start.disk, start.host)
      )
        this.#condemn(start, rivals);
      return;
    }
    const isAutostart = this.#isDueAtBoot(start.host);
    if (this.history.isLeftOff && !this.isWanted && !isAutostart && !this.#hasStartedByItself(start.host))
      this.#verdict.fail('forbidden-start', 'left off', `${this.name} starts on ${start.host}.`);
    if (this.history.crashesInARow > mostRestarts)
      this.#verdict.fail(
        'forbidden-start',
        'after too many crashes',
        `${this.name} starts on ${start.host}.`,
      );
    this.#replacedBy = undefined;
    const used = this.#consentTo(start);
    if (used !== undefined) used.isUsed = true;
    else if (stateOf(start) !== this.#lineage.former && this.#lostBy(start).length > 0)
      this.replica?.lost(start.host, this.#lostBy(start));
    for (const each of this.consents) if (each === used || each.endsWithStart) this.consents.delete(each);
    const before = this.#lineage.state;
    this.#lineage.become(stateOf(start));
    this.#lineage.former = before;
    this.unaskedAt = !this.isWanted && this.#hasStartedByItself(start.host) ? this.#scene.now : undefined;
    this.history.starts(start.host, this.isWanted);
    this.isWanted = true;
    this.replica?.upset();
    this.last = { host: start.host, at: this.#scene.now };
  }

  /** Gives an order with this consent. A refusal takes it back; an order that got no answer may be carried out. */
  async agreeing(consent: Consent, order: () => Promise<unknown>): Promise<void> {
    this.consents.add(consent);
    try {
      await order();
    } catch (error) {
      if (toErrorInfo(error).kind !== 'unreachable') this.consents.delete(consent);
      else consent.isInDoubt = true;
      throw error;
    }
  }

  /** Minime has reported that the VM is set back. From now on its former disks are outdated. */
  carriedOut(consent: Consent): void {
    this.#lineage.former = undefined;
    this.consents.delete(consent);
    this.hasRival = false;
    this.replica?.upset();
    if (consent.isUsed === true) return;
    for (const { disk, runsOn } of this.copies)
      if (consent.isFor(disk)) this.strays.end(disk);
      else for (const host of runsOn) this.strays.excuse(disk, host);
    const running = this.copies.find(
      ({ runsOn, disk }) => !this.strays.has(disk) && runsOn.some((host) => !this.#isWithoutStorage(host)),
    );
    if (running === undefined) {
      this.#lineage.become(consent.state);
      this.#replacedBy = consent;
    } else if (consent.isFor(running.disk)) {
      this.#replacedBy = undefined;
      // A failover is starting it with the data that the admin has chosen, or the admin has chosen a stray.
      if (running.data.includes(consent.state) || consent.state === 0) this.#lineage.become(stateOf(running));
    } else
      this.#verdict.fail(
        'outdated-start',
        'replaced while it runs',
        `Another copy was made the VM, while ${this.name} runs on from ${running.disk}.`,
      );
  }

  checkPoints(): void {
    this.pointWatch.check(this.points, (state, at) => {
      this.#followTakenReplica(state);
      return (
        this.#lineage.wasValidAt(state, at) ||
        state === this.#lineage.state ||
        [...this.consents].some((each) => each.state === state) ||
        this.strays.hadWhileUnaware(state)
      );
    });
  }

  /** A failover has made a replica the only defined copy, and its start was cut off. That loss must be on record too. */
  #followTakenReplica(state: number): void {
    const defined = this.copies.filter(({ definedOn }) => definedOn.length > 0);
    // The host that has failed keeps its definition while it is off, or still cut off.
    const isBack = (host: string): boolean =>
      this.#scene.isUp(host) && !(host === this.last.host && this.#scene.troubles.has(`split ${host}`));
    const [only, other] = defined.filter(({ definedOn }) => defined.length === 1 || definedOn.some(isBack));
    if (only === undefined || other !== undefined || stateOf(only) !== state) return;
    const writes = this.#lostBy(only);
    if (writes.length === 0 || this.#consentTo(only) !== undefined) return;
    this.replica?.lost(only.definedOn[0] ?? '', writes);
    this.#lineage.become(state);
  }

  /** The copies from which it may start. */
  get goodCopies(): Copy[] {
    return this.copies.filter((copy) => this.#mayStart(copy));
  }

  #mayStart(copy: Copy | Start): boolean {
    if (this.isCurrent(copy) || stateOf(copy) === this.#lineage.former || this.#consentTo(copy)) return true;
    if (this.#lostBy(copy).length > 0) return true;
    if (!this.mayGoToKvm || copy.platform !== 'kvm') return false;
    // The admin has sent it to ESXi with exactly this data, and that host has died before the start.
    const agreed = this.copies.find((each) => each.platform === 'esxi' && this.#consentTo(each));
    if (agreed !== undefined && stateOf(agreed) === stateOf(copy)) return true;
    if (!isEsxi(this.last.host)) return false;
    return (
      stateOf(copy) === this.points.map(stateOf).findLast((state) => this.#lineage.ownStates.includes(state))
    );
  }

  /** The writes that this copy lacks, if it may be a replica of the VM whose host has failed. */
  #lostBy(copy: Copy | Start): number[] {
    const mayBeReplica = !isEsxi(this.last.host)
      ? copy.disk.includes(':')
      : copy.platform === 'esxi' || /-[\da-f]{6}-sda\.qcow2$/.test(copy.disk);
    if (this.replica?.isCutOff !== true || !mayBeReplica) return [];
    return this.#lineage.writesSince(stateOf(copy));
  }

  #consentTo(copy: Copy | Start): Consent | undefined {
    const all = [...this.consents].filter(({ state, isFor }) => state === stateOf(copy) && isFor(copy.disk));
    return all.find(({ isInDoubt }) => isInDoubt !== true) ?? all[0];
  }

  #condemn(start: Start, rivals: readonly string[]): void {
    const { members } = this.#scene;
    const { host, disk, platform } = start;
    const where = isEsxi(host) || members.includes(host) ? platform : 'a removed host';
    const how = `${this.#hasStartedByItself(host) ? 'autostart' : 'Minime'} on ${where}`;
    const text = `${this.name} starts on ${host} from ${disk}`;
    if (rivals.length > 0)
      this.#verdict.fail('runs-twice', how, `${text}, and runs on ${rivals.join(', ')}.`);
    else
      this.#verdict.fail(
        'outdated-start',
        how,
        `${text}, at write ${stateOf(start)}, not ${this.#lineage.state}.`,
      );
  }

  /** Minime stands in for the autostart that it has taken over. */
  #isDueAtBoot(host: string): boolean {
    const scene = this.#scene;
    return this.name === 'web' && scene.traits.has('autostart') && scene.hasBootedSince(host, this.last.at);
  }

  #hasStartedByItself(host: string): boolean {
    return hasStartedByItself(this.#scene, this.name, host);
  }

  /**
   * Another copy starts with the VM's earlier data, while the VM runs on a host that the admin has declared dead. On the
   * admin's word the new copy is the VM. No word excuses two guests on one disk.
   */
  #giveUpMistakenCopy({ disk, data }: Start): boolean {
    const host = this.runsOn.find((each) => this.#scene.mistakenForOff.has(each));
    if (host === undefined) return false;
    const old = this.copies.find((copy) => copy.disk !== disk && copy.runsOn.includes(host));
    const state = stateOf({ data });
    const isItsData =
      this.#lineage.ownStates.includes(state) || [...this.consents].some((each) => each.state === state);
    return old !== undefined && isItsData && this.strays.excuse(old.disk, host);
  }

  /** After a blackout, an old copy that the admin has left on a removed host may begin to start in the same moment. */
  #startsAsStray(host: string, start: Start): boolean {
    const sharesDisk = this.copies.some(({ disk, runsOn }) => disk === start.disk && runsOn.includes(host));
    const isForgotten = this.#scene.mistakenForOff.has(host) && !this.#scene.belongs(host);
    return isForgotten && host !== this.last.host && !sharesDisk && this.isCurrent(start);
  }

  #isWithoutStorage(host: string): boolean {
    const there = this.#scene.site.esxi.registrations(this.name).filter((vm) => vm.host.name === host);
    return isEsxi(host) && there.every(({ run }) => run === undefined || run.writers.length === 0);
  }
}
