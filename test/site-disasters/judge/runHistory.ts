import { hourMs, minuteMs } from '../../../src/util/units.ts';
import { isEsxi, type Scene } from './scene.ts';

/** How often the default policy restarts a VM that crashes, within an hour. */
export const mostRestarts = 3;

/** An embedded guest runs one second after its start has begun. A start that is older has failed. */
const startMs = 2000;

/** How the runs of one VM began and ended, as far as that decides whether Minime must start it again. */
export class RunHistory {
  /** When it went down where Minime need not restart it. Its next start ends that excuse. */
  unprotectedAt: number | undefined;
  /** True from an accepted *Leave off*, a shutdown or a restore without a start, until the next order. */
  isLeftOff = false;
  /** True if an admin has started it on a host that has had no quorum since. */
  ranWithoutQuorum = false;
  /** True once a host had no safe moment to give the autostart back. */
  mayLackAutostart = false;
  /** True if it last ran on a removed host, and no deployment had brought that host back by then. */
  ranOutside = false;
  /** True if an admin has ended its last run. A host that is cut off may still call it down, by an old list. */
  wasTurnedOff = false;
  /** True if it was to be off, and has run only while its ESXi host was unplugged. */
  ranOutOfSight = false;
  /** True if its last run has ended in a crash. */
  hasCrashed = false;
  /** Counts crashes on a whole site, while nothing else happens. */
  crashesInARow = 0;
  ranForSeconds = false;
  startedAt = Number.NEGATIVE_INFINITY;
  /** The host that has begun a start which has not completed. */
  triedOn: string | undefined;
  /** The host on which an admin's order is starting it. */
  orderedOn: string | undefined;
  /**
   * The target of a migration whose handover has not ended, since the source was lost or the target could not
   * save the VM. It may have the VM, until that starts again.
   */
  sentTo: string | undefined;
  readonly #scene: Scene;
  #crashedAt: number[] = [];
  #hostsLostAfterStart = 0;
  #triedAt = Number.NEGATIVE_INFINITY;
  /** The host that it last ran on, and since when. A migration changes these without a start. */
  #stay = { host: '', since: Number.NEGATIVE_INFINITY };

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** These are the limits of the default policy. */
  get hasFailedTooOften(): boolean {
    return (this.hasCrashed && this.#crashedAt.length > mostRestarts) || this.#hostsLostAfterStart >= 2;
  }

  /** An admin has asked for another try. */
  forgive(): void {
    this.#crashedAt = [];
    this.#hostsLostAfterStart = 0;
  }

  beginsStart(host: string): void {
    this.triedOn = host;
    this.#triedAt = this.#scene.now;
  }

  /** A host that dies in the middle of a start counts against the VM, as it does just after one. */
  losesHostInStart(host: string): void {
    if (this.triedOn !== host || this.#scene.now - this.#triedAt > startMs) return;
    this.#triedAt = Number.NEGATIVE_INFINITY;
    this.#hostsLostAfterStart++;
  }

  starts(host: string, wasWanted: boolean): void {
    this.ranOutOfSight = !wasWanted && isEsxi(host);
    this.wasTurnedOff = false;
    this.unprotectedAt = undefined;
    this.hasCrashed = false;
    this.triedOn = undefined;
    this.sentTo = undefined;
    this.ranWithoutQuorum = !isEsxi(host);
    this.startedAt = this.#scene.now;
    this.runsOn(host);
  }

  runsOn(host: string): void {
    const scene = this.#scene;
    this.ranOutside = !scene.belongs(host) || (this.ranOutside && scene.isHalfDeployed);
    this.ranOutOfSight &&= scene.has(`unplug ${host}`);
    this.ranWithoutQuorum &&= !isEsxi(host) && !scene.hasQuorum(host);
    // While a change of the cluster is cut off, no keeper looks at the ESXi hosts. None sees an unplugged one.
    const isUnseen = this.ranForSeconds && isEsxi(host) && scene.has('deployment', `unplug ${host}`);
    const left = this.#stay.host;
    const hasMigrated = left !== host && this.startedAt < scene.now;
    if (hasMigrated && scene.has(`lose-disk ${left}`, `stall-disk ${left}`, `read-only-disk ${left}`))
      this.sentTo = left;
    if (this.#stay.host !== host)
      this.#stay = { host, since: this.#stay.host === '' ? this.startedAt : scene.now };
    this.ranForSeconds = isUnseen || scene.now - Math.max(this.startedAt, this.#stay.since) < 15_000;
    if (scene.now - this.startedAt > 10 * minuteMs) this.#hostsLostAfterStart = 0;
  }

  crashes(): void {
    this.hasCrashed = true;
    const { now } = this.#scene;
    this.#crashedAt = [...this.#crashedAt.filter((at) => now - at < hourMs), now];
  }

  /** The host has fallen silent `agoMs` before. */
  losesHost(agoMs = 0): void {
    if (this.#scene.now - agoMs - this.startedAt <= 60_000) this.#hostsLostAfterStart++;
  }
}
