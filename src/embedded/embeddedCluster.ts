import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join, posix } from 'node:path';
import type { HostConfig } from '../contract/host-api/manifest.ts';
import { shutDownHost } from '../host/actions/shutdown/shutdown.ts';
import { needsPledges } from '../host/cluster/survey/pledges.ts';
import { withdrawPledge } from '../host/store/pledging.ts';
import { routeFiles } from '../host/util/files.ts';
import type { EmbeddedClusterOptions } from './clusterOptions.ts';
import { EmbeddedEngine } from './engine/embeddedEngine.ts';
import { EsxiWorld } from './esxi/esxiWorld.ts';
import { patienceInShutdown, patienceOf } from './files/diskPatience.ts';
import { HostFiles } from './files/hostFiles.ts';
import { storable, WorldFolders } from './files/worldFolders.ts';
import { HostAgents } from './hostAgents.ts';
import { clusterIdOf, singleHostConfig } from './hostConfig.ts';
import { hostProgram } from './hostProgram.ts';
import { Installations } from './installations.ts';
import { BareHosts } from './linux/bareHosts.ts';
import { agentUnit } from './linux/hostSystem.ts';
import { resourceAgents } from './resourceAgent.ts';
import { sleepOn } from './time/worldClock.ts';
import { withoutAddress } from './world/backupMachine.ts';
import { Boot } from './world/boot.ts';
import { describedHost, describedVm } from './world/described.ts';
import type { Domain } from './world/domains.ts';
import type { EmbeddedHost } from './world/embeddedHost.ts';
import { createDisks } from './world/guestDisks.ts';
import { Guests } from './world/guests.ts';
import { Heartbeats } from './world/heartbeats.ts';
import type { Program } from './world/life.ts';
import { MovingLoad } from './world/load.ts';
import { linkCount, Network } from './world/network.ts';
import { Power } from './world/power.ts';
import { isShared, localFolder, newDisk, type SharedDisk, sharedFolder } from './world/sharedStorage.ts';

/** For VMs restored as a copy, in percent of one core. */
const restoredLoad = 20;

/** Several hosts in one process. The host program runs on them as on real ones. */
export class EmbeddedCluster {
  readonly options: EmbeddedClusterOptions;
  readonly hosts = new Map<string, EmbeddedHost>();
  readonly disks = new Map<string, SharedDisk>();
  readonly network = new Network();
  readonly guests: Guests = new Guests((path, host) => this.#hasFile(path, host));
  readonly esxi: EsxiWorld;
  readonly engine: EmbeddedEngine;
  readonly heartbeats: Heartbeats;
  readonly agents: HostAgents;
  readonly hostFiles: HostFiles;
  readonly folders: WorldFolders;
  /** The systems of its hosts, if they come without high availability. */
  readonly bare: BareHosts | undefined;
  readonly installations: Installations;
  readonly madeAt: number;
  readonly shuttingDown = new WeakSet<Boot>();
  readonly #afterStop = new WeakMap<Boot, 'start' | 'stay'>();
  readonly #clusterKey: Buffer;
  readonly #powers = new Map<Boot, Power>();
  readonly #route: { stop(): void };
  #programs = 0;

  constructor(options: EmbeddedClusterOptions) {
    this.options = options;
    const { description, clock, timing, files, folder } = options;
    this.madeAt = clock.now();
    this.installations = new Installations(description);
    this.#clusterKey = createHash('sha256').update(`embedded ${description.name}`).digest();
    for (const described of description.hosts) {
      const host = describedHost(described, description.seed);
      this.hosts.set(host.name, host);
      this.disks.set(host.name, newDisk(folder, host.name));
    }
    for (const described of description.vms) {
      const { guest, domain } = describedVm(described, description.seed);
      this.guests.add(guest);
      this.host(described.host).domains.set(guest.uuid, domain);
    }
    this.esxi = new EsxiWorld({
      diskBytes: options.diskBytes,
      clock,
      tell: (host, text) => this.tell(host, text),
      onChange: () => options.onChange?.(),
    });
    this.bare = description.bare ? new BareHosts([...this.hosts.keys()], clock) : undefined;
    this.folders = new WorldFolders(files, folder);
    this.hostFiles = new HostFiles({
      files,
      viewRoot: join(folder, 'programs'),
      hostsFolder: join(folder, 'hosts'),
      disks: this.disks,
      onDiskWritten: (...written) => options.onDiskWritten?.(...written),
    });
    this.#route = routeFiles(join(folder, 'programs'), this.hostFiles);
    this.agents = new HostAgents({
      clock,
      program: (boot) => this.program(boot),
      configOf: (host) => this.installations.of(host)?.config,
      tell: (host, text) => this.tell(host, text),
    });
    this.engine = new EmbeddedEngine({
      clock,
      timing,
      hosts: [...this.hosts.keys()].filter((name) => this.installations.servesCluster(name)),
      connected: (a, b) => this.network.connected(a, b),
      linkUp: (link, a, b) => this.network.linkUp(link, a, b),
      links: linkCount,
      reachesWitness: description.witness === true ? (host) => this.network.reachesWitness(host) : undefined,
      isDiskless: description.sharesNothing === true,
      configured: () => this.bare?.configured ?? true,
      fencingWorks: (host) => this.host(host).fencing === 'works',
      poison: (host) => this.#poison(host),
      tell: (text) => this.tell('', text),
      resources: resourceAgents(this),
    });
    const runsSbd = (boot: Boot): boolean => this.engine.hasPacemaker(boot);
    this.heartbeats = new Heartbeats({
      clock,
      hosts: this.hosts,
      runsSbd,
      installations: this.installations,
    });
  }

  /** Creates its folders, and the disks of its VMs. Must be awaited once, before anything else. */
  async prepare(): Promise<void> {
    await this.folders.prepare(this.hosts.keys(), this.disks.values());
    if (this.options.storage === undefined) return;
    for (const name of this.hosts.keys()) await mkdir(this.at(localFolder, name), { recursive: true });
    await createDisks(
      { guests: this.guests, at: (path, host) => this.at(path, host) },
      this.options.diskBytes,
    );
  }

  /** Stops everything in the cluster. Its files stay. */
  close(): void {
    for (const { boot } of this.hosts.values()) boot?.life.end();
    this.#route.stop();
  }

  host(name: string): EmbeddedHost {
    const host = this.hosts.get(name);
    if (host === undefined) throw new Error(`no host is called ${name}`);
    return host;
  }

  /** Does nothing if the host is on. */
  powerOn(name: string): void {
    const host = this.host(name);
    host.plugged = true;
    if (host.boot?.life.over === false) return;
    this.tell(name, 'is switched on');
    this.#boot(host, this.options.clock.now());
  }

  /** `kernelAt`: when its kernel booted, in Unix milliseconds. */
  #boot(host: EmbeddedHost, kernelAt: number): void {
    const { clock, timing, files, folder } = this.options;
    const { name } = host;
    const boot = new Boot(name, ++host.boots, kernelAt);
    host.boot = boot;
    if (host.engineHeld === 'until-boot') host.engineHeld = undefined;
    clock.after(timing.bootMs, () => {
      if (boot.life.over) return;
      this.guests.locks.release(name);
      void files.mkdir(join(folder, 'hosts', name, 'run', boot.id), { recursive: true });
      this.bare?.system(name).onBoot(boot);
      const installed = this.installations.of(name);
      if (this.bare?.system(name).enabled.has(agentUnit) ?? installed?.hasUnits === true)
        this.agents.start(boot);
      if (this.bare?.startsEngine(name) ?? true) this.startEngine(boot);
      boot.booted = true;
      this.options.onBooted?.(boot);
      this.options.onChange?.();
      for (const domain of host.domains.values()) {
        if (domain.autostart)
          void this.program(boot)
            .host.hypervisor.start(domain.uuid)
            .catch(() => undefined);
      }
    });
  }

  /** Does nothing if these parts are running, the engine is held, or the host has none. */
  startEngine(boot: Boot, parts: 'membership' | 'all' = 'all'): void {
    if (this.host(boot.host).engineHeld !== undefined || this.installations.of(boot.host)?.hasEngine !== true)
      return;
    // systemd lets a start wait for a stop that has begun.
    if (this.#afterStop.has(boot)) this.#afterStop.set(boot, 'start');
    else if (!boot.engineUp) this.engine.join(boot, parts);
    else if (boot.isPacemakerStopped && parts === 'all') this.engine.startPacemaker(boot);
  }

  /** Stops the engine cleanly, as for an update. */
  async stopEngine(boot: Boot, parts: 'pacemaker' | 'all' = 'all'): Promise<void> {
    if (!boot.engineUp) return;
    this.#afterStop.set(boot, 'stay');
    const mustWithdraw =
      needsPledges(this.installations.of(boot.host)?.config) && this.installations.servesCluster(boot.host);
    if (mustWithdraw && !boot.isPacemakerStopped) {
      boot.stoppedEngineOf = boot.engineSince;
      await Promise.race([withdrawPledge(this.program(boot).host), boot.ended]);
      if (boot.life.over) return;
    }
    await (parts === 'all' ? this.engine.leave(boot) : this.engine.stopPacemaker(boot));
    this.engine.notifyWatchers();
    this.heartbeats.disarms(boot);
    const isToStart = this.#afterStop.get(boot) === 'start';
    this.#afterStop.delete(boot);
    if (isToStart && !boot.life.over) this.startEngine(boot);
  }

  /** Cuts the power of a host, which stays off until it is switched on. */
  kill(name: string): void {
    this.host(name).plugged = false;
    this.#die(name, 'loses its power');
  }

  get id(): string {
    const [first = ''] = this.hosts.keys();
    const deployed = this.bare?.system(first).config();
    return deployed?.clusterId ?? clusterIdOf(this.options.description.name);
  }

  /** The configuration that the host program of this host reads. */
  configOf(host: string): HostConfig {
    const deployed = this.bare?.system(host).config();
    return deployed ?? this.installations.of(host)?.config ?? singleHostConfig(host, host);
  }

  clusterKeyOf(host: string): Buffer {
    return this.bare?.system(host).clusterKey() ?? this.#clusterKey;
  }

  async shutDown(name: string): Promise<void> {
    if ((await this.#stop(name, 'begins to shut down')) === undefined) return;
    this.host(name).plugged = false;
    this.#die(name, 'is off');
  }

  async reboot(name: string): Promise<void> {
    if ((await this.#stop(name, 'begins to reboot')) === undefined) return;
    this.#die(name, 'is down for its reboot');
    this.powerOn(name);
  }

  /** Like `systemctl soft-reboot`: everything restarts except the kernel. */
  async softReboot(name: string): Promise<void> {
    const boot = await this.#stop(name, 'begins a soft reboot');
    if (boot === undefined) return;
    this.#die(name, 'restarts its userspace');
    this.#boot(this.host(name), boot.at);
  }

  /**
   * Stops a host cleanly: the host program handles its VMs, the remaining guests shut down, and the engine leaves.
   * Undefined if the host was off, died meanwhile, or is stopping already: systemd stops each unit once.
   */
  async #stop(name: string, how: string): Promise<Boot | undefined> {
    const { clock, timing } = this.options;
    const { boot } = this.host(name);
    if (boot === undefined || this.shuttingDown.has(boot)) return undefined;
    this.tell(name, how);
    this.shuttingDown.add(boot);
    if (this.installations.servesCluster(name)) {
      await this.agents.of(boot)?.leave();
      await shutDownHost(this.program(boot, patienceInShutdown(clock)).host);
    } else await this.agents.stop(boot);
    const power = this.powerOf(boot);
    for (const uuid of boot.instances.keys()) power.shutdown(uuid);
    if (boot.instances.size > 0) await sleepOn(clock, timing.guestShutdownMs + 1);
    if (boot.engineUp) await this.engine.leave(boot);
    return boot.life.over ? undefined : boot;
  }

  /** Reboots the host, whatever state it is in. */
  reset(name: string): void {
    if (this.host(name).boot === undefined) return;
    this.#die(name, 'is reset');
    if (this.host(name).plugged) this.powerOn(name);
  }

  /** A host whose kernel hangs is reset by its watchdog. One without SBD runs on. */
  #poison(name: string): void {
    const { boot } = this.host(name);
    if (boot?.booted === true && !this.heartbeats.isArmed(boot)) {
      this.tell(name, 'runs on: no SBD takes its poison pill');
      return;
    }
    this.reset(name);
    if (boot?.booted === true) this.heartbeats.stoppedLongAgo(name);
  }

  /** The kernel of the host hangs. The host does not respond again until fencing reboots it. */
  crash(name: string): void {
    this.#die(name, 'crashes');
    // The host is not off: a reset boots it again.
    const host = this.host(name);
    host.boot = new Boot(name, ++host.boots, this.options.clock.now());
    host.boot.life.end();
  }

  /** Starts a program on a host, with its own life and view of the files. */
  program(boot: Boot, patience = patienceOf(boot, this.options.clock)): Program {
    return hostProgram(this, boot, `${boot.id}-${++this.#programs}`, patience);
  }

  powerOf(boot: Boot): Power {
    const { clock, timing } = this.options;
    let power = this.#powers.get(boot);
    if (power === undefined) {
      power = new Power({
        clock,
        timing,
        guests: this.guests,
        host: this.host(boot.host),
        boot,
        tell: (text) => this.tell(boot.host, text),
        onChange: () => this.vmsChanged(boot),
      });
      this.#powers.set(boot, power);
    }
    return power;
  }

  /** Notifies all programs that watch the hypervisor of this host. */
  vmsChanged(boot: Boot): void {
    for (const listener of [...boot.hypervisorListeners]) listener({ kind: 'changed' });
    this.options.onChange?.();
  }

  /** The disk of a restored VM is not known to the guests yet. */
  adoptDisk({ uuid, name, spec }: Domain, host: string): void {
    const source = spec.disks[0]?.source;
    if (source?.kind !== 'file') return;
    const load = (): MovingLoad => new MovingLoad(this.options.description.seed, name, restoredLoad);
    this.guests.adopt(source.path, host, { uuid, name }, load);
  }

  /** Real path of a file on the shared storage, on the backup machine, or on the disk of this host. */
  at(path: string, host = ''): string {
    const { storage = '' } = this.options;
    const plain = storable(posix.resolve('/', withoutAddress(path).replaceAll('\\', '/')));
    return isShared(plain)
      ? join(storage, plain.slice(sharedFolder.length))
      : join(storage, '.hosts', host, plain);
  }

  #hasFile(path: string, host?: string): boolean {
    if (this.guests.deleted.has(path)) return false;
    if (this.options.storage !== undefined) return existsSync(this.at(path, host));
    return isShared(path) || this.guests.all().some(({ disk, localTo }) => disk === path && localTo === host);
  }

  /** True if a message from one host can reach the other now. */
  reaches(from: Boot, to: string): boolean {
    const { boot } = this.host(to);
    if (boot === undefined || from.life.over) return false;
    // Does not depend on the cluster engine of either host.
    return boot.booted && this.network.hears(to, from.host) && this.installations.mayCall(from.host, to);
  }

  tell(host: string, text: string): void {
    this.options.onEvent({ at: this.options.clock.elapsed(), host, text });
    this.options.onChange?.();
  }

  #die(name: string, how: string): void {
    const host = this.host(name);
    const { boot } = host;
    if (boot === undefined) return;
    this.tell(name, how);
    const power = this.powerOf(boot);
    this.heartbeats.stops(name);
    for (const instance of [...boot.instances.values()]) {
      this.guests.locks.leave(instance.guest, name, this.options.clock.elapsed());
      power.drop(instance);
    }
    this.#powers.delete(boot);
    host.boot = undefined;
    boot.life.end();
  }
}
