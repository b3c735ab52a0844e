import { uuidOf } from '../../../src/embedded/description.ts';
import type { Boot, Run } from '../../../src/embedded/world/boot.ts';
import type { Routine } from './routine.ts';
import { isEsxi, type Scene } from './scene.ts';
import type { Verdict } from './verdict.ts';

/** The guide promises that the VMs of a host wait for it so long after a stop of the site. */
export const awaitedS = 600;
/** What the power-off itself may take. */
const slackMs = 5000;

/** The times of a stop, in Unix milliseconds. */
interface Deadlines {
  since: number;
  forcedAt: number;
  offAt: number;
}

/** Judges a stop of the whole site: its time, the order of its tiers, and the patience with its guests. */
export class StopWatch {
  /** The hosts that went down with the site, and have not been switched on since. */
  readonly offWithSite = new Set<string>();
  /** True if a Linux host has stayed on when the last stop ended. */
  hasMissedHost = false;
  readonly #scene: Scene;
  readonly #verdict: Verdict;
  readonly #routine: Routine;
  /** The hosts that are stopping. */
  readonly #boots = new Set<Boot>();
  /** The Linux hosts that were switched on after a stop, and have not begun to start their VMs. True if one has died meanwhile. */
  readonly #returning = new Map<string, boolean>();
  #deadlines: Deadlines | undefined;
  #usualGuestMs = 0;
  #awaitsPower = false;
  /** The ESXi hosts that stop too. A plain poweroff leaves them alone. */
  #esxiHosts: readonly string[] = [];
  #webOffOnEsxiAt = 0;

  constructor(scene: Scene, verdict: Verdict, routine: Routine) {
    this.#scene = scene;
    this.#verdict = verdict;
    this.#routine = routine;
  }

  get isUnderWay(): boolean {
    return this.#boots.size > 0;
  }

  /** True if a host is not back from a stop: it is still off, or has died in its boot, which the others cannot tell apart. */
  get awaitsHost(): boolean {
    return this.offWithSite.size > 0 || [...this.#returning.values()].includes(true);
  }

  isStopping(boot: Boot): boolean {
    return this.#boots.has(boot);
  }

  /** These hosts begin to stop. Guests take `guestS` to shut down until all hosts are off. */
  begin(boots: readonly Boot[], times: Record<'forcedS' | 'offS' | 'guestS', number>): void {
    const { clock, cluster } = this.#scene.site;
    const { timing } = cluster.options;
    const now = clock.now();
    const given = { since: now, forcedAt: now + 1000 * times.forcedS, offAt: now + 1000 * times.offS };
    const before = this.#deadlines ?? given;
    if (this.#deadlines === undefined) {
      this.#usualGuestMs = timing.guestShutdownMs;
      timing.guestShutdownMs = 1000 * times.guestS;
    }
    this.#deadlines = {
      since: before.since,
      forcedAt: Math.min(before.forcedAt, given.forcedAt),
      offAt: Math.min(before.offAt, given.offAt),
    };
    this.#awaitsPower = true;
    for (const boot of boots) this.#follow(boot, given.offAt);
  }

  /** The order has not reached this host after all. */
  release(boot: Boot): void {
    this.#boots.delete(boot);
    if (this.isUnderWay || this.#deadlines === undefined) return;
    this.#deadlines = undefined;
    this.#esxiHosts = [];
    this.hasMissedHost = this.#scene.online.some((host) => host !== boot.host);
    this.#scene.site.cluster.options.timing.guestShutdownMs = this.#usualGuestMs;
  }

  /** Must be called with each event of the world. */
  notice(host: string, text: string): void {
    if (text === 'is switched on') this.#noticePower(host);
    if (isEsxi(host)) return this.#noticeOnEsxi(host, text);
    if (text === 'rejoin begins') this.#returning.delete(host);
    if (text === 'loses its power' && this.#returning.has(host)) this.#returning.set(host, true);
    const vm = /^(\w+) is off$/.exec(text)?.[1];
    const deadlines = this.#deadlines;
    if (vm === undefined || deadlines === undefined || !this.#routine.isUndisturbed) return;
    const run = this.#lastRunOf(vm);
    if (run === undefined || run.from > deadlines.since) return;
    const { clock, cluster } = this.#scene.site;
    const now = clock.now();
    const { askedToStopAt = now } = run;
    if (now < askedToStopAt + cluster.options.timing.guestShutdownMs && now < deadlines.forcedAt)
      this.#fail('forced off early', `${vm} had ${(deadlines.forcedAt - now) / 1000} s left.`);
    if (vm === 'db' && this.#scene.traits.has('tiers')) this.#checkTiers(askedToStopAt, deadlines);
  }

  /** These ESXi hosts must be off when the time is up, if nothing disturbs the stop. */
  expectOff(hosts: readonly string[], offS: number): void {
    const { clock, esxi } = this.#scene.site;
    this.#esxiHosts = hosts;
    const lives = hosts.map((host) => esxi.host(host).life);
    clock.after(1000 * offS + esxi.timing.hostShutdownMs + slackMs, () => {
      const late = hosts.find((host, index) => esxi.host(host).life === lives[index]);
      if (late !== undefined && this.#routine.isUndisturbed)
        this.#fail('late on esxi', `${late} is still on when its time is up.`);
    });
  }

  #noticeOnEsxi(host: string, text: string): void {
    const { site, traits } = this.#scene;
    const now = site.clock.now();
    if (text === 'shuts down') this.offWithSite.add(host);
    const [, vm, how] = /^(\w+) (has shut down|is powered off)$/.exec(text) ?? [];
    if (vm === 'web') this.#webOffOnEsxiAt = now;
    const hasTools = vm !== 'web' || !traits.has('no-tools');
    const forcedAt = this.#deadlines?.forcedAt ?? 0;
    if (how === 'is powered off' && hasTools && now < forcedAt && this.#routine.isUndisturbed)
      this.#fail('forced off early on esxi', `${vm} had ${(forcedAt - now) / 1000} s left.`);
  }

  /** The VM web is in the later tier, and has half of the time for itself. */
  #checkTiers(askedAt: number, { since, forcedAt }: Deadlines): void {
    const { site, traits } = this.#scene;
    const onKvm = this.#lastRunOf('web');
    const runs = site.runsOn('web').some((host) => !isEsxi(host) || this.#esxiHosts.includes(host));
    const offAt = runs ? Number.POSITIVE_INFINITY : Math.max(onKvm?.to ?? 0, this.#webOffOnEsxiAt);
    // A guest that cannot be asked goes last.
    if (!traits.has('no-tools') && askedAt < offAt && askedAt < (since + forcedAt) / 2 - slackMs)
      this.#fail('out of order', 'db was asked to shut down while web still ran.');
  }

  #lastRunOf(vm: string): Run | undefined {
    const runs = this.#scene.site.cluster.guests.copiesOf(uuidOf(vm)).flatMap((guest) => guest.runs);
    return runs.sort((a, b) => a.from - b.from).at(-1);
  }

  #follow(boot: Boot, offAt: number): void {
    const scene = this.#scene;
    const { clock, cluster } = scene.site;
    this.#boots.add(boot);
    boot.life.onEnd(() => {
      if (this.#boots.has(boot)) this.offWithSite.add(boot.host);
      this.release(boot);
    });
    const check = (): void => {
      if (!this.#boots.has(boot)) return;
      const hangs = [...boot.mounts].some((home) => scene.has(`stall-disk ${home}`));
      if (hangs && boot.instances.size === 0) this.#verdict.excused.add('storage-delays-poweroff');
      else this.#fail('late', `${boot.host} is still on when its time is up.`);
    };
    // Without libvirt, nothing can force a guest off.
    const isHeldUp = (): boolean => scene.has(`libvirt-dies ${boot.host}`) && boot.instances.size > 0;
    clock.after(offAt + slackMs - clock.now(), () =>
      clock.after(isHeldUp() ? cluster.options.timing.guestShutdownMs : 0, check),
    );
  }

  #noticePower(host: string): void {
    const scene = this.#scene;
    if (this.offWithSite.delete(host) && !isEsxi(host)) this.#returning.set(host, false);
    if (!this.#awaitsPower) return;
    this.#awaitsPower = false;
    // A host that boots while the others still stop is told to stop too, or sees them leave.
    if (this.isUnderWay) this.#routine.end();
    this.#routine.endShelter();
    const { orders } = this.#routine;
    scene.site.clock.after(1000 * awaitedS - 30_000, () => {
      if (this.#routine.orders === orders && this.offWithSite.size > 0) this.#routine.end();
    });
  }

  #fail(how: string, text: string): void {
    this.#verdict.fail('bad-stop', how, text);
  }
}
