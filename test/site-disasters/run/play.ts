import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import { uuidOf } from '../../../src/embedded/description.ts';
import type { EsxiSwitches } from '../../../src/embedded/esxi/switches.ts';
import { VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';
import { actions, type Script } from '../actions/all.ts';
import { noticeShutdown } from '../actions/shutdowns.ts';
import { nothing, type Sequence, type Step } from '../case/sequence.ts';
import { describeSite } from '../case/traits.ts';
import { Judge } from '../judge/judge.ts';
import { isEsxi, Scene } from '../judge/scene.ts';
import { awaitedS } from '../judge/stopWatch.ts';
import { updatePatienceS } from '../judge/updateWatch.ts';
import type { Excuse, Failure } from '../judge/verdict.ts';
import { beginCase } from './repeatable.ts';

export interface Outcome {
  /** The steps that took place. */
  sequence: Sequence;
  failure: Failure | undefined;
  excused: Excuse[];
  /** The actions of orders that were carried out. */
  succeeded: string[];
  /** How many of those had to succeed. */
  safeOrders?: number;
  log: string[];
}

/** How long an objection may last. For ESXi, the guide promises a notification only after 15 minutes. */
function patienceOf({ scene: { traits, site }, stop }: Judge): number {
  // No VM can run while such storage still holds the lock of its .vmx, and then those of its disks.
  const locksS =
    traits.has('nfs') && traits.has('flip-slowNfsLocks') ? site.esxi.timing.slowNfsLocksMs / 1000 : 0;
  return (traits.has('esxi') ? 17 : 7) * 60 + locksS + (stop.awaitsHost ? awaitedS : 0);
}

/** `isVerbose`: the log also has what the host programs log. */
export async function play(traits: readonly string[], script: Script, isVerbose = false): Promise<Outcome> {
  let game: Game | undefined;
  const log: string[] = [];
  const note = (host: string, text: string): void => {
    if (game === undefined || game.judge.verdict.failure !== undefined) return;
    log.push(`${(game.judge.scene.now / 1000).toFixed(1).padStart(7)} ${host.padEnd(2)} ${text}`);
  };
  await beginCase();
  await VmwareSite.run(
    {
      ...describeSite(traits),
      onEvent: ({ host, text }) => {
        note(host, text);
        game?.judge.notice(host, text);
        // A host may hear of a stop of the site long after the order.
        if (game !== undefined && /^begins to (shut down|reboot)$/.test(text) && !isEsxi(host))
          noticeShutdown(game.judge, host);
        if (text === 'is down for its reboot') queueMicrotask(() => game?.judge.scene.noticeBoot(host));
      },
      onLog: ({ host, level, fields, message }) => {
        const { error, ...rest } = fields as { error?: unknown };
        const info = error instanceof Error ? toErrorInfo(error) : undefined;
        if (isVerbose)
          note(host, `  ${level}: ${message} ${JSON.stringify({ ...rest, error: info ?? error })}`);
        if (info?.kind === 'internal')
          game?.judge.verdict.fail('defect', message, `${host}: ${info?.details}`);
      },
    },
    async (site) => {
      game = new Game(new Judge(new Scene(site, traits)));
      await game.run(script);
    },
  );
  if (game === undefined) throw new Error('the site has not started');
  const { verdict, succeeded, safeOrders } = game.judge;
  const sequence = { traits, steps: game.steps };
  return { sequence, failure: verdict.failure, excused: [...verdict.excused], succeeded, safeOrders, log };
}

/** One case: the steps, a judgement with the faults still there, the repair of everything, and a second judgement. */
class Game {
  readonly judge: Judge;
  readonly steps: Step[] = [];

  constructor(judge: Judge) {
    this.judge = judge;
  }

  get #isOver(): boolean {
    return this.judge.verdict.failure !== undefined;
  }

  async run(script: Script): Promise<void> {
    const { judge } = this;
    await this.#setUp();
    for (const next of script) {
      const wait = next.wait(judge);
      await this.#wait(wait);
      if (wait === 'done' && judge.awaitsSafeOrder) await this.#settle(false);
      if (this.#isOver) {
        // Guests write at the end of each wait, so a replay needs the last one too.
        this.steps.push({ wait, action: nothing, given: [] });
        return;
      }
      const step = { ...next.choose(judge), wait };
      this.steps.push(step);
      if (step.action !== nothing) this.#do(step.action, ...step.given);
    }
    await this.#settle(false);
    judge.scene.note('> everything is repaired');
    // A host that has left shows only at its next boot what it would start.
    for (const host of judge.scene.machines)
      if (!isEsxi(host) && !judge.scene.members.includes(host)) this.#do('reset', host);
    await this.#settle(true);
    // One that was still shutting down may have the only record of a loss.
    if (judge.scene.traits.has('replica') && judge.scene.damage > 0) await this.#settle(true);
    for (const { replica } of judge.vms) await replica?.checkRecords();
    await judge.routine.checkHistory();
  }

  async #setUp(): Promise<void> {
    const { scene, vms } = this.judge;
    const { site, traits, members } = scene;
    const { switches, timing } = site.esxi;
    for (const name of Object.keys(switches) as (keyof EsxiSwitches)[])
      if (traits.has(`flip-${name}`)) switches[name] = !switches[name];
    if (traits.has('slow-guest')) timing.guestShutdownMs = 12 * 60_000;
    if (traits.has('no-locks')) site.cluster.guests.locks.behaviour = 'none';
    await this.#wait('0s');
    const target = members[1] ?? 'n1';
    await this.#setPolicy();
    if (traits.has('protected')) this.#do('protect');
    for (const { name } of vms.filter(({ replica }) => replica !== undefined)) {
      await this.#wait(traits.has('esxi') ? '10s' : '0s');
      this.#do('replicate', name, traits.has('replica-on-kvm') ? target : 'any');
      await this.#wait(traits.has('esxi') ? '50s' : '30s');
    }
    for (const { name, last } of vms)
      if (name === 'web' && traits.has('ready')) this.#do('prepare', name, target, 'shared');
      else this.#do('back-up', name, last.host);
    await this.#wait('done');
    // The next order has disturbed this one, and an unprotected host excuses each VM that stays down.
    if (traits.has('protected') && scene.protectedHosts.size === 0)
      this.judge.verdict.fail('safe-order-refused', 'protect', 'No ESXi host could be protected.');
    // Otherwise a Minime that replicates nothing would always have a reason for a VM that is down.
    // The VM app is on a shared datastore, so it gets no replica.
    for (const { name, replica, replicaHosts } of vms)
      if (replica !== undefined && name !== 'app' && replicaHosts.length === 0)
        this.judge.verdict.fail('no-replica', 'on a healthy site', `No host has a replica of ${name}.`);
    if (traits.has('replica'))
      for (const { dataDisk } of site.cluster.hosts.values()) dataDisk?.takeSnapshot(site.clock.now());
    if (traits.has('to-kvm')) this.#do('to-kvm', 'web', target);
    if (traits.has('job')) this.#do('add-job');
    const isDegraded = traits.has('degraded') && members.length > 1;
    if (isDegraded) this.#do('shut-down-host', traits.has('esxi') ? 'n3' : 'n2');
    await this.#wait(isDegraded ? '70s' : traits.has('agents') ? '45s' : '15s');
  }

  async #setPolicy(): Promise<void> {
    const { scene, vms } = this.judge;
    const { site, traits } = scene;
    const restartsHung = traits.has('agents') && traits.has('restart-hung');
    if (!traits.has('tiers') && !restartsHung) return;
    const policy = structuredClone(initialPolicy);
    if (traits.has('tiers'))
      policy.tiers = [[uuidOf('db')], []].map((vms, index) => ({
        name: `Tier ${index}`,
        vms,
        readiness: { kind: 'started' },
      }));
    if (restartsHung) for (const { uuid } of vms) policy.rules.vms[uuid] = { whenHung: 'restart' };
    await site.order('n1', 'policy.set', { policy, editedBy: 'admin' });
  }

  #do(name: string, ...given: string[]): void {
    const { judge } = this;
    const { scene, orders } = judge;
    const action = actions[name];
    if (action === undefined) throw new Error(`No action is called "${name}".`);
    const words = [name, ...given].join(' ');
    if (!action.choices(judge).some((each) => each.join() === given.join())) {
      scene.note(`> ${words}: not possible now`);
      return;
    }
    const hasRoom = given.every((host) => scene.hasRoom(host, given[0] ?? ''));
    const isCalm = scene.isCalmDespite(action.despite?.(judge, given) ?? []);
    const isSafe = isCalm && hasRoom && orders.size === 0 && action.isSafe?.(judge, given) === true;
    judge.disturbOrders();
    judge.routine.noticeStep(words);
    if (name !== 'vm-crashes') for (const { history } of judge.vms) history.crashesInARow = 0;
    scene.note(`> ${words}${isSafe ? ' (safe)' : ''}`);
    const hasWorked = isSafe ? action.effect?.(judge, given) : undefined;
    const keepsOff = isSafe && action.keepsOff?.(given) === true ? judge.vm(given[0]) : undefined;
    const outcome = action.run(judge, given);
    scene.noticeWhoIsInSight();
    if (outcome instanceof Promise)
      void judge.follow({ action: name, isSafe, hasWorked, keepsOff }, words, outcome);
  }

  async #wait(wait: string): Promise<void> {
    const { orders, scene } = this.judge;
    const count = Number.parseInt(wait, 10);
    const before = scene.site.events.length;
    if (wait === 'done') await this.#pass(180, 3, () => orders.size === 0);
    else if (wait.endsWith('e')) await this.#pass(30, 5, () => scene.site.events.length >= before + count);
    else await this.#pass(count, 10);
  }

  /** Every `everyS`, and at the end, the guests write and the admin looks at the console. */
  async #pass(seconds: number, everyS: number, isEnough = (): boolean => false): Promise<void> {
    const { judge } = this;
    const { scene, admin, vms, orders } = judge;
    const end = scene.now + seconds * 1000;
    const stop = (): boolean => {
      judge.noticeStarts();
      return this.#isOver || isEnough();
    };
    for (let isLast = false; !isLast;) {
      await scene.site.wait(Math.min(everyS, Math.round(end - scene.now) / 1000), stop);
      isLast = stop() || scene.now >= end - 1;
      if (isLast || orders.size > 0 || admin.awaitsLook) {
        void admin.look();
        await scene.site.wait(0);
        judge.noticeStarts();
      }
      judge.endExcuses();
      for (const vm of vms) {
        if (isLast) vm.checkPoints();
        vm.write();
      }
    }
  }

  /** Waits until the judge has no objection, or has had one for too long. */
  async #settle(isRepaired: boolean): Promise<void> {
    const { judge } = this;
    const { scene, admin, verdict } = judge;
    const leastS = scene.traits.has('watched') ? 420 : isRepaired && scene.traits.has('esxi') ? 90 : 45;
    for (let [waitedS, updatedS] = [0, 0]; !this.#isOver;) {
      if (isRepaired) this.#lookAfterSite();
      const seconds = waitedS < 180 ? 45 : 120;
      await this.#pass(seconds, seconds / 3);
      waitedS += seconds;
      admin.problems = [];
      // The judge of the stop sees to it that this ends.
      if (judge.stop.isUnderWay) {
        waitedS = 0;
        continue;
      }
      if (judge.awaitsUpdate(isRepaired) && updatedS < updatePatienceS) {
        [waitedS, updatedS] = [0, updatedS + seconds];
        continue;
      }
      const patienceS = patienceOf(judge);
      if (waitedS < leastS || (waitedS < patienceS && this.#isShuttingDown())) continue;
      if (judge.objection(isRepaired) === undefined) return;
      await admin.readProblems();
      await this.#wait('0s');
      const objection = judge.objection(isRepaired);
      if (objection === undefined) return;
      if (waitedS < patienceS) continue;
      for (const text of new Set(
        admin.problems.map(({ id, title, cause = '' }) => `${id}: ${title} ${cause}`),
      ))
        scene.note(`problem ${text}`);
      verdict.failure ??= objection;
    }
  }

  /** A slow guest may have been asked to shut down, and still looks well. */
  #isShuttingDown(): boolean {
    const { scene } = this.judge;
    const wasAsked = this.steps.some(({ action }) => action === 'switch' || action === 'track-changes');
    return wasAsked && scene.traits.has('slow-guest') && scene.now < 20 * 60_000;
  }

  /** What only a person can do: mend, switch hosts on, and shut down a guest whose move waits for that. */
  #lookAfterSite(): void {
    const { scene, admin } = this.judge;
    for (const trouble of scene.troubles.keys()) scene.mend(trouble);
    for (const host of scene.machines) if (scene.isOff(host)) scene.powerOn(host);
    for (const { name, phase, stuck } of admin.moves) {
      const waitsForGuest =
        (name === 'web' && scene.traits.has('no-tools')) || stuck?.message.includes('has not shut down');
      const [host] = scene.site.esxi.runsOn(name);
      if (phase === 'switching' && waitsForGuest && host !== undefined)
        scene.site.esxi.shutDownVm(name, host);
    }
  }
}
