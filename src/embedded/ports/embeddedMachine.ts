import type { NfsMount } from '../../contract/cluster/storageLocks.ts';
import { MinimeError } from '../../contract/errors.ts';
import type { CpuTicks, Machine, MachineIdentity, Mount } from '../../host/ports/machine.ts';
import { mountOf } from '../../host/util/proc.ts';
import type { WorldClock } from '../time/worldClock.ts';
import type { Boot } from '../world/boot.ts';
import { embeddedPlatform } from '../world/domains.ts';
import type { EmbeddedHost } from '../world/embeddedHost.ts';
import type { Guests } from '../world/guests.ts';
import { cpuTime } from '../world/power.ts';
import { isShared, localFolder, sharedFolder } from '../world/sharedStorage.ts';

const storageBytes = 2 * 1024 ** 4;
const lockedFile = '.minime-lock';
/** SBD has last fed the watchdog a moment before it is stopped. */
const watchdogResetMs = 4700;
const ticksPerMs = 0.1;
/** A guest uses its memory gradually. Until then the host counts it as free. */
const memoryShownAfterMs = 15_000;

/** The kernel of an embedded host. */
export class EmbeddedMachine implements Machine {
  readonly #clock: WorldClock;
  readonly #host: EmbeddedHost;
  readonly #boot: Boot;
  readonly #guests: Guests;
  readonly #reset: () => void;
  readonly #network: { address: string; prefixLength: number };

  readonly #shutDown: () => void;

  constructor(
    clock: WorldClock,
    host: EmbeddedHost,
    boot: Boot,
    network: { address: string; prefixLength: number },
    guests: Guests,
    reset: () => void,
    shutDown: () => void,
  ) {
    this.#reset = reset;
    this.#shutDown = shutDown;
    this.#guests = guests;
    this.#network = network;
    this.#clock = clock;
    this.#host = host;
    this.#boot = boot;
  }

  async identity(): Promise<MachineIdentity> {
    const { name, wallClock, dmiUuid } = this.#host;
    const now = this.#clock.now();
    return {
      hostname: name,
      dmiUuid,
      machineId: `embedded-${name}`,
      distribution: { id: 'embedded', version: '1', prettyName: 'Embedded host' },
      kernel: 'embedded',
      // Linux subtracts its uptime from the time of day, so setting the clock shifts the time of the boot.
      bootedAt: wallClock.shownAt(now) - (now - this.#boot.at),
      bootId: this.#boot.id,
    };
  }

  async cpu(): Promise<CpuTicks & { cores: number }> {
    const { cores, load } = this.#host;
    const now = this.#clock.now();
    const running = [...this.#boot.instances.values()].reduce((sum, vm) => sum + cpuTime(vm, now), 0);
    const total = (now - this.#boot.at) * cores;
    const busy = Math.min(total, this.#boot.spent + running + load.used(this.#boot.at, now));
    return { busy: busy * ticksPerMs, total: total * ticksPerMs, cores };
  }

  async memory(): Promise<{ total: number; free: number }> {
    const { memory, ownMemory } = this.#host;
    const now = this.#clock.now();
    let free = memory - ownMemory;
    for (const vm of this.#boot.instances.values()) {
      if (vm.runningSince !== undefined && now - vm.runningSince >= memoryShownAfterMs) free -= vm.memory;
    }
    return { total: memory, free: Math.max(0, free) };
  }

  async mounts(): Promise<Mount[]> {
    return [
      { folder: '/', fsType: 'ext4', source: '/dev/vda1', readOnly: false },
      { folder: sharedFolder, fsType: 'nfs4', source: 'storage:/vms', readOnly: false },
      ...(this.#host.dataDisk?.mounts ?? []),
    ];
  }

  async plannedMountPoints(): Promise<string[]> {
    return this.#host.dataDisk?.isInFstab === true ? [localFolder] : [];
  }

  async mountAt(path: string): Promise<Mount | undefined> {
    return mountOf(path, await this.mounts());
  }

  /** Never needed: the mount tells whether a file is shared. */
  async withMark(): Promise<undefined> {}

  async hasMark(): Promise<undefined> {}

  async nfsAt(path: string): Promise<NfsMount | undefined> {
    if (!isShared(path)) return undefined;
    const { behaviour } = this.#guests.locks;
    const mount = { source: 'storage:/vms', folder: sharedFolder, options: 'rw,hard' };
    if (typeof behaviour !== 'number') return { ...mount, version: '3' };
    return { ...mount, version: '4.2', ...(behaviour > 0 ? { leaseS: behaviour } : {}) };
  }

  withLockedFile<T>(folder: string, work: (path: string) => Promise<T>): Promise<T> {
    return work(`${folder}/${lockedFile}`);
  }

  async isLocked(path: string): Promise<boolean> {
    if (path.endsWith(lockedFile)) return this.#guests.locks.behaviour !== 'none';
    return this.#guests.isLocked(path, this.#host.name, this.#clock.elapsed());
  }

  async space(folder: string): Promise<{ size: number; free: number }> {
    const isFull =
      folder === localFolder
        ? this.#host.isFull === true
        : folder === sharedFolder && this.#guests.storageFull;
    return { size: storageBytes, free: isFull ? 0 : Math.round(storageBytes * 0.6) };
  }

  async thinPools(): Promise<[]> {
    return [];
  }

  /** Embedded hosts have nothing but folders. */
  async blockDevices(): Promise<[]> {
    return [];
  }

  async formatXfs(device: string): Promise<never> {
    throw new MinimeError({ kind: 'not-found', message: `There is no device ${device}.` });
  }

  async networkCards(): Promise<{ bridges: string[]; cards: string[] }> {
    return { bridges: this.#host.hasBridge ? [embeddedPlatform.bridge] : [], cards: ['eth0'] };
  }

  async addresses(): Promise<{ card: string; address: string; prefixLength: number }[]> {
    return [{ card: 'eth0', ...this.#network }];
  }

  /** No other machines are in the hosts' network. */
  async powerOff(): Promise<void> {
    this.#shutDown();
  }

  async hasTool(): Promise<boolean> {
    return true;
  }

  async answersAt(): Promise<boolean> {
    return false;
  }

  async denials(): Promise<[]> {
    return [];
  }

  async foreignVms(): Promise<never[]> {
    return [];
  }

  async starveWatchdog(forS: number): Promise<void> {
    const { resetsAfterMs = watchdogResetMs } = this.#host.watchdog ?? {};
    this.#clock.after(Math.min(resetsAfterMs, forS * 1000), () => {
      if (!this.#boot.life.over) this.#reset();
    });
  }

  async lacksRules(): Promise<undefined> {
    return undefined;
  }

  async clockSynchronised(): Promise<boolean> {
    return true;
  }
}
