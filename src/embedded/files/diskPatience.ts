import { doesNotAnswer, fileWasClosed } from '../../host/adapters/linux/disk-process/deadDisk.ts';
import { sleepOn, type WorldClock } from '../time/worldClock.ts';
import type { Boot } from '../world/boot.ts';
import type { SharedDisk, Stall } from '../world/sharedStorage.ts';

/** How long one access to a quorum disk may take, as on real hosts: for `vmcl shutdown`, and for everything else. */
const shutdownLimitMs = 30_000;
const usualLimitMs = 10_000;

/** Like `DiskProcess` of real hosts: gives up quorum disks whose storage hangs. */
export class DiskPatience {
  readonly #clock: WorldClock;
  readonly #limitMs: number;
  /** Resolves when the first call to this stalled disk has waited too long. */
  readonly #limits = new WeakMap<Stall, Promise<void>>();
  readonly #givenUp = new WeakSet<Stall>();
  /** How often each disk was given up. */
  readonly #timesGivenUp = new Map<SharedDisk, number>();

  constructor(clock: WorldClock, limitMs: number) {
    this.#clock = clock;
    this.#limitMs = limitMs;
  }

  /**
   * Does `work` when the storage answers. Rejects with `timeout` if that takes too long, but the work is still done
   * then, since the kernel cannot cancel it. Later calls fail at once, and do nothing.
   */
  async wait<T>(disk: SharedDisk, stall: Stall, work: () => Promise<T>): Promise<T> {
    const dead = (): never => {
      throw doesNotAnswer(`the quorum disk of ${disk.home}`);
    };
    if (this.#givenUp.has(stall)) dead();
    const limit = this.#limits.get(stall) ?? this.#limitOf(disk, stall);
    this.#limits.set(stall, limit);
    return await Promise.race([stall.over.then(work), limit.then(dead)]);
  }

  /** For a file that is being opened: returns a function that throws once this disk was given up. */
  open(disk: SharedDisk): () => void {
    const timesGivenUp = this.#timesGivenUp.get(disk);
    return () => {
      if (this.#timesGivenUp.get(disk) !== timesGivenUp) throw fileWasClosed();
    };
  }

  async #limitOf(disk: SharedDisk, stall: Stall): Promise<void> {
    await sleepOn(this.#clock, this.#limitMs);
    if (disk.stall !== stall) return;
    this.#givenUp.add(stall);
    this.#timesGivenUp.set(disk, (this.#timesGivenUp.get(disk) ?? 0) + 1);
  }
}

const ofBoots = new WeakMap<Boot, DiskPatience>();

/** On a real host the agent does nearly everything, so the programs of a boot share what they know of dead storage. */
export function patienceOf(boot: Boot, clock: WorldClock): DiskPatience {
  const known = ofBoots.get(boot) ?? new DiskPatience(clock, usualLimitMs);
  ofBoots.set(boot, known);
  return known;
}

export const patienceInShutdown = (clock: WorldClock): DiskPatience =>
  new DiskPatience(clock, shutdownLimitMs);
