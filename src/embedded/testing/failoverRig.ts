import { onTestFinished } from 'vitest';
import type { FailoverRecord } from '../../contract/cluster/failover.ts';
import { initialPolicy, type Policy } from '../../contract/cluster/policy.ts';
import type { Finding } from '../../contract/finding.ts';
import { FileHomeDisk } from '../../host/cluster/quorum-disk/fileHomeDisk.ts';
import type { HomeDisk } from '../../host/cluster/quorum-disk/homeDisk.ts';
import type { JournalEvent } from '../../host/cluster/quorum-disk/journalEvents.ts';
import type { DiskKey } from '../../host/cluster/quorum-disk/signedFile.ts';
import { setFlag } from '../../host/cluster/run-files/flags.ts';
import type { FailoverWorld } from '../../host/failover/kvm/model/deps.ts';
import { worldOf } from '../../host/failover/kvm/world.ts';
import type { Host } from '../../host/host.ts';
import { sync } from '../../host/protection/sync/sync.ts';
import { GiB } from '../../util/units.ts';
import { diskOf, setStartFault } from '../breakage.ts';
import { clusterDescriptionSchema } from '../description.ts';
import { EmbeddedCluster } from '../embeddedCluster.ts';
import { MemoryFiles, routeToMemory } from '../files/memoryFiles.ts';
import { labTiming, type Timing } from '../timing.ts';
import { describedVm } from '../world/described.ts';
import type { EmbeddedHost, StartFault } from '../world/embeddedHost.ts';
import type { Life } from '../world/life.ts';
import { bootOf, isUp } from './consoleCall.ts';
import { hostsRunning } from './copies.ts';
import { VirtualClock } from './virtualClock.ts';

interface VmOptions {
  off?: boolean;
  /** In bytes. */
  memory?: number;
  local?: boolean;
  /** Seconds until its guest agent answers. */
  agent?: number;
}

/**
 * Embedded hosts without agents, for tests that run a failover themselves, to stop it or to step in at an exact point.
 * Everything else is as in a scenario, but the engine is quick.
 */
export class FailoverRig {
  readonly clock = new VirtualClock();
  /** May be changed at any time. */
  readonly timing: Timing = { ...labTiming, bootMs: 100, joinMs: 100, detectionMs: 100, fencingMs: 100 };
  readonly cluster: EmbeddedCluster;
  policy: Policy = {
    ...initialPolicy,
    thresholds: { cluster: { minFreeMemory: GiB, maxCpuPercent: 90 }, hosts: {}, overCpu: 'start' },
    // Low, so that a handful of VMs reaches the limit.
    failover: { ...initialPolicy.failover, startsPerHost: 2 },
  };
  /** What the failovers have saved and shown last. */
  readonly records = new Map<string, FailoverRecord>();
  shown: readonly Finding[] = [];
  /** Awaited before a failover writes a line to a journal, and again once it is there. */
  onAppend: (event: JournalEvent, when: 'before' | 'after') => unknown = () => undefined;
  readonly #unshown: string[] = [];
  readonly #route: { stop(): void };
  #hasAgents = true;

  private constructor(hosts: number) {
    const files = new MemoryFiles(() => this.clock.now());
    this.#route = routeToMemory('/embedded/quorum-disks', files);
    this.cluster = new EmbeddedCluster({
      description: clusterDescriptionSchema.parse({
        hosts: Array.from({ length: hosts }, (_, index) => ({
          name: `n${index + 1}`,
          memory: 64,
          cores: 64,
          cpu: 0,
        })),
        vms: [],
      }),
      clock: this.clock,
      timing: this.timing,
      files,
      folder: '/embedded',
      version: '0',
      onEvent: () => undefined,
      onLog: () => undefined,
      onBooted: (boot) => (this.#hasAgents ? undefined : this.cluster.agents.mask(boot)),
    });
  }

  /**
   * Hosts n1, n2, …, which have rejoined. They last until the test ends, or starts another rig. `voters`: further hosts
   * without room for VMs, which keep the quorum when several fail.
   */
  static async start(hosts: number, voters = 0): Promise<FailoverRig> {
    const rig = new FailoverRig(hosts + voters);
    onTestFinished(() => {
      rig.cluster.close();
      rig.#route.stop();
    });
    const { cluster } = rig;
    await cluster.prepare();
    for (const [index, host] of [...cluster.hosts.values()].entries()) {
      if (index >= hosts) host.memory = 1;
      host.ownMemory = 0;
      cluster.powerOn(host.name);
    }
    await rig.pass(3000);
    rig.#hasAgents = false;
    for (const name of cluster.hosts.keys()) cluster.agents.mask(bootOf(cluster, name));
    return rig;
  }

  /** What must never happen. */
  get violations(): string[] {
    const twice = this.cluster.guests.doubleStarts.map(
      ({ name, on, runsOn }) => `${name} on ${runsOn} and ${on}`,
    );
    return [...twice, ...this.#unshown];
  }

  /** Names of the documents that last only as long as a failover. */
  get documents(): string[] {
    return this.cluster.engine.documents
      .all()
      .flatMap(([name]) => (/^(failover|drill)-/.test(name) ? name : []));
  }

  pass(ms: number): Promise<void> {
    return this.clock.runUntil(this.clock.elapsed() + ms);
  }

  async until(isSo: () => boolean): Promise<void> {
    await this.clock.runUntil(this.clock.elapsed() + 600_000, isSo);
    if (!isSo()) throw new Error(`it does not come about: ${String(isSo)}`);
  }

  /** Sets the time of day on all hosts. How long their kernels and guests have run stays the same. */
  adjustClock(ms: number): void {
    this.clock.adjust(ms);
    for (const { boot } of this.cluster.hosts.values()) {
      if (boot === undefined) continue;
      boot.at += ms;
      for (const vm of boot.instances.values()) if (vm.runningSince !== undefined) vm.runningSince += ms;
    }
  }

  host(name: string): EmbeddedHost {
    return this.cluster.host(name);
  }

  program(name: string): Host {
    return this.cluster.program(bootOf(this.cluster, name)).host;
  }

  /** Defines a VM on a host, starts it unless it is `off`, and syncs. Resolves with its UUID. */
  async vm(
    name: string,
    host: string,
    { off = false, memory = GiB, ...rest }: VmOptions = {},
  ): Promise<string> {
    const described = clusterDescriptionSchema.shape.vms.element.parse({
      name,
      host,
      memory: memory / GiB,
      cpu: 0,
      ...rest,
    });
    const { guest, domain } = describedVm(described, 1);
    if (this.cluster.guests.copiesOf(guest.uuid).length === 0) this.cluster.guests.add(guest);
    const program = this.program(host);
    await program.hypervisor.define(guest.uuid, domain.content);
    if (!off) await this.clock.until(program.hypervisor.start(guest.uuid));
    await this.clock.until(sync(program));
    return guest.uuid;
  }

  async vms(names: readonly string[], host: string): Promise<string[]> {
    const uuids: string[] = [];
    for (const name of names) uuids.push(await this.vm(name, host));
    return uuids;
  }

  nameOf(uuid: string): string {
    return this.cluster.guests.copiesOf(uuid)[0]?.name ?? uuid;
  }

  /** Hosts on which the VM runs or is being started. */
  whereIs(uuid: string): string[] {
    return hostsRunning(this.cluster, uuid);
  }

  breakStart(host: string, uuid: string, kind: StartFault['kind']): void {
    setStartFault(this.cluster, this.nameOf(uuid), host, { kind });
  }

  /** A silent host stays a member, and answers no call. */
  setSilent(host: string, isSilent: boolean): void {
    if (isSilent) this.cluster.network.closePort(host, [...this.cluster.hosts.keys()]);
    else this.cluster.network.openPort(host);
  }

  cutPower(host: string): void {
    this.cluster.kill(host);
    // By the end of a fencing of the usual length, its heartbeat would count as stopped.
    this.cluster.heartbeats.stoppedLongAgo(host);
  }

  /** Resolves when the hosts are fenced, if that works, and their quorum disks are on the first host that is up. */
  async kill(...hosts: string[]): Promise<void> {
    for (const host of hosts) this.cutPower(host);
    await this.pass(500);
  }

  /** Resolves when the host has its quorum disk back. It starts no VM. */
  async boot(host: string): Promise<void> {
    this.cluster.powerOn(host);
    await this.until(() => this.mountedOn(host) === host);
    await setFlag(this.program(host), 'rejoined');
  }

  mountedOn(home: string): string | undefined {
    const { on, state } = this.cluster.engine.groups.placement(home) ?? {};
    return state === 'started' && on?.mounts.has(home) === true && isUp(this.cluster, on.host)
      ? on.host
      : undefined;
  }

  /** All hosts but `to` lose their path to a quorum disk, at once. The engine notices that at its next look. */
  pullDisk(home: string, to?: string): void {
    const disk = diskOf(this.cluster, home);
    disk.noPathFrom = new Set([...this.cluster.hosts.keys()].filter((name) => name !== to));
    if (disk.holder?.host !== to) {
      disk.holder?.mounts.delete(home);
      disk.holder = undefined;
    }
    this.cluster.engine.groups.cleanUp();
  }

  async moveDisk(home: string, to: string): Promise<void> {
    this.pullDisk(home, to);
    await this.until(() => this.mountedOn(home) === to);
  }

  /** A quorum disk on the storage itself, wherever it is mounted and whatever its faults. */
  diskKey(home: string): DiskKey {
    const { cluster } = this;
    return {
      folder: diskOf(cluster, home).folder,
      home,
      clusterId: cluster.id,
      key: cluster.clusterKeyOf(home),
    };
  }

  disk(home: string): HomeDisk {
    return new FileHomeDisk(this.diskKey(home));
  }

  /** UUIDs of the definitions on a quorum disk. */
  async saved(home: string): Promise<string[]> {
    return (await this.disk(home).definitions()).map(({ uuid }) => uuid);
  }

  /** What a failover gets in a new process of this host, with `policy`. */
  async world(self: string): Promise<FailoverWorld & { life: Life }> {
    const { host, life } = this.cluster.program(bootOf(this.cluster, self));
    const real = await worldOf(host, 'failover');
    const watched = new WeakSet<HomeDisk>();
    let inProgress: readonly string[] = [];
    return {
      ...real,
      life,
      policy: async () => ({ policy: this.policy, problems: [] }),
      awayDisks: async () => {
        const disks = await real.awayDisks();
        for (const disk of disks.filter((each) => !watched.has(each))) watched.add(this.#watch(disk, life));
        return disks;
      },
      saveRecord: async (record) => {
        const saved = structuredClone(record);
        if (saved.times.ended === undefined && !inProgress.includes(saved.id))
          this.#unshown.push(`${self} saves ${saved.id}, and does not show it as in progress`);
        await real.saveRecord(record);
        this.records.set(saved.id, saved);
      },
      show: async (running, problems) => {
        inProgress = running;
        await real.show(running, problems);
        this.shown = problems;
      },
    };
  }

  /** In place, since a failover knows a mount by the identity of this object. */
  #watch(disk: HomeDisk, life: Life): HomeDisk {
    const real = { ...disk };
    const around = async (event: JournalEvent | undefined, write: () => Promise<void>): Promise<void> => {
      if (event !== undefined && !life.over) await this.onAppend(event, 'before');
      await write();
      if (event !== undefined) await life.receive(Promise.resolve(this.onAppend(event, 'after')));
    };
    disk.append = (line) => around(line.event, () => real.append(line));
    disk.beginJournal = (lines) => around(lines[0]?.event, () => real.beginJournal(lines));
    return disk;
  }
}
