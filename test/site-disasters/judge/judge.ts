import { toErrorInfo } from '../../../src/contract/errors.ts';
import { Admin } from './admin.ts';
import { isEsxi, type Scene } from './scene.ts';
import { type Failure, Verdict } from './verdict.ts';
import { VmWatch } from './vmWatch.ts';

interface Order {
  action: string;
  /** Nothing spoke against it when it was given, and nothing has happened since. */
  isSafe: boolean;
}

/** A host whose guests are well must not lose its power for a fault of its management that is shorter. */
const managementPatienceMs = 120_000;
/** Nobody sees a crash while there is no keeper, and its failover may have to wait for a host. */
const unnoticedCrashMs = 600_000;
const restingPhases = ['ready', 'moved', 'failed'];

/** Judges a site by what happens in it and by what its admin is shown, never by what Minime has recorded. */
export class Judge {
  readonly verdict = new Verdict();
  readonly scene: Scene;
  readonly admin: Admin;
  readonly vms: readonly VmWatch[];
  /** Those that have not ended. */
  readonly orders = new Set<Order>();
  /** The actions of orders that were carried out. */
  readonly succeeded: string[] = [];
  #starts: number;

  constructor(scene: Scene) {
    this.scene = scene;
    this.admin = new Admin(scene);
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

  /** Must be called whenever time has passed. */
  noticeStarts(): void {
    const { starts } = this.scene.site;
    while (this.#starts < starts.length) {
      const start = starts[this.#starts++];
      if (start !== undefined) this.vms.find(({ uuid }) => uuid === start.uuid)?.started(start);
    }
  }

  /** A host is being reset or switched off by the cluster. */
  noticeFencing(host: string): void {
    const { scene } = this;
    const hasReason = [...scene.troubles].some(([trouble, { since }]) =>
      isEsxi(host)
        ? trouble === `lose-storage ${host}` ||
          (trouble === `unplug ${host}` && scene.now - since >= managementPatienceMs)
        : /^(split|stop-engine|lose-witness)/.test(trouble),
    );
    const suspects = isEsxi(host) ? [host] : scene.members;
    const isNeeded = hasReason || suspects.some((each) => scene.wasDisturbed(each));
    const hasLostLock =
      scene.troubles.has(`unplug ${host}`) && scene.wasDisturbed(`a guest of ${host}`, unnoticedCrashMs);
    if (!isNeeded && hasLostLock) this.verdict.excused.add('crash-out-of-sight');
    else if (!isNeeded)
      this.verdict.fail('needless-fencing', isEsxi(host) ? 'esxi' : 'linux', `${host} is fenced.`);
    if (scene.isHalfDeployed) this.guestsEnd(host);
    scene.disturb(host);
  }

  async follow(order: Order, words: string, outcome: Promise<unknown>): Promise<void> {
    this.orders.add(order);
    try {
      await outcome;
      this.succeeded.push(order.action);
      this.scene.note(`< ${words}: done`);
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
    }
  }

  /** What must not stay as it is now. `isRepaired`: no fault is left that could hold anything up. */
  objection(isRepaired: boolean): Failure | undefined {
    const order = [...this.orders].find(({ isSafe }) => isSafe || isRepaired);
    if (order !== undefined) {
      const text = `The admin never learns what came of "${order.action}".`;
      return { rule: order.isSafe ? 'safe-order-refused' : 'never-ends', how: `${order.action} waits`, text };
    }
    const move = this.admin.moves.find(({ phase }) => !restingPhases.includes(phase));
    if (isRepaired && move !== undefined)
      return {
        rule: 'never-ends',
        how: move.phase,
        text: `The move of ${move.name}: ${move.stuck?.message}`,
      };
    return this.vms.map((vm) => this.#objectionAbout(vm, isRepaired)).find((each) => each !== undefined);
  }

  #objectionAbout(vm: VmWatch, isRepaired: boolean): Failure | undefined {
    const { name, last, forkedAt, runsOn } = vm;
    if (forkedAt !== undefined) {
      const isOpen = isRepaired && runsOn.length > 1 && !this.admin.messageAbout(name, forkedAt);
      return isOpen ? { rule: 'runs-twice', how: 'in silence', text: `Nothing names ${name}.` } : undefined;
    }
    if (runsOn.length > 0) return undefined;
    const how = isEsxi(last.host) ? 'esxi' : 'kvm';
    if (isRepaired && !vm.goodCopies.some(({ definedOn }) => definedOn.length > 0))
      return { rule: 'good-copy-removed', how, text: `No host has ${name} with its newest data.` };
    if (!vm.isWanted || this.#isAccountedFor(vm, isRepaired)) return undefined;
    const text = `${name} last ran on ${last.host}, and no mail or problem names it.`;
    return { rule: 'down-in-silence', how: `${how}, ${isRepaired ? 'after' : 'before'} the repairs`, text };
  }

  #isAccountedFor(
    { name, last, unaskedAt = Number.NEGATIVE_INFINITY }: VmWatch,
    isRepaired: boolean,
  ): boolean {
    const message = this.admin.messageAbout(name, last.at);
    if (message !== undefined) this.scene.note(`${name} is down, and named by ${message.split('\n')[0]}`);
    else if (this.scene.online.length === 0) this.verdict.excused.add('nobody-to-report');
    else if (!isEsxi(last.host) && !this.scene.members.includes(last.host))
      this.verdict.excused.add('unprotected');
    else if (!isRepaired && this.admin.knowsOfNoQuorum) this.verdict.excused.add('named-as-a-group');
    else if (isEsxi(last.host) && last.at - unaskedAt < 15_000)
      this.verdict.excused.add('autostart-for-seconds');
    else return false;
    return true;
  }

  /** A fault is about to end the guests on this host. */
  guestsEnd(host: string, vms = this.vms): void {
    const { members, protectedHosts } = this.scene;
    const isCluster = members.length > 1 && !this.scene.isHalfDeployed;
    const isHalfRemoved = this.scene.site.cluster.installations.of(host)?.hasUnits === false;
    if (protectedHosts.has(host) || (isCluster && members.includes(host) && !isHalfRemoved)) return;
    for (const vm of vms.filter(({ last, isWanted }) => isWanted && last.host === host)) {
      this.verdict.excused.add('unprotected');
      vm.isWanted = false;
    }
  }
}
