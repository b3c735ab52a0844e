import { uuidOf } from '../../../src/embedded/description.ts';
import { type Copy, stateOf } from './lineage.ts';
import { isEsxi, type Scene } from './scene.ts';
import type { Verdict } from './verdict.ts';

/** True if the autostart of that host, and not Minime, has started the VM there. */
export function hasStartedByItself({ site }: Scene, name: string, host: string): boolean {
  return isEsxi(host)
    ? site.esxi.record.starts.findLast((start) => start.vm === name && start.host === host)?.by ===
        'autostart'
    : site.cluster.host(host).domains.get(uuidOf(name))?.autostart === true;
}

/** Follows the old copies of one VM that run with an excuse. What such a stray writes is not the VM's data. */
export class Strays {
  /** Hosts of which a preview has said that they may start an old copy by themselves. */
  readonly announced = new Set<string>();
  /** When an excuse last let a second copy run. The admin must be told of that. */
  forkedAt: number | undefined;
  readonly #name: string;
  readonly #scene: Scene;
  readonly #verdict: Verdict;
  /** The host of each stray, by its disk. */
  readonly #hostOf = new Map<string, string>();

  constructor(name: string, scene: Scene, verdict: Verdict) {
    this.#name = name;
    this.#scene = scene;
    this.#verdict = verdict;
  }

  get hosts(): string[] {
    for (const [disk, host] of this.#hostOf)
      if (!this.#copies.some((copy) => copy.disk === disk && copy.runsOn.includes(host))) this.end(disk);
    return [...this.#hostOf.values()];
  }

  get states(): number[] {
    return this.#hostOf.size === 0 ? [] : this.#copies.filter(({ disk }) => this.has(disk)).map(stateOf);
  }

  get #copies(): Copy[] {
    return this.#scene.site.copies(this.#name);
  }

  has(disk: string): boolean {
    return this.#hostOf.has(disk);
  }

  end(disk: string): void {
    this.#hostOf.delete(disk);
  }

  /** An old copy runs on `host`. Returns true, and takes it for a stray, if the admin was warned of just that. */
  excuse(disk: string, host: string): boolean {
    const scene = this.#scene;
    const isMistaken = scene.mistakenForOff.has(host);
    if (!isMistaken && !(this.announced.has(host) && hasStartedByItself(scene, this.#name, host)))
      return false;
    this.#verdict.excused.add(isMistaken ? 'admin-was-wrong' : 'autostart-was-announced');
    this.#hostOf.set(disk, host);
    this.forkedAt = scene.now;
    return true;
  }

  /** True if a stray has had this state on a Linux host that has been cut off since the admin declared it dead. */
  hadWhileUnaware(state: number): boolean {
    const scene = this.#scene;
    return this.#copies.some(({ disk, data }) => {
      const host = this.#hostOf.get(disk) ?? '';
      return scene.mistakenForOff.has(host) && scene.has(`split ${host}`) && data.includes(state);
    });
  }
}
