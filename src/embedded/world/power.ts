import { MinimeError } from '../../contract/errors.ts';
import { sleepOn, type WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import { type Boot, type Instance, isSuspended } from './boot.ts';
import type { EmbeddedHost } from './embeddedHost.ts';
import type { Guests } from './guests.ts';

export interface PowerOptions {
  clock: WorldClock;
  timing: Timing;
  guests: Guests;
  host: EmbeddedHost;
  boot: Boot;
  tell: (text: string) => void;
  onChange: () => void;
}

export interface Wanted {
  uuid: string;
  name: string;
  memory: number;
  vcpus: number;
  disk: string;
}

/** Starts and stops VM processes on one running host. */
export class Power {
  readonly #options: PowerOptions;

  constructor(options: PowerOptions) {
    this.#options = options;
  }

  /** The layer to which the guest has written last, if that is not `disk`. Undefined if it is. */
  layerAbove(disk: string): string | undefined {
    const guest = this.#options.guests.on(disk, this.#options.host.name);
    return guest === undefined || guest.disk === disk ? undefined : guest.disk;
  }

  async start(wanted: Wanted, signal?: AbortSignal): Promise<void> {
    const { timing, boot, tell } = this.#options;
    const { uuid, name } = wanted;
    const there = boot.instances.get(uuid);
    if (there?.state === 'running') return;
    if (there !== undefined) throw this.#failed(name, 'Its start is under way already.');
    const fault = this.#fault(name);
    tell(`start ${name}`);
    boot.off.delete(uuid);
    if (fault === 'fails') {
      await sleepOn(this.#options.clock, timing.vmStartFailureMs);
      tell(`start ${name} fails`);
      throw this.#failed(name, 'internal error: qemu unexpectedly closed the monitor');
    }
    const instance = this.#open(wanted, fault);
    if (instance.hangs) return await cancelledBy(signal);
    const { clock } = this.#options;
    const coming = new Promise<void>((resolve, reject) => {
      clock.after(timing.vmStartMs, () => {
        if (boot.life.over) return;
        if (boot.instances.get(uuid) !== instance) {
          reject(this.#failed(name, 'The domain was destroyed while it started.'));
          return;
        }
        this.run(instance);
        resolve();
      });
    });
    await Promise.race([coming, cancelledBy(signal)]);
  }

  /** The guest runs from now on. */
  run(instance: Instance): void {
    const { clock, boot, tell, onChange } = this.#options;
    instance.state = 'running';
    instance.runningSince = clock.now();
    instance.run = { host: boot.host, bootId: boot.id, from: clock.now() };
    instance.guest.rolledBackTo = undefined;
    instance.guest.runs.push(instance.run);
    tell(`${instance.guest.name} runs`);
    if (this.#options.guests.storageFull) instance.stalled = true;
    onChange();
  }

  /** The storage is full, so all running guests on this host are paused at their next write. */
  stallAll(): void {
    const { boot, tell, onChange } = this.#options;
    for (const instance of boot.instances.values()) {
      // A guest that an admin has paused writes nothing.
      if (instance.state !== 'running' || isSuspended(instance)) continue;
      instance.stalled = true;
      tell(`${instance.guest.name} is paused: its storage is full`);
    }
    onChange();
  }

  pause(uuid: string): void {
    const { boot, tell, onChange } = this.#options;
    const instance = boot.instances.get(uuid);
    if (instance?.state !== 'running' || isSuspended(instance)) return;
    instance.paused = true;
    tell(`${instance.guest.name} is paused`);
    onChange();
  }

  /** The guest writes immediately, so it continues only if there is space. */
  resume(uuid: string): void {
    const { boot, clock, guests, tell, onChange } = this.#options;
    const instance = boot.instances.get(uuid);
    if (instance === undefined || !isSuspended(instance)) return;
    instance.paused = false;
    instance.stalled = guests.storageFull;
    if (instance.stalled) return;
    instance.runningSince = clock.now();
    tell(`${instance.guest.name} runs on`);
    onChange();
  }

  /** Resolves when the VM is confirmed to be off. */
  async off(uuid: string): Promise<void> {
    const instance = this.#options.boot.instances.get(uuid);
    if (instance === undefined) return;
    if (instance.undying) {
      throw this.#failed(instance.guest.name, 'Its process does not end: Device or resource busy.');
    }
    this.drop(instance);
    this.#options.boot.off.set(uuid, 'by-will');
    this.#options.tell(`${instance.guest.name} is off`);
    this.#options.onChange();
  }

  /** The process ends unexpectedly: a defect, a signal, or a host out of memory. */
  crash(uuid: string): void {
    const instance = this.#options.boot.instances.get(uuid);
    if (instance === undefined) return;
    this.drop(instance);
    instance.guest.bitmaps?.clear();
    this.#options.boot.off.set(uuid, 'crashed');
    this.#options.tell(`${instance.guest.name} crashes`);
    this.#options.onChange();
  }

  /** The guest shuts down a little later. */
  shutdown(uuid: string): void {
    const { clock, timing, boot } = this.#options;
    const instance = boot.instances.get(uuid);
    if (instance === undefined || instance.state !== 'running') return;
    if (instance.run !== undefined) instance.run.askedToStopAt ??= clock.now();
    if (instance.silent !== undefined) return;
    clock.after(timing.guestShutdownMs, () => {
      if (!boot.life.over && boot.instances.get(uuid) === instance) void this.off(uuid);
    });
  }

  /** Reboots the guest in the same process. Resolves when it runs. */
  async reboot(uuid: string): Promise<void> {
    const { clock, timing, boot } = this.#options;
    const instance = boot.instances.get(uuid);
    if (instance === undefined) throw new Error(`no VM ${uuid} runs on ${boot.host}`);
    await sleepOn(clock, timing.guestShutdownMs + timing.vmStartMs);
    if (boot.instances.get(uuid) !== instance || isSuspended(instance) || instance.silent !== undefined) {
      throw new MinimeError({ kind: 'timeout', message: `${instance.guest.name} has not rebooted.` });
    }
    if (instance.run !== undefined) instance.run.to = clock.now();
    this.run(instance);
  }

  /** Removes a process that has ended, for whatever reason. */
  drop(instance: Instance): void {
    const { boot, clock } = this.#options;
    boot.spent += cpuTime(instance, clock.now());
    boot.instances.delete(instance.uuid);
    const { guest } = instance;
    if (guest.holder === instance) guest.holder = guest.rival;
    if (guest.rival === instance || guest.rival === guest.holder) guest.rival = undefined;
    if (instance.run !== undefined) instance.run.to = clock.now();
  }

  /** Creates a process with the VM's disk open for writing. */
  #open({ uuid, name, memory, vcpus, disk }: Wanted, fault: 'hangs' | 'hangs-undying' | undefined): Instance {
    const { guests, boot, clock, host, tell } = this.#options;
    const guest = guests.on(disk, host.name);
    if (guest === undefined) throw this.#failed(name, `Could not open '${disk}': No such file or directory`);
    if (guest.localTo !== undefined && host.dataDisk?.stopsGuests === true)
      throw this.#failed(name, `Could not open '${disk}': Input/output error`);
    const other = guest.holder ?? guests.copiesOf(uuid).find(({ holder }) => holder !== undefined)?.holder;
    if (other !== undefined) {
      guests.doubleStarts.push({ name, on: host.name, runsOn: other.boot.host, at: clock.now() });
      tell(
        `start ${name}: ${other.guest === guest ? 'its disk is in use' : 'another copy runs'} on ${other.boot.host}`,
      );
    }
    if (guests.isLocked(disk, host.name, clock.elapsed())) {
      tell(`start ${name} refused: its disk is locked`);
      throw this.#failed(name, `Failed to get "write" lock: is another process using the image [${disk}]?`);
    }
    if (guest.disk !== disk) {
      guests.outdatedStarts.push({ name, on: host.name, at: clock.now() });
      tell(`start ${name} from an old layer of its disk`);
    }
    const taken = [...boot.instances.values()].reduce((sum, other) => sum + other.memory, host.ownMemory);
    if (taken + memory > host.memory) {
      tell(`start ${name} fails: out of memory`);
      throw this.#failed(name, 'cannot set up guest memory: Cannot allocate memory');
    }
    const instance: Instance = {
      guest,
      uuid,
      boot,
      state: 'starting',
      hangs: fault !== undefined,
      undying: fault === 'hangs-undying',
      stalled: false,
      paused: false,
      migrations: 0,
      memory,
      vcpus,
      runningSince: undefined,
      run: undefined,
    };
    if (guest.holder === undefined) guest.holder = instance;
    else guest.rival = instance;
    boot.instances.set(uuid, instance);
    return instance;
  }

  #fault(name: string): 'fails' | 'hangs' | 'hangs-undying' | undefined {
    const { startFaults } = this.#options.host;
    const fault = startFaults.get(name);
    if (fault === undefined) return undefined;
    if (fault.times === undefined) return fault.kind;
    fault.times--;
    if (fault.times <= 0) startFaults.delete(name);
    // Below zero if another host has used it up.
    return fault.times < 0 ? undefined : fault.kind;
  }

  #failed(name: string, cause: string): MinimeError {
    const { host } = this.#options;
    return new MinimeError({
      kind: 'tool-failed',
      message: `${name} does not start on ${host.name}.`,
      host: host.name,
      cause,
    });
  }
}

/** Core milliseconds since the VM was started. A guest uses no more than its vCPUs. */
export function cpuTime(instance: Instance, now: number): number {
  const { guest, runningSince, vcpus } = instance;
  if (runningSince === undefined || isSuspended(instance)) return 0;
  return Math.min(guest.load.used(runningSince, now), (now - runningSince) * vcpus);
}

/** Rejects with `cancelled` once the signal is aborted. */
function cancelledBy(signal: AbortSignal | undefined): Promise<never> {
  return new Promise((_resolve, reject) => {
    const cancelled = (): void =>
      reject(new MinimeError({ kind: 'cancelled', message: 'The start was given up; it may still go on.' }));
    if (signal?.aborted === true) cancelled();
    else signal?.addEventListener('abort', cancelled, { once: true });
  });
}
