import type { BackupDiskSpec } from '../../../../contract/backups/backupDisk.ts';
import type { Fencing } from '../../../../contract/cluster/clusterState.ts';
import { refusedInPause } from '../../../../contract/cluster/pause.ts';
import type { VirtualIpSpec } from '../../../../contract/cluster/virtualIp.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import type { FenceDevices } from '../../../../contract/host-api/hostProtocol.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import type {
  ClusterEngine,
  EngineChange,
  EngineEvent,
  EngineState,
  EngineTrouble,
  FenceOptions,
} from '../../../ports/clusterEngine.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { Watch } from '../../../ports/watch.ts';
import type { CachedValue } from '../../../util/cachedValue.ts';
import { answer, hasAnswer, optional, parseConf } from './answers.ts';
import { composeState, noEngine } from './compose.ts';
import { type Configuration, factsAttribute, parseConfiguration } from './configuration.ts';
import { askWitness, countWitness } from './corosync/witnessClient.ts';
import { Documents } from './documents.ts';
import { EngineTools } from './engineTools.ts';
import { watchEngine } from './engineWatch.ts';
import { changedAt, readEvents, readEventsSince } from './events.ts';
import { fenceHost, requireOffline } from './fencing.ts';
import { engineEvents } from './happenings.ts';
import { confirmedByHand, lossFrom } from './loss.ts';
import { EngineParts } from './parts.ts';
import { BackupDisks } from './resources/backupDisks.ts';
import { askFenceDevices } from './resources/fenceDevices.ts';
import { Resources } from './resources/resources.ts';
import { VirtualIps } from './resources/virtualIps.ts';
import * as services from './services.ts';
import { doWithoutWitness, retryStartup, stopWaiting } from './startup.ts';

export interface PacemakerEngineOptions {
  runner: Runner;
  /** Returns the method chosen at deployment, from host.json. */
  fencingMethod: () => Promise<Fencing['method'] | undefined>;
  /** Log of the alert agent. */
  eventsPath: string;
  /** Path of corosync.conf, unless it is the usual one. */
  corosyncConf?: string;
}

/** Corosync, Pacemaker and SBD, controlled through their own tools. */
export class PacemakerEngine implements ClusterEngine {
  readonly #runner: Runner;
  readonly #tools: EngineTools;
  readonly #documents: Documents;
  readonly #virtualIps: VirtualIps;
  readonly #backupDisks: BackupDisks;
  readonly #fencingMethod: PacemakerEngineOptions['fencingMethod'];
  readonly #eventsPath: string;
  readonly #parts: EngineParts;
  readonly #watchers = new Set<{ onChange: (what: EngineChange) => void }>();
  /** Set while there are watchers: the answers of the tools are kept until this reports a change. */
  #events: Watch | undefined;
  /** What Corosync has logged about its links since then, until it logs more. */
  #linkLog: { since: number; text: Promise<string | undefined> } | undefined;
  /** True if a fencing may be in progress, as of the last state. */
  #awaitsFencing = true;
  /** Since when each host is gone, in Unix milliseconds. Until this program finds it online again. */
  readonly #goneSince = new Map<string, number>();

  /** What was read last of the CIB that Pacemaker has saved. */
  #saved: { cib: string; configuration: Configuration } | undefined;

  constructor({ runner, fencingMethod, eventsPath, corosyncConf }: PacemakerEngineOptions) {
    this.#eventsPath = eventsPath;
    this.#runner = runner;
    this.#fencingMethod = fencingMethod;
    this.#tools = new EngineTools(runner, corosyncConf);
    this.#documents = new Documents(runner);
    this.#virtualIps = new VirtualIps(runner);
    this.#backupDisks = new BackupDisks(runner);
    this.#parts = new EngineParts(this.#tools, this.#documents, () => changedAt(eventsPath));
  }

  async state({ fresh = false } = {}): Promise<EngineState> {
    const parts = this.#parts;
    if (fresh || this.#events === undefined) parts.outdateAll();
    const trouble: EngineTrouble[] = [];
    const text = await parts.conf.get();
    if (text === undefined) return noEngine;
    const conf = parseConf(text, trouble);
    // Begun together, because a failover waits for the answers.
    for (const part of [parts.cib, parts.stats, parts.quorum, parts.fenceHistory])
      part.get().catch(() => undefined);
    const [cmap, sbd, fencingMethod] = await Promise.all([
      answer(parts.cmap, 'corosync', trouble),
      answer(parts.sbd, 'sbd', trouble),
      this.#fencingMethod(),
    ]);
    const running = cmap !== undefined;
    if (!running) parts.forgetSbdTimes();
    const hasPacemaker = running && (await hasAnswer(parts.cib, trouble));
    const [stats, quorum, witnessClient, pacemaker, fenceHistory, configuration] = await Promise.all([
      running ? answer(parts.stats, 'corosync', trouble) : Promise.resolve(undefined),
      running ? answer(parts.quorum, 'corosync', trouble) : Promise.resolve(undefined),
      cmap?.has('quorum.device.model') === true ? optional(parts.witnessClient) : Promise.resolve(undefined),
      hasPacemaker ? answer(parts.pacemaker, 'pacemaker', trouble) : Promise.resolve(undefined),
      hasPacemaker ? answer(parts.fenceHistory, 'pacemaker', trouble) : Promise.resolve(undefined),
      hasPacemaker ? optional(parts.configuration) : Promise.resolve(undefined),
    ]);
    const state = composeState({
      conf,
      cmap,
      stats,
      quorum,
      witnessClient,
      pacemaker,
      fenceHistory: fenceHistory ?? [],
      configuration,
      poisonPills: sbd?.devices ?? [],
      watchdog: sbd?.watchdog ?? {},
      sbdTimes: sbd?.times ?? {},
      fencingMethod,
      trouble,
    });
    for (const { name, online } of state.members) if (online) this.#goneSince.delete(name);
    this.#awaitsFencing =
      fenceHistory === undefined ||
      state.members.some(
        ({ online, pacemaker: seen }) => seen?.state === 'unclean' || (!online && seen?.state !== 'offline'),
      );
    return !hasPacemaker && (await services.isHeld()) ? { ...state, isHeld: true } : state;
  }

  fence(target: string, options: FenceOptions): Promise<void> {
    return fenceHost(this.#runner, target, options);
  }

  async fenceDevices(): Promise<FenceDevices> {
    return await askFenceDevices(this.#runner, parseConfiguration(await this.#documents.cib()));
  }

  async wasFencedSince(target: string, since: number): Promise<boolean> {
    const { state, how, fencedAt } = await this.lossOf(target);
    return state === 'fenced' && how !== confirmedByHand && fencedAt !== undefined && fencedAt >= since;
  }

  async lossOf(target: string, { allowCached = false } = {}): Promise<HostLoss> {
    if (!allowCached) this.#parts.outdateMembers();
    const [state, events] = await Promise.all([
      this.state(),
      this.#tools.pacemakerStartedAt().then((startedAt) => readEventsSince(this.#eventsPath, startedAt)),
    ]);
    const isGone = state.members.some(({ name, online }) => name === target && !online);
    if (isGone && !this.#goneSince.has(target)) this.#goneSince.set(target, Date.now());
    const goneSince = this.#goneSince.get(target);
    return lossFrom(state, target, { events, goneSince });
  }

  async confirmFenced(target: string): Promise<void> {
    this.#parts.outdateAll();
    const state = await this.state();
    requireOffline(target, state);
    const confirm = () => this.#runner.must(['stonith_admin', '--confirm', target], { timeoutMs: 30_000 });
    // Same order as `pcs quorum unblock`: otherwise Pacemaker would first fence the host that it has never
    // seen.
    await confirm();
    if (state.waitsFor === target) {
      await stopWaiting(this.#runner);
      // Pacemaker may report the loss only now that it has quorum, and an earlier fencing proves nothing.
      await confirm();
    }
    this.#parts.outdateAll();
  }

  async retryStop(resource: string): Promise<void> {
    const { localNode = '' } = await this.state();
    await new Resources(this.#runner).finishStop(resource, localNode);
    this.#parts.outdateAll();
  }

  async retryStart(resource: string): Promise<void> {
    await new Resources(this.#runner).forgetFailures(resource);
    this.#parts.outdateAll();
  }

  async retryStartup(): Promise<string[]> {
    await doWithoutWitness(this.#runner, await this.state());
    return await retryStartup(this.#runner);
  }

  stopWaiting(): Promise<void> {
    return this.#changingAll(stopWaiting(this.#runner));
  }

  askWitness(isAsked: boolean): Promise<void> {
    return this.#changingAll(askWitness(this.#runner, isAsked));
  }

  countWitness(isCounted: boolean): Promise<void> {
    return this.#changingAll(countWitness(this.#runner, isCounted));
  }

  hold(parts: 'pacemaker' | 'all', { isLasting }: { isLasting: boolean }): Promise<void> {
    return this.#changingAll(services.hold(this.#runner, parts, isLasting));
  }

  cutStopShort(): Promise<void> {
    return this.#changingAll(services.cutStopShort(this.#runner));
  }

  release(): Promise<void> {
    return services.release();
  }

  startParts(parts: 'membership' | 'all'): Promise<void> {
    return this.#changingAll(services.start(this.#runner, parts));
  }

  expectVotes(expected: number): Promise<void> {
    return this.#changingAll(this.#runner.must(['corosync-quorumtool', '-e', String(expected)]));
  }

  async documents(prefix: string): Promise<Map<string, string>> {
    if (this.#events === undefined) this.#parts.outdateCib();
    const { documents } = await this.#parts.configuration
      .get()
      .catch(async (error: unknown) => (await this.#savedConfiguration()) ?? Promise.reject(error));
    return new Map([...documents].filter(([name]) => name.startsWith(prefix)));
  }

  /** Undefined unless the engine is held. */
  async #savedConfiguration(): Promise<Configuration | undefined> {
    const cib = await services.cibWhileHeld();
    if (cib === undefined) return undefined;
    if (this.#saved?.cib !== cib) this.#saved = { cib, configuration: parseConfiguration(cib) };
    return this.#saved.configuration;
  }

  createDocument(name: string, text: string): Promise<boolean> {
    return this.#changing(this.#documents.create(name, text)).catch(blameThePause);
  }

  removeDocument(name: string, text?: string): Promise<void> {
    return this.#changing(this.#documents.remove(name, text)).catch(blameThePause);
  }

  removeDocuments(prefix: string): Promise<void> {
    return this.#changing(this.#documents.removeAll(prefix)).catch(blameThePause);
  }

  addVirtualIp(spec: VirtualIpSpec): Promise<void> {
    return this.#changing(this.#virtualIps.add(spec));
  }

  moveVirtualIp(name: string, host: string): Promise<void> {
    return this.#changing(this.#virtualIps.move(name, host));
  }

  removeVirtualIp(name: string): Promise<void> {
    return this.#changing(this.#virtualIps.remove(name));
  }

  addBackupDisk(spec: BackupDiskSpec): Promise<void> {
    return this.#changing(this.#backupDisks.add(spec));
  }

  removeBackupDisk(name: string): Promise<void> {
    return this.#changing(this.#backupDisks.remove(name));
  }

  async publish(text: string): Promise<void> {
    const { localNode } = await this.state();
    if (localNode === undefined || (await this.published()).get(localNode) === text) return;
    const which = ['--type', 'nodes', '--node', localNode, '--name', factsAttribute, '--lifetime', 'forever'];
    await this.#changing(this.#runner.must(['crm_attribute', ...which, '--update', text]));
  }

  async published(): Promise<Map<string, string>> {
    if (this.#events === undefined) this.#parts.outdateCib();
    return new Map((await optional(this.#parts.configuration))?.published);
  }

  async happened(since: number): Promise<EngineEvent[]> {
    const [{ members }, noted, log] = await Promise.all([
      this.state(),
      readEvents(this.#eventsPath),
      this.#linkLogSince(since),
    ]);
    return engineEvents(since, members, noted, log);
  }

  /** May include earlier lines. Each sync asks, and the journal of a day takes long to search. */
  async #linkLogSince(since: number): Promise<string> {
    const known = this.#events === undefined ? undefined : this.#linkLog;
    const log =
      known !== undefined && known.since <= since ? known : { since, text: this.#tools.linkLog(since) };
    this.#linkLog = log;
    const text = await log.text;
    if (text === undefined && this.#linkLog === log) this.#linkLog = undefined;
    return text ?? '';
  }

  watch(onChange: (what: EngineChange) => void): Watch {
    const watcher = { onChange };
    this.#watchers.add(watcher);
    this.#events ??= this.#follow();
    return {
      stop: () => {
        this.#watchers.delete(watcher);
        if (this.#watchers.size > 0) return;
        this.#events?.stop();
        this.#events = undefined;
      },
    };
  }

  #follow(): Watch {
    const parts = this.#parts;
    const tell = (what: EngineChange): void => {
      for (const { onChange } of [...this.#watchers]) onChange(what);
    };
    const outdated = (...which: CachedValue<unknown>[]): void => {
      for (const part of which) part.invalidate();
    };
    parts.outdateAll();
    this.#linkLog = undefined;
    return watchEngine(this.#runner, {
      onMembers: () => {
        parts.outdateAll();
        this.#linkLog = undefined;
        tell('state');
      },
      onMessages: () => {
        parts.outdateCib();
        // Otherwise the log of the alert agent shows when it has changed.
        if (this.#awaitsFencing) parts.fenceHistory.invalidate();
        tell('state');
      },
      onLinks: () => {
        outdated(parts.stats);
        this.#linkLog = undefined;
        tell('links');
      },
      onWitness: () => {
        outdated(parts.quorum, parts.witnessClient);
        tell('state');
      },
      onFigures: () => {
        outdated(parts.stats, parts.conf, parts.sbd, parts.witnessClient);
        tell('figures');
      },
    });
  }

  /** No event tells of a change of the votes, or of a start of the engine. */
  async #changingAll(change: Promise<unknown>): Promise<void> {
    try {
      await change;
    } finally {
      this.#parts.outdateAll();
      for (const { onChange } of [...this.#watchers]) onChange('state');
    }
  }

  /** After a change by this host we read the CIB again without waiting for a notification. */
  async #changing<T>(change: Promise<T>): Promise<T> {
    try {
      return await change;
    } finally {
      this.#parts.outdateCib();
    }
  }
}

/** Pacemaker's tools only say that they cannot connect, which would send an admin looking for a fault. */
async function blameThePause(error: unknown): Promise<never> {
  const isDown = error instanceof MinimeError && error.kind === 'unreachable';
  throw isDown && (await services.isHeld())
    ? new MinimeError({ ...refusedInPause, kind: 'unreachable' })
    : error;
}
