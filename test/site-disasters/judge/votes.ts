import type { Boot } from '../../../src/embedded/world/boot.ts';
import type { Scene } from './scene.ts';

/** A host needs a moment to note that its partner is gone. */
const takingMs = 5000;

/** Follows which hosts go on without a majority: the survivor of two, and hosts whose admin has confirmed the rest off. */
export class Votes {
  /** The one of two hosts with a witness that has seen its partner go, and has not met it since. */
  survivor: string | undefined;
  readonly #scene: Scene;
  readonly #confirmed = new Map<Boot, Set<string>>();
  /** One of two hosts that has lost its quorum with its partner, although nothing was wrong with the witness. */
  #wronged: Boot | undefined;
  /** False if the survivor had no room to note what it is. */
  #outlastsBoot = false;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** True if hosts without quorum must get it, since nothing is broken and they need nobody else. */
  get isQuorumOwed(): boolean {
    const { troubles, online, members } = this.#scene;
    if (troubles.size > 0 || this.#scene.shuttingDown.size > 0) return false;
    const isSurvivorUp = this.#outlastsBoot && online.some((host) => host === this.survivor);
    return isSurvivorUp || this.#wronged?.life.over === false || 2 * online.length > members.length;
  }

  /** Notes that the admin has confirmed a host off on this one. Returns all that he has, in its present boot. */
  confirm(boot: Boot, target: string): ReadonlySet<string> {
    const confirmed = (this.#confirmed.get(boot) ?? new Set<string>()).add(target);
    this.#confirmed.set(boot, confirmed);
    return confirmed;
  }

  /** These hosts had no quorum, and get it because the admin has confirmed that all others are off. */
  goOnAlone(hosts: readonly string[]): void {
    this.#scene.wentOnAlone = hosts;
    this.#confirmed.clear();
  }

  /** Must be called with each event of the world. */
  notice(text: string): void {
    const scene = this.#scene;
    if (text.startsWith('members: ')) this.#noticeMembers(text);
    const gone = /^(\w+) (is fenced|has left)/.exec(text)?.[1];
    if (gone === undefined || !scene.traits.has('witness') || scene.members.length !== 2) return;
    const { cluster, clock } = scene.site;
    const host = scene.members.find((each) => each !== gone) ?? '';
    const { boot } = cluster.host(host);
    clock.after(takingMs, () => {
      if (boot === undefined || boot.life.over || !scene.hasQuorum(host) || scene.hasQuorum(gone)) return;
      if (!cluster.engine.hasPacemaker(boot) || scene.has('pause') || scene.shuttingDown.has(host)) return;
      if (scene.hasLostPartnerAtJoin) return;
      this.survivor = host;
      this.#outlastsBoot = !scene.has(`disk-full ${host}`);
    });
  }

  #noticeMembers(text: string): void {
    const scene = this.#scene;
    const side = scene.members.filter((host) => text.includes(` ${host}`));
    if (side.length > 1) this.survivor = undefined;
    const [host = ''] = side;
    const hasWitness = scene.traits.has('witness') && scene.members.length === 2 && scene.troubles.size === 0;
    // The engine tells of the members before it takes the quorum away.
    const losesQuorum = hasWitness && text.includes('no quorum') && scene.hasQuorum(host);
    const isWronged = losesQuorum && scene.shuttingDown.size === 0 && !scene.wasDisturbed(host, 30_000);
    if (isWronged || side.length > 1)
      this.#wronged = isWronged ? scene.site.cluster.host(host).boot : undefined;
    if (scene.wentOnAlone.length === 0) return;
    const returned = side.filter((host) => !scene.wentOnAlone.includes(host));
    if (returned.length > 0 && returned.length < side.length)
      scene.wentOnAlone = side.length === scene.members.length ? [] : side;
  }
}
