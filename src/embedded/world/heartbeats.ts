import { type Beat, type Heard, stoppedAfterMs } from '../../contract/cluster/heartbeats.ts';
import { vmMark } from '../../host/util/vmMark.ts';
import type { WorldClock } from '../time/worldClock.ts';
import type { Boot } from './boot.ts';
import type { EmbeddedHost } from './embeddedHost.ts';
import { sharedFolder } from './sharedStorage.ts';

export interface HeartbeatsOptions {
  clock: WorldClock;
  hosts: ReadonlyMap<string, EmbeddedHost>;
  installations: { knownTo(host: string): string[]; servesCluster(host: string): boolean };
  runsSbd: (boot: Boot) => boolean;
}

const place = `${sharedFolder}/images`;

/** What `resources/host/bin/heartbeat` writes and reads, and what goes through serial cables. */
export class Heartbeats {
  readonly #options: HeartbeatsOptions;
  /** Of hosts that no longer write. `since`: by `clock.elapsed`. */
  readonly #last = new Map<string, { beat: Beat; since: number }>();
  /** Hosts that do not reach the shared folder. */
  readonly #cutOff = new Set<string>();
  /** By UUID. Each host hears every VM of the cluster every few seconds. */
  readonly #marks = new Map<string, string>();
  readonly cables: (readonly string[])[] = [];

  constructor(options: HeartbeatsOptions) {
    this.#options = options;
  }

  /** Call this just before the host dies. */
  stops(host: string): void {
    const boot = this.#writer(host);
    if (boot !== undefined)
      this.#last.set(host, { beat: this.#beat(boot), since: this.#options.clock.elapsed() });
  }

  /** A real host takes its poison pill at the start of the fencing, an embedded one at the end. */
  stoppedLongAgo(host: string): void {
    const last = this.#last.get(host);
    if (last !== undefined) last.since -= stoppedAfterMs;
  }

  /** `heartbeat disarm`, in the stop of SBD, writes a beat even if the service has stopped. */
  disarms(boot: Boot): void {
    if (boot.life.over || this.#cutOff.has(boot.host) || boot.instances.size === 0) return;
    this.#last.set(boot.host, { beat: this.#beat(boot), since: this.#options.clock.elapsed() });
  }

  /** Its file is deleted. */
  forget(host: string): void {
    this.#last.delete(host);
  }

  cutOff(host: string): void {
    this.stops(host);
    this.#cutOff.add(host);
  }

  reconnect(host: string): void {
    this.#cutOff.delete(host);
  }

  /** True if SBD runs. While VMs run, its stop waits until the heartbeat can tell of it. */
  isArmed(boot: Boot): boolean {
    if (this.#options.runsSbd(boot)) return true;
    const isPromised = this.#last.get(boot.host)?.beat.canBeFenced === true;
    return isPromised && this.#cutOff.has(boot.host) && boot.engineSince > 0 && boot.instances.size > 0;
  }

  heardBy(reader: string): Heard[] {
    const peers = this.cables.flatMap((ends) => (ends.includes(reader) ? ends : []));
    return [
      ...this.#options.installations.knownTo(reader).map((host) => this.#onStorage(reader, host)),
      ...peers.filter((host) => host !== reader).map((host) => this.#onCable(host)),
    ];
  }

  #onStorage(reader: string, host: string): Heard {
    const where = { host, via: 'storage', place } as const;
    if (this.#cutOff.has(reader)) return { ...where, state: 'unreadable', cause: 'It does not answer.' };
    const boot = this.#writer(host);
    if (boot !== undefined) return { ...where, state: 'beating', last: this.#beat(boot) };
    const last = this.#last.get(host);
    if (last === undefined) return { ...where, state: 'missing' };
    const isOver = this.#options.clock.elapsed() - last.since >= stoppedAfterMs;
    return { ...where, state: isOver ? 'stopped' : 'beating', last: last.beat };
  }

  #onCable(host: string): Heard {
    const where = { host, via: 'serial', place: '/dev/ttyS1' } as const;
    const boot = this.#running(host);
    if (boot === undefined) return { ...where, state: 'stopped' };
    return { ...where, state: 'beating', last: { at: this.#options.clock.now(), vms: boot.instances.size } };
  }

  #running(host: string): Boot | undefined {
    const boot = this.#options.hosts.get(host)?.boot;
    return boot?.booted === true && !boot.life.over && this.#options.installations.servesCluster(host)
      ? boot
      : undefined;
  }

  #writer(host: string): Boot | undefined {
    return this.#cutOff.has(host) ? undefined : this.#running(host);
  }

  #beat(boot: Boot): Beat {
    const uuids = [...new Set([...boot.instances.keys(), ...boot.arriving.keys()])];
    const { clock, runsSbd } = this.#options;
    return {
      at: clock.now(),
      vms: uuids.length,
      canBeFenced: runsSbd(boot),
      marks: uuids.map((uuid) => this.#markOf(uuid)),
    };
  }

  #markOf(uuid: string): string {
    const known = this.#marks.get(uuid);
    if (known !== undefined) return known;
    const mark = vmMark(uuid);
    this.#marks.set(uuid, mark);
    return mark;
  }
}
