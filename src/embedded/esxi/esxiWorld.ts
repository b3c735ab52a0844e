import type { Board } from '../../contract/vmware/board.ts';
import type { VmwareAddress } from '../../contract/vmware/vmwareAddress.ts';
import type { VmwareState } from '../../contract/vmware/vmwareState.ts';
import type { VmwareHosts } from '../../host/ports/vmware.ts';
import type { WorldClock } from '../time/worldClock.ts';
import { diskBytes } from '../world/guestDisks.ts';
import type { Caller } from './connection.ts';
import { createVm, newHost, newStore } from './create.ts';
import { type EsxiDescription, esxiDescriptionSchema } from './description.ts';
import { linkOf, use } from './files.ts';
import { catchUp } from './guest.ts';
import { boot, cutPower, setStorage } from './hostPower.ts';
import type { Link } from './link.ts';
import type { Esxi, EsxiHost, HostTraits, Store, Vm } from './model.ts';
import { vmwareHosts } from './port.ts';
import { haltIfFull, powerOn, stop } from './power.ts';
import { saveSettings } from './settings.ts';
import { takeSnapshot } from './snapshots.ts';
import { stateOf } from './state.ts';
import { defaultSwitches, defaultTiming } from './switches.ts';

interface EsxiWorldOptions {
  clock: WorldClock;
  diskBytes?: number | undefined;
  tell?: (host: string, text: string) => void;
  onChange?: () => void;
}

/** ESXi hosts in memory, and all that an admin or a disaster does to them. Hosts, datastores and VMs go by name. */
export class EsxiWorld implements Esxi {
  readonly clock: WorldClock;
  readonly diskBytes: number;
  readonly timing = { ...defaultTiming };
  readonly switches = { ...defaultSwitches };
  readonly record: Esxi['record'] = { writers: [], twoWriters: [], starts: [], lost: [], outOfSpace: [] };
  readonly hosts = new Map<string, EsxiHost>();
  readonly datastores = new Map<string, Store>();
  lastUnique = 0;
  /** Counts what happens, so that an idle world is not saved. */
  revision = 0;
  readonly #options: EsxiWorldOptions;

  constructor(options: EsxiWorldOptions) {
    this.clock = options.clock;
    this.diskBytes = options.diskBytes ?? diskBytes;
    this.#options = options;
  }

  unique(): number {
    return ++this.lastUnique;
  }

  tell(host: EsxiHost, text: string): void {
    this.#options.tell?.(host.name, text);
  }

  changed(host: EsxiHost, vm?: Vm): void {
    this.revision++;
    host.shown = undefined;
    if (vm !== undefined) vm.shown = undefined;
    this.#options.onChange?.();
  }

  /** The hosts are on at once, and the VMs run. */
  add(description: EsxiDescription): void {
    const { hosts, datastores, vms } = esxiDescriptionSchema.parse(description);
    for (const described of hosts) this.hosts.set(described.name, newHost(described, this.clock.now()));
    for (const described of datastores) {
      const store = newStore(described);
      this.datastores.set(store.name, store);
      for (const name of described.hosts ?? this.hosts.keys()) {
        const mount = { host: this.host(name), store, accessible: true, silence: undefined };
        store.mounts.push(mount);
        mount.host.mounts.push(mount);
        this.changed(mount.host);
      }
    }
    for (const described of vms) {
      const host = this.host(described.host);
      createVm(
        this,
        host,
        this.datastore(described.datastore ?? host.mounts[0]?.store.name ?? ''),
        described,
      );
    }
  }

  portFor(caller: Caller): VmwareHosts {
    return vmwareHosts(this, caller);
  }

  host(name: string): EsxiHost {
    return this.hosts.get(name) ?? missing('ESXi host', name);
  }

  datastore(name: string): Store {
    return this.datastores.get(name) ?? missing('datastore', name);
  }

  addressOf(name: string): VmwareAddress {
    const { address, hostKey, certificate } = this.host(name);
    return { name, address, sshPort: 22, apiPort: 443, hostKey, certificate };
  }

  boardOf(host: string): Board {
    return {
      agent: 'fence_ipmilan',
      address: this.host(host).boardAddress,
      user: 'admin',
      password: 'admin',
    };
  }

  /** What the host would say, even if nobody can ask it. */
  state(host: string): VmwareState {
    return stateOf(this, this.host(host));
  }

  registrations(vm: string): Vm[] {
    return [...this.hosts.values()].flatMap(({ vms }) => [...vms.values()].filter(({ name }) => name === vm));
  }

  /** The hosts on which its guest is in memory, with or without storage. */
  runsOn(vm: string): string[] {
    return this.registrations(vm).flatMap(({ run, host }) => (run?.phase === 'running' ? host.name : []));
  }

  /** Its first disk, with all that the guest has written so far, to read and write as the guest does. */
  diskOf(vm: string, index = 0): Link {
    const { run, host, config } = this.#vm(vm);
    catchUp(this, run);
    return run?.links[index] ?? linkOf(host, config?.disks[index]?.file ?? '');
  }

  set(name: string, traits: Partial<HostTraits>): void {
    const host = Object.assign(this.host(name), traits);
    if (!host.hostdHangs) for (const change of host.late.splice(0)) change();
    this.changed(host);
  }

  cutPower(host: string): void {
    cutPower(this, this.host(host));
  }

  /** Does nothing if the host is on. */
  powerOn(host: string, takesMs = this.timing.bootMs): void {
    boot(this, this.host(host), takesMs);
  }

  /** A planned stop: the guests shut down first. */
  shutDown(name: string): void {
    for (const vm of this.host(name).vms.values()) stop(this, vm, 'has shut down');
    if (!this.host(name).failsToSave) saveSettings(this.host(name));
    this.cutPower(name);
  }

  /** The guests shut down first, as a host without vCenter demands. */
  setMaintenance(name: string, on: boolean): void {
    const host = this.host(name);
    if (on) for (const vm of host.vms.values()) stop(this, vm, 'has shut down');
    host.maintenance = on;
    this.changed(host);
  }

  /** Without `datastore`: all that it shares with other hosts. */
  setStorage(name: string, accessible: boolean, datastore?: string): void {
    const host = this.host(name);
    const mounts = host.mounts.filter(({ store }) =>
      datastore === undefined ? store.mounts.length > 1 : store.name === datastore,
    );
    setStorage(this, host, mounts, accessible);
  }

  /** Others fill the datastore, or make room. */
  setFree(datastore: string, bytes: number): void {
    const store = this.datastore(datastore);
    use(this, store, store.capacity - bytes - store.used);
    haltIfFull(this, store);
  }

  startVm(vm: string, host?: string): void {
    powerOn(this, this.#vm(vm, host), 'admin');
  }

  /** From inside the guest, and at once. */
  shutDownVm(vm: string, host?: string): void {
    stop(this, this.#vm(vm, host), 'has shut down');
  }

  /** As in the Host Client. */
  powerOffVm(vm: string, host?: string): void {
    stop(this, this.#vm(vm, host), 'is powered off');
  }

  /** Its process ends, on a host that stays well. */
  crashVm(vm: string, host?: string): void {
    stop(this, this.#vm(vm, host), 'crashes');
  }

  /** An admin's own snapshot. */
  snapshot(vm: string, name: string): void {
    takeSnapshot(this, this.#vm(vm), name, { quiesce: false, admins: true });
  }

  /** While it lies, tracking misses what is written to the first disk. */
  setTrackingLies(vm: string, lies: boolean): void {
    this.diskOf(vm).disk.lies = lies;
  }

  growDisk(name: string, size: number): void {
    const vm = this.#vm(name);
    this.diskOf(name).size = size;
    this.changed(vm.host, vm);
  }

  /** Where it runs, or else where it is valid. */
  #vm(name: string, on?: string): Vm {
    const all = this.registrations(name).filter(({ host }) => on === undefined || host.name === on);
    const up = all.filter(({ host }) => host.power === 'on');
    const found = up.find(({ run }) => run !== undefined) ?? up.find(({ config }) => config !== undefined);
    return found ?? all[0] ?? missing('ESXi VM', name);
  }
}

function missing(what: string, name: string): never {
  throw new Error(`no ${what} is called ${name}`);
}
