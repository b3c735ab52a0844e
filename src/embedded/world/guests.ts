import type { Guest } from './boot.ts';
import type { MovingLoad } from './load.ts';

import { isShared } from './sharedStorage.ts';

/** Tells the disks of all hosts apart. */
export const diskKey = (path: string, host = ''): string => (isShared(path) ? path : `${host}:${path}`);

/** All copies of all VMs by their disks, including older layers. */
export class Guests {
  readonly #byDisk = new Map<string, Guest>();
  /** True if the host has this file or folder. */
  readonly hasFile: (path: string, host?: string) => boolean;
  /** Paths of deleted disks. */
  readonly deleted = new Set<string>();
  /** True if the storage of the VM disks is full. */
  storageFull = false;
  readonly locks = new ImageLocks();
  /**
   * Attempts to start a VM that had a process already, from the same disk or from another copy. The image lock may
   * have prevented them, but it should never have been needed.
   */
  readonly doubleStarts: { name: string; on: string; runsOn: string; at: number }[] = [];

  /** Starts from a layer that the guest no longer wrote to, so newer data was lost. */
  readonly outdatedStarts: { name: string; on: string; at: number }[] = [];

  constructor(hasFile: Guests['hasFile']) {
    this.hasFile = hasFile;
  }

  /** An external snapshot: from now on the guest writes to `disk`. */
  addLayer(guest: Guest, disk: string): void {
    guest.disk = disk;
    this.add(guest);
  }

  add(guest: Guest): void {
    this.#byDisk.set(diskKey(guest.disk, guest.localTo), guest);
  }

  /** Undefined if the host has no such disk. */
  on(disk: string, host: string): Guest | undefined {
    return this.hasFile(disk, host) ? this.#byDisk.get(diskKey(disk, host)) : undefined;
  }

  /** True if a start from this disk would meet a lock. `now`: by `clock.elapsed`. */
  isLocked(disk: string, host: string, now: number): boolean {
    const guest = this.on(disk, host);
    if (guest === undefined || this.locks.behaviour === 'none') return false;
    return guest.holder !== undefined || this.locks.isLeftOn(guest, now);
  }

  /** Called when a definition on this host names a disk. One that is not known yet is a copy of its own. */
  adopt(
    disk: string,
    host: string,
    { uuid, name }: Pick<Guest, 'uuid' | 'name'>,
    load: () => MovingLoad,
  ): void {
    if (this.#byDisk.has(diskKey(disk, host))) return;
    if (!isShared(disk) && !this.hasFile(disk, host)) return;
    const [original] = this.copiesOf(uuid);
    this.add({
      uuid,
      name,
      disk,
      localTo: isShared(disk) ? undefined : host,
      load: original?.load ?? load(),
      agentAfterMs: original?.agentAfterMs ?? null,
      runs: [],
      holder: undefined,
    });
  }

  /** Called before a new disk is made. If that gets the name of a deleted one, it is not that copy again. */
  forgetIfGone(isReplaced: (guest: Guest) => boolean): void {
    for (const [key, guest] of this.#byDisk) {
      if (guest.holder !== undefined || !isReplaced(guest) || this.hasFile(guest.disk, guest.localTo))
        continue;
      this.#byDisk.delete(key);
      this.deleted.delete(guest.disk);
    }
  }

  named(name: string): Guest {
    const guest = foremost(this.all().filter((one) => one.name === name));
    if (guest === undefined) throw new Error(`no VM is called ${name}`);
    return guest;
  }

  /** Oldest first. */
  copiesOf(uuid: string): Guest[] {
    return this.all().filter((guest) => guest.uuid === uuid);
  }

  /** One copy of each VM. */
  vms(): Guest[] {
    const copies = new Map<string, Guest[]>();
    for (const guest of this.all()) copies.set(guest.uuid, [...(copies.get(guest.uuid) ?? []), guest]);
    return [...copies.values()].flatMap((each) => foremost(each) ?? []);
  }

  /** All copies. */
  all(): Guest[] {
    return [...new Set(this.#byDisk.values())];
  }
}

/** The copy that runs, or else the newest. */
const foremost = (copies: readonly Guest[]): Guest | undefined =>
  copies.findLast(({ holder }) => holder !== undefined) ?? copies.at(-1);

/**
 * What the storage does with QEMU's lock on an image. A number: the seconds for which it outlives a host that died, as
 * on NFS 4. `until-boot`: as on NFS 3. `none`: no other host sees it, as on a LUN.
 */
type LockBehaviour = number | 'until-boot' | 'none';

/** Locks of hosts that have died. Times are `clock.elapsed()`. */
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
