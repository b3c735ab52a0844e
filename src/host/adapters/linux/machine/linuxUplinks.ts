import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { minuteMs } from '../../../../util/units.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { Uplinks } from '../../../ports/uplinks.ts';
import { readSysfs } from '../libvirt/guests/readSysfs.ts';

export interface UplinkPlaces {
  /** The kernel's folder of network devices. */
  devices: string;
  /** libvirt's folder of active networks. */
  networks: string;
}

/** The kernel allows no deeper stack of devices. */
const deepest = 8;
/** Only a tool knows the ports of Open vSwitch, and they rarely change. */
const switchValidMs = 5 * minuteMs;

/** The cards without a carrier. Undefined if there is a way out, or may be. */
type Dead = string[] | undefined;

/**
 * | device | is dead if |
 * |---|---|
 * | card, veth | it has no carrier, or is switched off |
 * | bond, team, VLAN, macvlan | it has no carrier, or all devices below it are dead: a bond may not monitor them |
 * | bridge, also of Open vSwitch | it has uplinks, and all are dead. Its own carrier only shows that a VM runs |
 * | network of libvirt | it is a bridge or a pool of cards, and that is dead. NAT and routes are not judged |
 * | tunnel, patch port, anything missing | never |
 */
export class LinuxUplinks implements Uplinks {
  readonly #runner: Pick<Runner, 'run'>;
  readonly #places: UplinkPlaces;
  readonly #switches = new Map<string, { at: number; ports: string[] }>();

  constructor(runner: Pick<Runner, 'run'>, places: UplinkPlaces) {
    this.#runner = runner;
    this.#places = places;
  }

  async deadCards(network: string): Promise<Dead> {
    const [, kind, name = ''] = /^(\w+) ([^/]+)$/.exec(network) ?? [];
    if (kind === 'card') return this.#device(name, 0);
    if (kind === 'bridge') return await this.#bridge(name);
    if (kind !== 'network') return undefined;
    const xml = readSysfs(join(this.#places.networks, `${name}.xml`)) ?? '';
    if (!/<forward [^>]*mode='(bridge|private|vepa|passthrough)'/.test(xml)) return undefined;
    const bridge = /<bridge name='([^'/]+)'/.exec(xml)?.[1];
    if (bridge !== undefined) return await this.#bridge(bridge);
    const pool = [...xml.matchAll(/<interface dev='([^'/]+)'/g)].map(([, card = '']) => card);
    return this.#all(pool, 0);
  }

  async #bridge(name: string): Promise<Dead> {
    if (!this.#has(name, '.') || this.#has(name, 'bridge')) return this.#device(name, 0);
    return this.#all(this.#uplinksAmong(await this.#switchPorts(name)), 0);
  }

  #device(name: string, depth: number): Dead {
    const flags = this.#read(name, 'flags');
    if (flags === undefined || depth > deepest) return undefined;
    const lower = this.#lower(name);
    if (this.#has(name, 'bridge')) return this.#all(this.#uplinksAmong(lower), depth + 1);
    // Bit 0 is IFF_UP. The kernel tells nothing about the carrier of a device that is switched off.
    const isDead = (Number(flags) & 1) === 0 || this.#read(name, 'carrier') === '0';
    return this.#all(lower, depth + 1) ?? (isDead ? [name] : undefined);
  }

  #all(names: readonly string[], depth: number): Dead {
    const each = names.map((name) => this.#device(name, depth));
    if (each.length === 0 || each.includes(undefined)) return undefined;
    return [...new Set(each.flatMap((dead) => dead ?? []))].sort();
  }

  /** Taps lead to VMs. Beside a real uplink, a veth leads to a container, and would hide that the uplink is dead. */
  #uplinksAmong(ports: readonly string[]): string[] {
    const others = ports.filter((port) => !this.#has(port, 'tun_flags'));
    const real = others.filter((port) => !this.#isVeth(port));
    return real.length > 0 ? real : others;
  }

  /** It refers to another device, but is not stacked on it, and has neither hardware nor a type. */
  #isVeth(name: string): boolean {
    const peer = this.#read(name, 'iflink');
    return (
      ![this.#read(name, 'ifindex'), '0'].includes(peer) &&
      !this.#has(name, 'device') &&
      this.#read(name, 'uevent')?.includes('DEVTYPE=') === false &&
      this.#lower(name).length === 0
    );
  }

  /** Empty if this is no bridge of Open vSwitch. */
  async #switchPorts(name: string): Promise<string[]> {
    const known = this.#switches.get(name);
    if (known !== undefined && performance.now() - known.at < switchValidMs) return known.ports;
    const ask = async (...args: string[]): Promise<string[]> => {
      const { code, stdout, stderr } = await this.#runner.run(['ovs-vsctl', '--timeout=5', ...args]);
      if (code !== 0) throw new Error(stderr);
      return stdout.split('\n').filter((line) => line !== '');
    };
    const list = async (): Promise<string[]> => {
      // The bridge of a VLAN has the uplinks of its parent.
      const [parent = name] = await ask('--', 'br-to-parent', name);
      const own = await ask('--bare', '--columns=name', 'find', 'Interface', 'type=internal');
      // The ports of VMs come and go, and one that is gone must not pass for a tunnel.
      const ports = await ask('--', 'list-ifaces', parent);
      return ports.filter((port) => !own.includes(port) && !this.#has(port, 'tun_flags'));
    };
    const ports = await list().catch(() => []);
    this.#switches.set(name, { at: performance.now(), ports });
    return ports;
  }

  #lower(name: string): string[] {
    try {
      const entries = readdirSync(join(this.#places.devices, name));
      return entries.flatMap((entry) => /^lower_(.+)$/.exec(entry)?.[1] ?? []);
    } catch {
      // The device has just gone.
      return [];
    }
  }

  #has(name: string, entry: string): boolean {
    return existsSync(join(this.#places.devices, name, entry));
  }

  #read(name: string, entry: string): string | undefined {
    return readSysfs(join(this.#places.devices, name, entry));
  }
}
