import type { HeartbeatLink, Member, QuorumDiskPlacement } from '../../contract/cluster/clusterState.ts';
import { refusedInPause } from '../../contract/cluster/pause.ts';
import { type VirtualIpSpec, virtualIpSpecSchema } from '../../contract/cluster/virtualIp.ts';
import { MinimeError } from '../../contract/errors.ts';
import type { FenceDevices } from '../../contract/host-api/hostProtocol.ts';
import type { HostLoss } from '../../contract/host-api/survey.ts';
import { lossFrom } from '../../host/adapters/linux/pacemaker/loss.ts';
import type {
  ClusterEngine,
  EngineChange,
  EngineEvent,
  EngineState,
  FenceOptions,
} from '../../host/ports/clusterEngine.ts';
import type { Watch } from '../../host/ports/watch.ts';
import { alertsOf } from '../engine/alerts.ts';
import type { SharedDocuments } from '../engine/documents.ts';
import type { EmbeddedEngine } from '../engine/embeddedEngine.ts';
import { virtualIpDocument } from '../engine/virtualIps.ts';
import type { WallClock } from '../time/wallClock.ts';
import { sleepOn, type WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import type { Boot } from '../world/boot.ts';
import type { EmbeddedHost } from '../world/embeddedHost.ts';
import { addressOf, links, type Network } from '../world/network.ts';
import { poisonPillDisk } from '../world/sharedStorage.ts';

export interface EmbeddedClusterEngineOptions {
  clock: WorldClock;
  timing: Timing;
  boot: Boot;
  /** The alert agent of each host notes events by that host's clock. */
  wallClock: WallClock;
  hosts: readonly string[];
  clusterName: string;
  isAlone: boolean;
  /** True if SBD has only its watchdog. */
  isDiskless: boolean;
  machine: Pick<EmbeddedHost, 'engineHeld'>;
  start: (parts: 'membership' | 'all') => void;
  stop: (parts: 'pacemaker' | 'all') => Promise<void>;
  network: Network;
  engine: EmbeddedEngine;
  /** True if that host is on and its engine runs. */
  isUp: (host: string) => boolean;
  lacksAgent: (boot: Boot | undefined) => boolean;
  inMaintenance: () => boolean;
  watchdogIdentity: () => string;
}

const watchdogTimeoutS = 5;
const latencyUs = 180;
/** From a range that is reserved for documentation. */
const witnessAddress = '203.0.113.1';

/** The embedded engine from the point of view of one host. */
export class EmbeddedClusterEngine implements ClusterEngine {
  readonly #options: EmbeddedClusterEngineOptions;

  constructor(options: EmbeddedClusterEngineOptions) {
    this.#options = options;
  }

  async state(): Promise<EngineState> {
    const { boot, hosts, clusterName, engine, inMaintenance } = this.#options;
    const seen = engine.membersSeenBy(boot);
    const quorate = engine.hasQuorum(boot);
    const waitsFor = engine.waitsFor(boot);
    const hasPacemaker = engine.hasPacemaker(boot);
    const decides = quorate && hasPacemaker;
    const slots = hosts.map((host) => ({ host, message: 'clear' }));
    const { isDiskless, machine } = this.#options;
    const { expected, total, needed, witness } = engine.votesOf(boot);
    // A host that was removed while it was off still counts the hosts that it knew.
    const isListed = engine.hosts.includes(boot.host);
    const state: EngineState = {
      engine: boot.engineUp ? 'running' : 'stopped',
      transport: 'knet',
      clusterName,
      localNode: boot.host,
      quorate,
      ...(boot.engineUp && { votes: { expected: isListed ? expected : hosts.length, total, needed } }),
      members: hosts.map((name, index) => this.#member(name, index + 1, seen)),
      links: boot.engineUp ? this.#links() : [],
      fencing: {
        method: isDiskless ? 'sbd-watchdog' : 'sbd-disk',
        agents: isDiskless ? [] : ['fence_sbd'],
        enabled: hasPacemaker && !this.#options.isAlone,
        watchdog: {
          device: '/dev/watchdog',
          timeoutS: watchdogTimeoutS,
          identity: this.#options.watchdogIdentity(),
        },
        devices: isDiskless ? [] : [{ path: poisonPillDisk, readable: engine.sbd.hasDisk, slots }],
        history: engine.history.slice(0, 20),
      },
      quorumDisks: decides ? hosts.map((home) => this.#placement(home)) : [],
      virtualIps: decides ? engine.virtualIps(boot) : [],
      backupDisks: [],
      failures: decides ? [...engine.groups.failures, ...this.#missingAgents()] : [],
      trouble: [],
    };
    if (this.#options.isAlone) state.alone = true;
    if (waitsFor !== undefined) state.waitsFor = waitsFor;
    if (witness !== undefined && boot.engineUp) state.witness = { address: witnessAddress, ...witness };
    if (!hasPacemaker && machine.engineHeld !== undefined) state.isHeld = true;
    if (isDiskless && hasPacemaker) state.timing = { stonithWatchdogTimeoutS: 2 * watchdogTimeoutS };
    if (inMaintenance()) state.inMaintenance = true;
    return state;
  }

  async fence(target: string, { onProgress }: FenceOptions): Promise<void> {
    this.#mustRun();
    onProgress?.(`Asked the engine to fence ${target}.`);
    await this.#options.engine.fence(this.#options.boot, target);
  }

  async fenceDevices(): Promise<FenceDevices> {
    this.#mustRun();
    const { engine, hosts, isDiskless } = this.#options;
    if (isDiskless) return { devices: [], watchdog: true };
    const deaf = hosts.filter((host) => !engine.fencingWorks(host));
    const reason = `It does not reach ${deaf.join(', ')}.`;
    return {
      devices: [{ name: 'fence-sbd', answers: deaf.length === 0, ...(deaf.length === 0 ? {} : { reason }) }],
      watchdog: false,
    };
  }

  async wasFencedSince(target: string, since: number): Promise<boolean> {
    return this.#options.engine.wasFencedSince(target, since);
  }

  async lossOf(target: string): Promise<HostLoss> {
    const { boot, clock, wallClock, engine } = this.#options;
    if (!boot.engineUp) this.#mustRun();
    // The time of day may have been set back, or have gone on while `elapsed` waited.
    const startedAt = Math.min(boot.engineStartedAt, clock.now() - (clock.elapsed() - boot.engineSince));
    const happenings = engine.happenings.since(boot.host, startedAt - 1);
    // Corosync notices a loss after the token and the consensus, which is 1.2 tokens.
    const timing = { tokenMs: Math.ceil(this.#options.timing.detectionMs / 2.2) };
    const loss = lossFrom({ ...(await this.state()), timing }, target, {
      events: alertsOf(happenings, clock.now()),
    });
    for (const time of ['lastSeenAt', 'detectedAt', 'fencedAt'] as const)
      if (loss[time] !== undefined) loss[time] = wallClock.shownAt(loss[time]);
    return loss;
  }

  async confirmFenced(target: string): Promise<void> {
    this.#mustRun();
    this.#options.engine.confirmFenced(this.#options.boot, target);
  }

  async retryStop(resource: string): Promise<void> {
    this.#mustRun();
    this.#options.engine.groups.finishStop(resource);
  }

  async retryStart(resource: string): Promise<void> {
    this.#mustRun();
    this.#options.engine.groups.retryStart(resource);
  }

  async retryStartup(): Promise<string[]> {
    const { boot, engine } = this.#options;
    const { quorate, witness, members } = await this.state();
    if (!quorate && witness !== undefined && members.every(({ online }) => online)) engine.stopWaiting(boot);
    if (!boot.engineUp || !engine.sbd.hasFailed(boot)) return [];
    engine.sbd.begin(boot);
    engine.settle();
    return ['sbd.service'];
  }

  async stopWaiting(): Promise<void> {
    this.#options.engine.stopWaiting(this.#options.boot);
  }

  async askWitness(isAsked: boolean): Promise<void> {
    this.#options.engine.setWitnessClient(this.#options.boot, { isRunning: isAsked });
  }

  async countWitness(isCounted: boolean): Promise<void> {
    this.#options.engine.setWitnessClient(this.#options.boot, { isCounted, votesAlone: !isCounted });
  }

  async hold(parts: 'pacemaker' | 'all', { isLasting }: { isLasting: boolean }): Promise<void> {
    this.#options.machine.engineHeld = isLasting ? 'lasting' : 'until-boot';
    await this.#options.stop(parts);
    this.#tellThisHost();
  }

  /** The embedded Pacemaker stops whatever has become of the other hosts. */
  cutStopShort(): Promise<void> {
    return Promise.resolve();
  }

  async release(): Promise<void> {
    this.#options.machine.engineHeld = undefined;
  }

  async startParts(parts: 'membership' | 'all'): Promise<void> {
    const { clock, timing, start } = this.#options;
    await sleepOn(clock, timing.joinMs);
    start(parts);
    this.#tellThisHost();
  }

  async expectVotes(expected: number): Promise<void> {
    this.#options.engine.expectVotes(this.#options.boot, expected);
  }

  async documents(prefix: string): Promise<Map<string, string>> {
    if (this.#options.machine.engineHeld === undefined) this.#mustRun();
    const all = this.#options.engine.documents.of(this.#options.boot);
    const found = new Map<string, string>();
    for (const name of all.keys()) if (name.startsWith(prefix)) found.set(name, all.get(name) ?? '');
    return found;
  }

  async createDocument(name: string, text: string): Promise<boolean> {
    const documents = await this.#changed(this.#options.engine.documents);
    if (documents.has(name)) return false;
    documents.set(name, text);
    this.#tellAll();
    return true;
  }

  async removeDocument(name: string, text?: string): Promise<void> {
    const documents = await this.#changed(this.#options.engine.documents);
    if (text !== undefined && documents.get(name) !== text) return;
    if (documents.delete(name)) this.#tellAll();
  }

  async removeDocuments(prefix: string): Promise<void> {
    const documents = await this.#changed(this.#options.engine.documents);
    const names = [...documents.keys()].filter((name) => name.startsWith(prefix));
    for (const name of names) documents.delete(name);
    if (names.length > 0) this.#tellAll();
  }

  async addVirtualIp(spec: VirtualIpSpec): Promise<void> {
    if (await this.createDocument(virtualIpDocument(spec.name), JSON.stringify(spec))) return;
    throw new MinimeError({
      kind: 'conflict',
      message: `There is already a virtual IP named ${spec.name}.`,
      remedy: 'Choose another name.',
    });
  }

  async moveVirtualIp(name: string, host: string): Promise<void> {
    const documents = await this.#changed(this.#options.engine.documents);
    const spec = virtualIpSpecSchema.parse(JSON.parse(this.#virtualIp(documents, name)));
    documents.set(virtualIpDocument(name), JSON.stringify({ ...spec, preferredHost: host }));
    this.#tellAll();
  }

  async removeVirtualIp(name: string): Promise<void> {
    const documents = await this.#changed(this.#options.engine.documents);
    this.#virtualIp(documents, name);
    documents.delete(virtualIpDocument(name));
    this.#tellAll();
  }

  #virtualIp(documents: ReadonlyMap<string, string>, name: string): string {
    const text = documents.get(virtualIpDocument(name));
    if (text !== undefined) return text;
    throw new MinimeError({ kind: 'not-found', message: `There is no virtual IP named ${name}.` });
  }

  /** Not available here, and the console does not offer it. */
  async addBackupDisk(): Promise<void> {
    throw new MinimeError({
      kind: 'unsupported',
      message: 'Embedded hosts have no disks for backups.',
      remedy: 'Choose a folder below /shared.',
    });
  }

  async removeBackupDisk(): Promise<void> {
    // There are no backup disks.
  }

  async publish(text: string): Promise<void> {
    const { boot, engine } = this.#options;
    this.#mustRun();
    if (engine.published.of(boot).get(boot.host) === text) return;
    (await this.#changed(engine.published)).set(boot.host, text);
    this.#tellAll();
  }

  async published(): Promise<Map<string, string>> {
    return new Map(this.#options.engine.published.of(this.#options.boot));
  }

  async happened(since: number): Promise<EngineEvent[]> {
    this.#mustRun();
    const { engine, boot, wallClock } = this.#options;
    return engine.happenings
      .since(boot.host, since)
      .map((event) => ({ ...event, at: wallClock.shownAt(event.at) }))
      .filter(({ at }) => at > since);
  }

  watch(onChange: (what: EngineChange) => void): Watch {
    const { engineListeners } = this.#options.boot;
    const listener = (): void => onChange('state');
    engineListeners.add(listener);
    return { stop: () => void engineListeners.delete(listener) };
  }

  /** Waits as long as a change takes, then returns the documents to change. */
  async #changed(documents: SharedDocuments): Promise<Map<string, string>> {
    const { clock, timing, boot, engine, machine } = this.#options;
    if (machine.engineHeld !== undefined && !engine.hasPacemaker(boot))
      throw new MinimeError({ ...refusedInPause, kind: 'unreachable' });
    this.#mustRun();
    await sleepOn(clock, timing.documentMs);
    // A host that died meanwhile must not change anything.
    return boot.life.over ? new Map() : documents.of(boot);
  }

  #tellThisHost(): void {
    for (const listener of this.#options.boot.engineListeners) listener();
  }

  #tellAll(): void {
    this.#options.engine.notifyWatchers();
  }

  #missingAgents(): EngineState['failures'] {
    const { hosts, engine, clock, lacksAgent } = this.#options;
    return hosts.flatMap((home) => {
      const on = engine.groups.placement(home)?.on;
      if (on === undefined || !lacksAgent(on)) return [];
      const reason = `minime-agent.service does not look after the VMs of ${home}`;
      return { resource: `vmcl-agent-${home}`, operation: 'monitor', node: on.host, reason, at: clock.now() };
    });
  }

  #member(name: string, nodeId: number, seen: readonly string[]): Member {
    const { engine, boot } = this.#options;
    const online = seen.includes(name);
    const lost = engine.lossOf(boot, name).state === 'unfenced';
    const state = online ? 'online' : lost ? 'unclean' : 'offline';
    if (!engine.hasPacemaker(boot)) return { name, nodeId, online };
    return { name, nodeId, online, pacemaker: { state, dc: engine.coordinator === name } };
  }

  #links(): HeartbeatLink[] {
    const { boot, hosts, network, isUp } = this.#options;
    const others = hosts.filter((host) => host !== boot.host);
    return links.map((link) => ({
      link,
      localAddress: addressOf(hosts.indexOf(boot.host), link),
      peers: others.map((peer) =>
        isUp(peer) && network.linkUp(link, boot.host, peer)
          ? { peer, connected: true, latencyUs, latencyMaxUs: latencyUs }
          : { peer, connected: false },
      ),
    }));
  }

  #placement(home: string): QuorumDiskPlacement {
    const { groups } = this.#options.engine;
    const placement = groups.placement(home);
    const started = placement?.state === 'started' && placement.on !== undefined;
    const failure = groups.failures.findLast(({ resource }) => resource === `quorum-disk-${home}`);
    if (started) return { home, mountedOn: placement.on?.host ?? null, state: 'mounted' };
    return failure === undefined
      ? { home, mountedOn: null, state: 'stopped' }
      : { home, mountedOn: null, state: 'failed', failure: `${failure.node}: ${failure.reason}` };
  }

  #mustRun(): void {
    const { boot, engine } = this.#options;
    if (engine.hasPacemaker(boot)) return;
    throw new MinimeError({
      kind: 'unreachable',
      message: `The cluster engine does not run on ${boot.host}.`,
      host: boot.host,
    });
  }
}
