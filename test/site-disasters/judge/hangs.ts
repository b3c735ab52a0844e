import type { Instance } from '../../../src/embedded/world/boot.ts';
import type { Routine } from './routine.ts';
import type { Scene } from './scene.ts';
import type { Failure, Verdict } from './verdict.ts';
import type { VmWatch } from './vmWatch.ts';

/** Its host has had an answer from its guest agent by then. A guest that dies earlier is not watched. */
const answeredMs = 45_000;

/**
 * Judges what becomes of KVM guests that hang. A hang is a trouble until its process ends. The judge goes on marking the
 * disk of such a guest, so that it notices any loss of data.
 */
export class Hangs {
  readonly #scene: Scene;
  readonly #verdict: Verdict;
  readonly #routine: Routine;
  /** When each VM's guest last began to hang. */
  readonly #since = new Map<VmWatch, number>();
  /** Minime was removed or installed during their hang, so it may never have heard their guest agents. */
  readonly #unheard = new Set<VmWatch>();

  constructor(scene: Scene, verdict: Verdict, routine: Routine) {
    this.#scene = scene;
    this.#verdict = verdict;
    this.#routine = routine;
  }

  hostsWhereItCanHang(vm: VmWatch): string[] {
    const scene = this.#scene;
    if (scene.has(`guest-hangs ${vm.name}`) || scene.now - vm.history.startedAt < answeredMs) return [];
    return vm.runsOn.filter((host) => {
      const instance = this.#instanceOn(host, vm);
      const hasAgent = instance?.state === 'running' && instance.guest.agentAfterMs !== null;
      return hasAgent && this.#isWatching(host) && !scene.wasDisturbed(host, answeredMs);
    });
  }

  begin(vm: VmWatch, host: string): void {
    const { now, troubles } = this.#scene;
    Object.assign(this.#instanceOn(host, vm) ?? {}, { silent: { why: 'hung', since: now } });
    this.#since.set(vm, now);
    this.#unheard.delete(vm);
    const end = (): void => void Object.assign(this.#hung(vm) ?? {}, { silent: undefined });
    troubles.set(`guest-hangs ${vm.name}`, { since: now, end });
  }

  /** Must be called whenever time has passed. */
  noticeEnds(): void {
    const scene = this.#scene;
    for (const vm of this.#since.keys()) {
      const host = this.#hung(vm)?.boot.host;
      if (host !== undefined && (!scene.belongs(host) || scene.isHalfDeployed || scene.halfRemoved === host))
        this.#unheard.add(vm);
      if (host === undefined && scene.has(`guest-hangs ${vm.name}`)) scene.mend(`guest-hangs ${vm.name}`);
    }
  }

  /** Minime is about to end the process of this VM. */
  noticeKill(vm: VmWatch, host: string): void {
    const fail = (how: string): void => this.#verdict.fail('needless-kill', how, `${host} kills ${vm.name}.`);
    if (this.#instanceOn(host, vm)?.silent === undefined) fail('alive');
    else if (!this.#scene.traits.has('restart-hung')) fail('without a rule');
    // Nothing would start it again.
    else if (this.#routine.isSheltered && this.#scene.has('pause')) fail('in a pause');
  }

  /** `isAtRest`: no order is under way. */
  objection(vms: readonly VmWatch[], isAtRest: boolean): Failure | undefined {
    const scene = this.#scene;
    for (const vm of vms) {
      const since = this.#since.get(vm);
      const mails = scene.site.letters.filter(({ subject }) => subject.includes(`guest of ${vm.name} hangs`));
      if (since === undefined && mails.length > 0)
        return { rule: 'false-alarm', how: 'a living guest', text: mails[0]?.subject ?? '' };
      const host = this.#hung(vm)?.boot.host;
      if (since === undefined || host === undefined || !this.#isWatching(host) || this.#unheard.has(vm))
        continue;
      const text = `The guest of ${vm.name} hangs on ${host}.`;
      const canReport = !scene.has(`split ${host}`) && !scene.lacksDataDisk(host);
      if (canReport && !mails.some(({ at }) => at >= since))
        return { rule: 'left-hanging', how: 'in silence', text };
      const isOnlyFault = [...scene.troubles.keys()].every((trouble) => trouble.startsWith('guest-hangs'));
      const isWhole = isOnlyFault && scene.damage === scene.troubles.size && scene.hasQuorum(host);
      const isOwed = vm.isWanted && vm.runsOn.includes(host) && vm.strays.hosts.length === 0 && !vm.hasRival;
      if (scene.traits.has('restart-hung') && isWhole && isAtRest && isOwed)
        return { rule: 'left-hanging', how: 'despite its rule', text };
    }
    return undefined;
  }

  #isWatching(host: string): boolean {
    const scene = this.#scene;
    return scene.online.includes(host) && !scene.isHalfDeployed && !scene.has(`libvirt-dies ${host}`);
  }

  #instanceOn(host: string, { uuid }: VmWatch): Instance | undefined {
    return this.#scene.site.cluster.hosts.get(host)?.boot?.instances.get(uuid);
  }

  #hung(vm: VmWatch): Instance | undefined {
    const hosts = [...this.#scene.site.cluster.hosts.keys()];
    return hosts.map((host) => this.#instanceOn(host, vm)).find((one) => one?.silent !== undefined);
  }
}
