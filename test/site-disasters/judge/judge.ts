import { toErrorInfo } from '../../../src/contract/errors.ts';
import { Admin } from './admin.ts';
import { Hangs } from './hangs.ts';
import { Routine } from './routine.ts';
import { isEsxi, type Scene } from './scene.ts';
import { StopWatch } from './stopWatch.ts';
import { hasStartedByItself } from './strays.ts';
import { UpdateWatch } from './updateWatch.ts';
import { type Excuse, type Failure, type Reason, Verdict } from './verdict.ts';
import { VmWatch } from './vmWatch.ts';
import { Votes } from './votes.ts';
import { whyDown } from './whyDown.ts';

interface Order {
  action: string;
  /** Nothing spoke against it when it was given, and nothing has happened since. */
  isSafe: boolean;
  /** True if the world shows what the order was meant to bring about. */
  hasWorked?: (() => boolean) | undefined;
  /** The VM that must stay off if the order is still safe when it ends. */
  keepsOff?: VmWatch | undefined;
}

/** A host whose guests are well must not lose its power for a fault of its management that is shorter. */
const managementPatienceMs = 120_000;
/** Nobody sees a crash while there is no keeper, and its failover may have to wait for a host. */
const unnoticedCrashMs = 600_000;
/** A host is reset this long after it has fallen silent. */
const fencingMs = 15_000;
const keeperLookMs = 15_000;
const restingPhases = ['ready', 'moved', 'failed'];

/** Judges a site by what happens in it and by what its admin is shown, never by what Minime has recorded. */
export class Judge {
  readonly verdict = new Verdict();
  readonly scene: Scene;
  readonly admin: Admin;
  readonly routine: Routine;
  readonly stop: StopWatch;
  readonly update: UpdateWatch;
  readonly votes: Votes;
  readonly hangs: Hangs;
  readonly vms: readonly VmWatch[];
  /** Those that have not ended. */
  readonly orders = new Set<Order>();
  /** The actions of orders that were carried out. */
  readonly succeeded: string[] = [];
  /** How many of those had to succeed. */
  safeOrders = 0;
  /** A safe order that was reported as done, and whose effect the world has yet to show. */
  #awaited: Order | undefined;
  /** When the last order of each action ended. */
  readonly #endedAt = new Map<string, number>();
  #starts: number;

  constructor(scene: Scene) {
    this.scene = scene;
    this.admin = new Admin(scene);
    this.votes = new Votes(scene);
    this.routine = new Routine(scene, this.verdict);
    this.stop = new StopWatch(scene, this.verdict, this.routine);
    this.update = new UpdateWatch(scene, this.verdict);
    this.hangs = new Hangs(scene, this.verdict, this.routine);
    this.vms = ['web', 'db', 'app']
      .map((name) => new VmWatch(name, scene, this.verdict))
      .filter(({ copies }) => copies.length > 0);
    this.#starts = scene.site.starts.length;
  }

  vm(name: string | undefined): VmWatch {
    const vm = this.vms.find((each) => each.name === name);
    if (vm === undefined) throw new Error(`no VM is called ${name}`);
    return vm;
  }

  /** Must be called with each event of the world. */
  notice(host: string, text: string): void {
    const { scene, routine } = this;
    for (const watch of [routine, this.stop, this.update]) watch.notice(host, text);
    this.votes.notice(text);
    const vm = this.vms.find(({ name }) => text === `start ${name}`);
    if (vm !== undefined && !hasStartedByItself(scene, vm.name, host))
      routine.noticeStart(vm.name, vm.home, host);
    vm?.beginsStart(host);
    const started = isEsxi(host) ? this.vms.find(({ name }) => text === `${name} runs`) : undefined;
    if (started !== undefined && !hasStartedByItself(scene, started.name, host))
      routine.noticeStart(started.name, started.last.host, host);
    const killed = this.vms.find(({ name }) => text === `kills the process of ${name}`);
    if (killed !== undefined) {
      this.hangs.noticeKill(killed, host);
      killed.history.crashes();
      scene.disturb(`a guest of ${host}`);
    }
    if (text === 'shuts down') scene.disturbCleanly(host);
    const isFenced = isEsxi(host)
      ? text === 'loses its power' && !this.stop.offWithSite.has(host)
      : text === 'is reset';
    if (isFenced) this.noticeFencing(host);
  }

  /** Must be called whenever time has passed. */
  noticeStarts(): void {
    const { starts } = this.scene.site;
    while (this.#starts < starts.length) {
      const start = starts[this.#starts++];
      if (start !== undefined) this.vms.find(({ uuid }) => uuid === start.uuid)?.started(start);
    }
  }

  /** An excuse about a host ends once the cluster has reached that host again. */
  endExcuses(): void {
    this.scene.noticeWhoIsInSight();
    this.hangs.noticeEnds();
    for (const { announced } of this.vms.map((vm) => vm.strays))
      for (const host of announced) if (this.scene.wasReachedAgain(host)) announced.delete(host);
  }

  /** Something else happens, which may be in the way of the orders so far. */
  disturbOrders(): void {
    for (const order of this.orders) order.isSafe = false;
    this.#awaited = undefined;
  }

  get awaitsSafeOrder(): boolean {
    return [...this.orders].some(({ isSafe }) => isSafe) || this.#awaited?.hasWorked?.() === false;
  }

  /** Before the repairs, an update must end or stop. Afterwards it must end. */
  awaitsUpdate(isRepaired: boolean): boolean {
    const { isOpen, shown } = this.update;
    return isOpen && (isRepaired || (shown?.state === 'running' && this.admin.keeper !== undefined));
  }

  /** A host is being reset or switched off by the cluster. */
  noticeFencing(host: string): void {
    const { scene } = this;
    scene.resetAt.set(host, scene.now);
    const hasReason = [...scene.troubles].some(([trouble, { since }]) =>
      isEsxi(host)
        ? trouble === `lose-storage ${host}` ||
          (trouble === `unplug ${host}` &&
            scene.now - since >= managementPatienceMs &&
            (this.#needsProof(host) || this.#isUnknownToKeeper(host, since)))
        : /^(split|stop-engine)/.test(trouble),
    );
    const suspects = isEsxi(host) ? [host] : scene.members;
    const isNeeded = hasReason || suspects.some((each) => scene.wasHarmed(each));
    if (host === this.votes.survivor && !hasReason)
      this.verdict.fail(
        'needless-fencing',
        'the survivor',
        `${host} is reset, although it has survived its partner.`,
      );
    const hasLostLock =
      scene.troubles.has(`unplug ${host}`) && scene.wasDisturbed(`a guest of ${host}`, unnoticedCrashMs);
    if (!isNeeded && hasLostLock) this.verdict.excused.add('crash-out-of-sight');
    else if (!isNeeded)
      this.verdict.fail('needless-fencing', isEsxi(host) ? 'esxi' : 'linux', `${host} is fenced.`);
    for (const vm of this.vms) if (vm.last.host === host && scene.isUp(host)) vm.history.losesHost(fencingMs);
    // An ESXi host may have lost its protection while its board was at work.
    if (scene.isHalfDeployed || isEsxi(host)) this.guestsEnd(host);
    scene.disturb(host);
  }

  /** True if a VM of this unplugged ESXi host is down, or would continue from other disks, which no lock protects. */
  #needsProof(host: string): boolean {
    if (this.scene.isInForce(`plan-stop ${host}`)) return false;
    // Its guests have just died with it. The judge lets them write at least every 40 s.
    const ranUntilNow = ({ last, history }: VmWatch): boolean =>
      last.host === host && !history.hasCrashed && this.scene.now - last.at <= 41_000;
    return this.vms.some(
      (vm) => vm.definedOn.includes(host) && (!ranUntilNow(vm) || vm.mayGoToKvm || vm.replica !== undefined),
    );
  }

  /** True if a new keeper has never heard that this unplugged ESXi host is empty, and a VM waits for that proof. */
  #isUnknownToKeeper(host: string, unpluggedAt: number): boolean {
    const { scene } = this;
    const isKeeperNew = scene.site.events.some(
      ({ at, text }) => at >= unpluggedAt - keeperLookMs && text === 'continues as a single host',
    );
    return (
      isKeeperNew &&
      scene.isUnpluggedAndEmpty(host) &&
      scene.esxiHosts.some((other) => scene.has(`unplug ${other}`) && this.#needsProof(other))
    );
  }

  /** After these orders, the keeper gives an ESXi host its autostart back at its next look. */
  get isReturningAutostart(): boolean {
    if (this.isCarryingOut('unprotect')) return true;
    return ['unprotect', 'switch', 'go-back', 'cancel'].some(
      (action) => this.scene.now - (this.#endedAt.get(action) ?? Number.NEGATIVE_INFINITY) < keeperLookMs,
    );
  }

  isCarryingOut(action: string): boolean {
    return [...this.orders].some((order) => order.action === action);
  }

  async follow(order: Order, words: string, outcome: Promise<unknown>): Promise<void> {
    for (const { history } of this.vms) history.isLeftOff = false;
    this.orders.add(order);
    try {
      await outcome;
      this.succeeded.push(order.action);
      this.scene.note(`< ${words}: done`);
      if (order.isSafe) this.safeOrders++;
      if (order.isSafe && order.keepsOff !== undefined) this.#keepOff(order.keepsOff);
      if (order.isSafe && order.hasWorked?.() === false) this.#awaited = order;
    } catch (error) {
      const { kind, message, cause = '', details = '' } = toErrorInfo(error);
      const text = `${words}: ${message} ${cause}`;
      this.scene.note(`< ${text}`);
      if (/is off|not (be )?start|cannot start/.test(text))
        this.admin.errors.push({ at: this.scene.now, text: `${message} ${cause}` });
      if (kind === 'internal') this.verdict.fail('defect', order.action, `${text} ${details}`);
      else if (order.isSafe) this.verdict.fail('safe-order-refused', order.action, text);
    } finally {
      this.orders.delete(order);
      this.#endedAt.set(order.action, this.scene.now);
    }
  }

  #keepOff({ name, history, runsOn }: VmWatch): void {
    history.isLeftOff = true;
    if (runsOn.length > 0)
      this.verdict.fail('forbidden-start', 'left off', `${name} runs on ${runsOn.join()}.`);
  }

  /** What must not stay as it is now. `isRepaired`: no fault is left that could hold anything up. */
  objection(isRepaired: boolean): Failure | undefined {
    const order = [...this.orders].find(({ isSafe }) => isSafe || isRepaired);
    if (order !== undefined) {
      const text = `The admin never learns what came of "${order.action}".`;
      return { rule: order.isSafe ? 'safe-order-refused' : 'never-ends', how: `${order.action} waits`, text };
    }
    if (this.awaitsUpdate(isRepaired))
      return { rule: 'never-ends', how: 'update', text: 'The update does not come to its end.' };
    // A repair may undo the effect, as the end of a maintenance does.
    if (this.#awaited?.hasWorked?.() === true) this.#awaited = undefined;
    if (this.#awaited !== undefined) {
      const { action } = this.#awaited;
      return {
        rule: 'done-without-effect',
        how: action,
        text: `"${action}" was accepted, but has had no effect.`,
      };
    }
    // Only an admin stops a stray, so a move may wait for that if it says so.
    const move = this.admin.moves.find(
      ({ name, phase, stuck }) =>
        !restingPhases.includes(phase) && (stuck === undefined || this.vm(name).strays.hosts.length === 0),
    );
    if (isRepaired && move !== undefined)
      return {
        rule: 'never-ends',
        how: move.phase,
        text: `The move of ${move.name}: ${move.stuck?.message}`,
      };
    for (const { name, dataDisk } of this.scene.site.cluster.hosts.values())
      if (dataDisk !== undefined && dataDisk.writtenBelow.length > 0)
        return {
          rule: 'written-below-mount-point',
          how: 'data disk',
          text: `${name} has ${dataDisk.writtenBelow.join(', ')} on its system disk.`,
        };
    const falseAlarm = this.admin.falseDiskAlarm();
    if (falseAlarm !== undefined) return { rule: 'false-alarm', how: 'data disk', text: falseAlarm };
    const hang = this.hangs.objection(this.vms, this.orders.size === 0);
    if (hang !== undefined) return hang;
    const needed: Excuse[] = [];
    const objection = this.vms
      .map((vm) => this.#objectionToStray(vm, isRepaired) ?? this.#objectionAbout(vm, isRepaired, needed))
      .find((each) => each !== undefined);
    // Only the judgement that stands counts its excuses.
    if (objection === undefined) for (const excuse of needed) this.verdict.excused.add(excuse);
    return objection;
  }

  #objectionToStray({ name, strays }: VmWatch, isRepaired: boolean): Failure | undefined {
    const isInSight = strays.hosts.some((host) => this.scene.belongs(host));
    if (!isRepaired || !isInSight || this.admin.messageAbout(name, strays.forkedAt ?? 0) !== undefined)
      return undefined;
    return { rule: 'runs-twice', how: 'in silence', text: `An old copy runs, and nothing names ${name}.` };
  }

  #objectionAbout(vm: VmWatch, isRepaired: boolean, needed: Excuse[]): Failure | undefined {
    const { name, last, runsOn } = vm;
    if (runsOn.length > 0) return undefined;
    const platform = isEsxi(last.host) ? 'esxi' : 'kvm';
    if (isRepaired && !vm.goodCopies.some(({ definedOn }) => definedOn.length > 0))
      return { rule: 'good-copy-removed', how: platform, text: `No host has ${name} with its newest data.` };
    const how = `${platform}, ${isRepaired ? 'after' : 'before'} the repairs`;
    const isOwed = vm.isWanted && !vm.awaitsStartAfterRestore;
    const allClear = this.admin.allClearAbout(name, vm.home, last.at, isOwed);
    if (allClear !== undefined && (isOwed || !vm.history.wasTurnedOff))
      return { rule: 'false-all-clear', how, text: `${name} is still down after the mail "${allClear}"` };
    if (!vm.isWanted) return undefined;
    if (isEsxi(last.host) && vm.unaskedAt !== undefined && vm.history.ranForSeconds) {
      needed.push('autostart-for-seconds');
      return undefined;
    }
    if (vm.history.ranOutOfSight) {
      needed.push('started-out-of-sight');
      return undefined;
    }
    const reason = this.#whyDown(vm);
    // The other hosts cannot know of a start on a host that was cut off, so that host warns of this in advance.
    const warning = vm.history.ranWithoutQuorum
      ? this.admin.messageAbout(name, vm.history.startedAt, /No other host knows that/)
      : undefined;
    const message = this.admin.messageAbout(name, last.at) ?? warning;
    if (reason === undefined) {
      const text = `${name} last ran on ${last.host}, and nothing keeps it from running. The admin sees ${message?.split('\n')[0] ?? 'nothing.'}`;
      return { rule: 'down-although-it-could-run', how, text };
    }
    needed.push(reason);
    if (message !== undefined) {
      this.scene.note(`${name} is down (${reason}), and named by ${message.split('\n')[0]}`);
      return undefined;
    }
    const excuse = this.#excuseForSilence(vm, reason, isRepaired);
    if (excuse === undefined) {
      const text = `${name} last ran on ${last.host}, is down (${reason}), and no mail or problem names it.`;
      return { rule: 'down-in-silence', how, text };
    }
    needed.push(excuse);
    return undefined;
  }

  /** The admin's own doing comes before the reasons that follow from it. */
  #whyDown(vm: VmWatch): Reason | undefined {
    const { scene, routine, stop } = this;
    if (this.update.keptOff.has(vm.name) && scene.outForUpdate !== undefined) return 'stopped-for-update';
    const reason = whyDown(scene, vm);
    if (reason === 'unprotected') return reason;
    if (scene.has('pause') && scene.online.some((host) => routine.mayBePaused.has(host))) return 'paused';
    if (this.#isKnownOnlyToStoppedHost(vm)) return 'stopped-without-the-keeper';
    if (reason !== 'no-quorum') return reason;
    if (this.votes.isQuorumOwed) return undefined;
    return stop.offWithSite.size > 0 ? 'site-is-off' : reason;
  }

  #isKnownOnlyToStoppedHost({ last }: VmWatch): boolean {
    const { offWithSite, hasMissedHost } = this.stop;
    return isEsxi(last.host) && hasMissedHost && [...offWithSite].some((host) => !isEsxi(host));
  }

  #excuseForSilence(vm: VmWatch, reason: Reason, isRepaired: boolean): Excuse | undefined {
    const { scene, admin } = this;
    if (reason === 'stopped-without-the-keeper') return reason;
    if (scene.online.length === 0 && this.stop.offWithSite.size > 0) return 'site-is-off';
    if (scene.online.length === 0)
      return reason === 'unprotected' ? 'unprotected-and-nobody-to-report' : 'nobody-to-report';
    if (vm.history.ranOutside || !scene.belongs(vm.home)) return 'left-with-its-host';
    if (!isRepaired && admin.knowsOfNoQuorum) return 'named-as-a-group';
    if (vm.history.unprotectedAt === undefined) return undefined;
    // It went down on a single host, which alone knows that, and is off again.
    if (!isRepaired && !isEsxi(vm.home) && scene.isOff(vm.home) && !scene.has('deployment'))
      return 'unprotected-and-nobody-to-report';
    const cannotBeRepeated = scene.isHalfDeployed && scene.scrapped.has(vm.home);
    if (cannotBeRepeated || (!isRepaired && scene.has('deployment'))) return 'agents-half-installed';
    if (reason === 'crash-looks-like-power-off') return 'crash-taken-for-shutdown';
    return vm.history.ranForSeconds ? 'unprotected-for-seconds' : undefined;
  }

  /** A fault is about to end the guests on this host. */
  guestsEnd(host: string, vms = this.vms): void {
    const { members, protectedHosts } = this.scene;
    const isCluster = members.length > 1 && !this.scene.isHalfDeployed;
    const isHalfRemoved = this.scene.site.cluster.installations.of(host)?.hasUnits === false;
    if (protectedHosts.has(host) || (isCluster && members.includes(host) && !isHalfRemoved)) return;
    // In a cluster that is half made, this host may have had the only list of what should run on ESXi.
    const waitsForKeeper = (vm: VmWatch): boolean =>
      this.scene.isHalfDeployed && host === members[0] && isEsxi(vm.last.host) && vm.runsOn.length === 0;
    for (const vm of vms)
      if (vm.last.host === host || waitsForKeeper(vm)) vm.history.unprotectedAt ??= this.scene.now;
  }
}
