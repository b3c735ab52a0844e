import type { Guest } from './boot.ts';

/**
 * What the storage does with QEMU's lock on an image. A number: the seconds for which it outlives a host that died, as
 * on NFS 4. `until-boot`: as on NFS 3. `none`: no other host sees it, as on a LUN.
 */
export type LockBehaviour = number | 'until-boot' | 'none';

/** Locks of hosts that have died. */
export class ImageLocks {
  behaviour: LockBehaviour = 0;
  readonly #left = new Map<Guest, { host: string; until: number }>();

  leave(guest: Guest, host: string, now: number): void {
    const { behaviour } = this;
    if (behaviour === 'none') return;
    const until = behaviour === 'until-boot' ? Number.POSITIVE_INFINITY : now + behaviour * 1000;
    this.#left.set(guest, { host, until });
  }

  /** The host has booted, and told the storage so. */
  release(host: string): void {
    for (const [guest, lock] of this.#left) if (lock.host === host) this.#left.delete(guest);
  }

  isLeftOn(guest: Guest, now: number): boolean {
    return now < (this.#left.get(guest)?.until ?? 0);
  }
}
