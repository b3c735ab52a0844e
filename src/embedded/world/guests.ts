import type { Guest } from './boot.ts';
import type { MovingLoad } from './load.ts';

/** All guests by the paths of their disks, including older layers. */
export class Guests {
  readonly #byDisk = new Map<string, Guest>();
  /** Paths of deleted disks. */
  readonly deleted = new Set<string>();
  /** True if the storage of the VM disks is full. */
  storageFull = false;
  readonly locks = new ImageLocks();
  /**
   * Attempts to start a second process on a disk that another had open. The image lock may have prevented
   * them, but it should never have been needed.
   */
  readonly doubleStarts: { name: string; on: string; runsOn: string; at: number }[] = [];

  /** Starts from a layer that the guest no longer wrote to, so newer data was lost. */
  readonly outdatedStarts: { name: string; on: string; at: number }[] = [];

  /** An external snapshot: from now on the guest writes to `disk`. */
  addLayer(guest: Guest, disk: string): void {
    guest.disk = disk;
    this.#byDisk.set(disk, guest);
  }

  add(guest: Guest): void {
    this.#byDisk.set(guest.disk, guest);
  }

  on(disk: string): Guest | undefined {
    return this.deleted.has(disk) ? undefined : this.#byDisk.get(disk);
  }

  /** True if a start from this disk would meet a lock. */
  isLocked(disk: string, now: number): boolean {
    const guest = this.on(disk);
    if (guest === undefined || this.locks.behaviour === 'none') return false;
    return guest.holder !== undefined || this.locks.isLeftOn(guest, now);
  }

  /**
   * Called when a definition names this disk. If no guest has it yet, it was restored: it becomes the disk of
   * the existing VM with this UUID, or that of a new one.
   */
  adopt(disk: string, { uuid, name }: Pick<Guest, 'uuid' | 'name'>, load: () => MovingLoad): void {
    if (this.#byDisk.has(disk)) return;
    const guest = this.all().find((each) => each.uuid === uuid);
    if (guest !== undefined) this.addLayer(guest, disk);
    else this.add({ uuid, name, disk, load: load(), agentAfterMs: null, runs: [], holder: undefined });
  }

  named(name: string): Guest {
    const guest = this.all().find((one) => one.name === name);
    if (guest === undefined) throw new Error(`no VM is called ${name}`);
    return guest;
  }

  all(): Guest[] {
    return [...new Set(this.#byDisk.values())];
  }
}

/**
 * What the storage does with QEMU's lock on an image. A number: the seconds for which it outlives a host that died, as
 * on NFS 4. `until-boot`: as on NFS 3. `none`: no other host sees it, as on a LUN.
 */
type LockBehaviour = number | 'until-boot' | 'none';

/** Locks of hosts that have died. */
class ImageLocks {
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
