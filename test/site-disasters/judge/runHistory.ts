import { isEsxi, type Scene } from './scene.ts';

/** How the runs of one VM began and ended, as far as that decides whether Minime must start it again. */
export class RunHistory {
  /** When it went down where Minime need not restart it. Its next start ends that excuse. */
  unprotectedAt: number | undefined;
  /** True if an admin has started it on a host that has had no quorum since. */
  ranWithoutQuorum = false;
  /** True once hosts have changed their cluster while it could have been running elsewhere. */
  mayLackAutostart = false;
  /** True if it last ran on a removed host, and no deployment had brought that host back by then. */
  ranOutside = false;
  /** True if its last run has ended in a crash. */
  hasCrashed = false;
  ranForSeconds = false;
  /** The host that has begun a start which has not completed. */
  triedOn: string | undefined;
  readonly #scene: Scene;
  #crashes = 0;
  #startedAt = Number.NEGATIVE_INFINITY;
  #hostsLostAfterStart = 0;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** These are the limits of the default policy. */
  get hasFailedTooOften(): boolean {
    return (this.hasCrashed && this.#crashes > 3) || this.#hostsLostAfterStart >= 2;
  }

  starts(host: string): void {
    this.unprotectedAt = undefined;
    this.hasCrashed = false;
    this.triedOn = undefined;
    this.ranWithoutQuorum = !isEsxi(host);
    this.#startedAt = this.#scene.now;
    this.runsOn(host);
  }

  runsOn(host: string): void {
    const scene = this.#scene;
    this.ranOutside = !scene.belongs(host) || (this.ranOutside && scene.isHalfDeployed);
    this.ranWithoutQuorum &&= !isEsxi(host) && !scene.hasQuorum(host);
    this.ranForSeconds = scene.now - this.#startedAt < 15_000;
  }

  crashes(): void {
    this.hasCrashed = true;
    this.#crashes++;
  }

  /** The host has fallen silent `agoMs` before. */
  losesHost(agoMs = 0): void {
    if (this.#scene.now - agoMs - this.#startedAt <= 60_000) this.#hostsLostAfterStart++;
  }
}
