import { isEsxi, type Scene } from './scene.ts';
import type { Verdict } from './verdict.ts';

/** These give no reason for a failover, wherever they come in a routine. */
const harmless =
  /^(pause|resume|site-stop|shut-down-all|boot|power-returns|sync|back-up|clock-back|(mend )?lose-witness|witness-hiccup)\b/;
/** A pause is made for these. */
const ofNetwork = /^(mend )?split/;

/** A time in which nothing may fail over from these hosts. Times are Unix milliseconds. */
interface Span {
  how: string;
  hosts: readonly string[];
  from: number;
  to?: number;
}

/**
 * Judges what must not happen in a pause, or while the site stops. In the *shelter* of these, no fault may lead to a
 * reset or a failover. If nothing has happened that outlasts it, nothing may fail over afterwards either.
 */
export class Routine {
  /** The hosts that an admin has told to pause, and has not seen without a pause since. */
  readonly mayBePaused = new Set<string>();
  /** The VMs that an admin has done anything to since the shelter began. */
  readonly touched = new Set<string>();
  /** Counts the orders to pause, resume or stop. */
  orders = 0;
  readonly #scene: Scene;
  readonly #verdict: Verdict;
  readonly #spans: Span[] = [];
  #shelter: string | undefined;
  #isSpoiled = false;
  /** True once the site was told to stop, which may reach a paused host at any later time. */
  #mayStop = false;
  /** Set while a resume is under way that the network forbids, until anything else happens. */
  #endsWithNextStep = false;

  constructor(scene: Scene, verdict: Verdict) {
    this.#scene = scene;
    this.#verdict = verdict;
  }

  get isSheltered(): boolean {
    return this.#shelter !== undefined;
  }

  /** True if the routine has begun on a calm site, and nothing has happened since. */
  get isUndisturbed(): boolean {
    return this.#open !== undefined && !this.#isSpoiled;
  }

  get #open(): Span | undefined {
    const last = this.#spans.at(-1);
    return last?.to === undefined ? last : undefined;
  }

  /** From now on nothing fails over. `isCalm`: nothing that came before can cause a failover after the shelter. */
  begin(how: string, isCalm: boolean): void {
    const { online, protectedHosts, site } = this.#scene;
    const hosts = [...online, ...[...protectedHosts].filter((host) => this.#scene.isUp(host))];
    this.#isSpoiled = !isCalm || (this.#open !== undefined && this.#isSpoiled);
    if (this.#open === undefined) this.touched.clear();
    this.end();
    this.#spans.push({ how, hosts, from: site.clock.now() });
  }

  /** From now on no fault ends the routine, or resets a host. */
  shelter(): void {
    this.#shelter = this.#open?.how;
    this.#endsWithNextStep = false;
  }

  endShelter(): void {
    this.#shelter = undefined;
    this.#endsWithNextStep = false;
    const isBroken = [...this.#scene.troubles.keys()].some((trouble) => !harmless.test(trouble));
    if (this.#isSpoiled || isBroken) this.end();
  }

  endShelterWithNextStep(): void {
    this.#endsWithNextStep = true;
  }

  end(): void {
    const open = this.#open;
    if (open !== undefined) open.to = this.#scene.site.clock.now();
    this.#shelter = undefined;
  }

  /** Must be called before each step. */
  noticeStep(words: string): void {
    if (this.#endsWithNextStep) this.endShelter();
    this.#mayStop ||= words.startsWith('site-stop');
    this.touched.add(words.split(' ')[1] ?? '');
    if (harmless.test(words) || (this.#shelter === 'in a pause' && ofNetwork.test(words))) return;
    this.#isSpoiled = true;
    if (!this.isSheltered) this.end();
  }

  /** Must be called with each event of the world. */
  notice(host: string, text: string): void {
    const how = this.#shelter;
    // Pacemaker may still fence a host that has come just too late after a cold start, which is then a real failure.
    if (how === undefined && text === 'is reset') this.end();
    if (how === undefined || isEsxi(host)) return;
    const fenced = /^(\w+) is fenced: fence/.exec(text)?.[1];
    if (text === 'is reset' || (fenced !== undefined && this.#scene.isUp(fenced)))
      this.#verdict.fail('needless-fencing', how, `${fenced ?? host} is fenced.`);
    const stopped = /^(\w+) is off$/.exec(text)?.[1];
    if (stopped === undefined || how !== 'in a pause' || this.touched.has(stopped)) return;
    if (!this.#mayStop && !this.#scene.shuttingDown.has(host))
      this.#verdict.fail('down-although-it-could-run', how, `${host} stops ${stopped}.`);
  }

  /** Minime begins to start a VM that last ran on `from`. */
  noticeStart(vm: string, from: string, host: string): void {
    const open = this.#open;
    if (host !== from && open?.hosts.includes(from) === true && !this.touched.has(vm))
      this.#verdict.fail('forbidden-start', open.how, `${vm} fails over from ${from} to ${host}.`);
  }

  /** The history must show no failover of a host from a time in which that host could not fail over. */
  async checkHistory(): Promise<void> {
    const { site, online } = this.#scene;
    for (const on of this.#spans.length === 0 ? [] : online) {
      const history = (await site.order(on, 'status', {}).catch(() => undefined))?.sections.history;
      for (const { kind, failed, begun, owner } of history?.failovers ?? []) {
        // The judge cannot tell when a clock that was set back showed a time.
        const now = site.clock.now();
        if (kind !== 'failover' || site.cluster.hosts.get(owner)?.wallClock.shownAt(now) !== now) continue;
        const span = this.#spans.find(
          ({ hosts, from, to = now }) =>
            begun > from && begun < to && failed.some((one) => hosts.includes(one)),
        );
        if (span !== undefined)
          this.#verdict.fail('false-alarm', span.how, `${on} shows a failover of ${failed.join(', ')}.`);
      }
    }
  }
}
