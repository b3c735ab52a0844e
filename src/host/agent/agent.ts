import { join } from 'node:path';
import { coalesce } from '../../util/queue.ts';
import { pause } from '../../util/time.ts';
import { minuteMs } from '../../util/units.ts';
import { runMoves } from '../actions/migration/mover.ts';
import { SelfTestSchedule } from '../actions/self-test/schedule.ts';
import { takeOrderFromEngine } from '../actions/shutdown/orderThroughEngine.ts';
import { BackupScheduler } from '../backup/schedule/scheduler.ts';
import { LoadLog } from '../cluster/load/loadLog.ts';
import { bringDocuments } from '../cluster/policy/keptDocuments.ts';
import { forgetAnnounced } from '../cluster/run-files/announced.ts';
import { setFlag } from '../cluster/run-files/flags.ts';
import { dropRequest, readRequests } from '../cluster/run-files/moveRequests.ts';
import { readSiteStop } from '../cluster/run-files/siteStop.ts';
import { isStartingVms } from '../cluster/run-files/starting.ts';
import type { StatusFile } from '../cluster/run-files/statusFile.ts';
import {
  standbyStatusName,
  type VmwareStatus,
  vmwareStatusFile,
  vmwareStatusName,
} from '../cluster/run-files/vmwareStatus.ts';
import { EngineQuestions } from '../cluster/survey/throughEngine.ts';
import { failover } from '../failover/kvm/failover.ts';
import { rejoin } from '../failover/kvm/rejoin.ts';
import { StraySweeper } from '../failover/stale-definitions/straySweeper.ts';
import type { Host } from '../host.ts';
import type { Hypervisor } from '../ports/hypervisor.ts';
import type { Watch } from '../ports/watch.ts';
import { TrialScheduler } from '../protection/trials/scheduler.ts';
import { epochsOf } from '../store/register/entryFiles.ts';
import { removeUnfinished } from '../util/atomicFile.ts';
import { mkdir, rm, watchFolder } from '../util/files.ts';
import { namesIn } from '../util/filesIfThere.ts';
import { keepVmware } from '../vmware/keepVmware.ts';
import { KeeperStandby } from '../vmware/standby.ts';
import { watchLosses } from './failoverAhead.ts';
import { heldHomesFolder } from './heldHomes.ts';
import { HomeSupervisor } from './homeSupervisor.ts';
import { OwnListSender } from './ownListSender.ts';
import { PeriodicLoop } from './periodicLoop.ts';
import { regularSync } from './regularSync.ts';
import { ReplicaWatch } from './replicaWatch.ts';
import { RetryLoop } from './retryLoop.ts';
import { SiteStopper } from './siteStopper.ts';
import { vmsLeftOffReport } from './vmsLeftOff.ts';
import { withoutAgent } from './waitsFor.ts';
import { beginWatches } from './watches.ts';

export interface AgentOptions {
  host: Host;
  /**
   * The same host, but it may answer from its last known state, which is enough to see what is due. Defaults
   * to `host`.
   */
  cachedHost?: Host;
  /** Node name of this host. */
  self: string;
  /** Calls its listener when VMs change. */
  watch: Hypervisor['watch'];
  /** Called with a log line whenever a loop begins or ends. */
  tell: (text: string) => void;
  /**
   * Ends this process at once because a loop hangs: another host may be about to continue that loop. systemd
   * starts a new agent, which continues from the journals.
   */
  die: (why: string) => void;
}

/** Runs everything that Minime does on a host: starts and stops loops, and retries those that failed. */
export class Agent {
  readonly #options: AgentOptions;
  readonly #sync: PeriodicLoop;
  readonly #ownList: OwnListSender;
  readonly #standby: KeeperStandby;
  readonly #selfTests: SelfTestSchedule | undefined;
  readonly #moves: RetryLoop;
  readonly #replicas: ReplicaWatch;
  readonly #siteStop: SiteStopper;
  readonly #noteRunning: () => Promise<void>;
  #load: PeriodicLoop | undefined;
  #backups: { scheduler: BackupScheduler; loop: PeriodicLoop } | undefined;
  #trials: { scheduler: TrialScheduler; loop: PeriodicLoop } | undefined;
  readonly #homes = new Map<string, HomeSupervisor>();
  readonly #vmwareStatus: StatusFile<VmwareStatus>;
  #watches: Watch[] = [];
  #lookouts: Watch[] = [];
  #questions: Watch | undefined;
  #hypervisorLost = false;
  #vmEvents = 0;
  #ending = false;
  #leaving = false;
  readonly #look = coalesce(() => this.#lookAtHomes());
  readonly #answer: () => Promise<void>;

  constructor(options: AgentOptions) {
    const { host, cachedHost = host, die } = options;
    this.#options = options;
    this.#vmwareStatus = vmwareStatusFile(host);
    this.#standby = new KeeperStandby(host, options.self, (state) => withoutAgent(state, host.clock.now()));
    this.#selfTests = host.selfTests && new SelfTestSchedule(host, host.selfTests);
    const strays = new StraySweeper(host);
    this.#ownList = new OwnListSender(host);
    const listing = { ...host, hypervisor: cachedHost.hypervisor };
    this.#noteRunning = coalesce(vmsLeftOffReport(listing, options.self, () => this.#vmEvents));
    this.#siteStop = new SiteStopper(host, () => [this.#replicas.look(), this.#noteRunning(), this.leave()]);
    let hasSyncFailed = false;
    this.#sync = new PeriodicLoop({
      clock: host.clock,
      run: async () => {
        // The watches normally do this. Here it makes up for a lost event.
        this.#vmEvents++;
        await this.#look();
        // To find that nothing has changed must not start several tools. While libvirt sends no events, its
        // last known state is worth nothing.
        const { hypervisor } = this.#hypervisorLost ? host : cachedHost;
        void this.#ownList.send();
        const { problems } = await regularSync({ ...host, hypervisor });
        hasSyncFailed = problems.some(({ id }) => id === 'sync-failed');
        await strays.look();
      },
      onFailure: (error) => host.log.error({ error }, 'cannot sync; retrying later'),
      firstMs: 20_000,
      everyMs: 2 * minuteMs,
      // No event says that the cause of a failure has ended, and changes are unsaved until the next sync.
      soonerMs: () => (hasSyncFailed ? 30_000 : undefined),
      // libvirt sends several events for one change.
      requestMs: 1000,
      // The VMs that a failover starts here need the processor.
      isUrgentWork: () => isStartingVms(host),
      // Each step of a sync has its own, shorter limit.
      limitMs: 15 * minuteMs,
      onStuck: () => die('a sync hangs'),
    });
    const questions = new EngineQuestions(host, (vms) => epochsOf(host, vms));
    this.#answer = coalesce(async () => {
      await questions
        .look()
        .catch((error: unknown) => host.log.info({ error }, 'cannot read the questions of other hosts'));
      await takeOrderFromEngine(host).catch((error: unknown) =>
        host.log.info({ error }, 'cannot look for an order to stop the site'),
      );
    });
    const sender = this.#kept('replication', (signal) => host.backupWork.do('replicate', {}, { signal }));
    this.#replicas = new ReplicaWatch(cachedHost, sender, () => {
      this.#sync.request();
      this.#trials?.scheduler.hurry();
      this.#trials?.loop.request();
    });
    this.#moves = this.#kept('moving', (signal) => runMoves(host, signal));
  }

  /** Continues what the previous agent left unfinished. */
  async begin(): Promise<void> {
    const { host, cachedHost = host, self, watch, die } = this.#options;
    this.#lookouts = beginWatches(host, {
      cachedHost,
      self,
      standby: this.#standby,
      replicas: this.#replicas,
      selfTests: this.#selfTests,
      noteRunning: this.#noteRunning,
      isHypervisorLost: () => this.#hypervisorLost,
      startOwnVms: () => void this.startOwnVms(),
      requestSync: () => this.#sync.request(),
      failures: () =>
        new Map(
          [...this.#homes].flatMap(([home, { failure }]) => (failure === undefined ? [] : [[home, failure]])),
        ),
      die,
    });
    // Before this host takes its quorum disk, for which the deployment waits: a cluster that has grown has its settings.
    await bringDocuments(host);
    const folder = heldHomesFolder(host);
    await mkdir(folder, { recursive: true, mode: 0o755 });
    this.#watches = [
      watchFolder(
        folder,
        () => void this.#look(),
        () => die(`${folder} can no longer be watched`),
      ),
      watch(({ kind }) => {
        this.#vmEvents++;
        if (kind !== 'changed') this.#hypervisorLost = kind === 'lost';
        this.#sync.request();
      }),
      await watchLosses(host),
      ...(await this.#ownList.watch()),
    ];
    this.#questions = host.engine.watch((what) => {
      if (what === 'state') void Promise.all([this.#answer(), this.#ownList.send()]);
    });
    // A host that has just joined may fail before it gets its quorum disk.
    if (await this.#ownList.isMissing()) this.#sync.request();
    await forgetAnnounced(host);
    // The quorum disk may have moved since the previous agent was the keeper.
    for (const name of [vmwareStatusName, standbyStatusName])
      await rm(join(host.paths.run, name), { force: true });
    await this.#look();
    void this.#answer();
    for (const folder of [host.paths.state, host.paths.history]) {
      await removeUnfinished(folder, host.clock.now()).catch((error: unknown) =>
        host.log.warn({ error }, 'cannot remove half-written files of an earlier agent'),
      );
    }
    if ((await readRequests(host)).length > 0) await this.startMoves();
    this.#beginLoadLog();
    await this.#beginBackups();
    this.#beginTrials();
    if ((await readSiteStop(host))?.isOrdered === true) await this.stopWithSite();
  }

  async startMoves(): Promise<void> {
    if (!this.#leaving) this.#moves.start();
  }

  /** Cancels all moves without waiting for those in progress. */
  async cancelMoves(): Promise<void> {
    const { host } = this.#options;
    for (const request of await readRequests(host)) await dropRequest(host, request);
    void this.#moves.stop();
  }

  /**
   * Does nothing while the quorum disk of this host is mounted elsewhere: the host that holds it looks after
   * its VMs.
   */
  async startOwnVms(): Promise<void> {
    await this.startVmsOf(this.#options.self);
  }

  async startVmsOf(home: string): Promise<void> {
    if (!this.#leaving) this.#homes.get(home)?.startAgain();
  }

  async lookAtBackups(): Promise<void> {
    await this.#backups?.scheduler.takeRequests();
    this.#backups?.loop.request();
  }

  async cancelBackupTask(id: string): Promise<void> {
    this.#backups?.scheduler.cancel(id);
  }

  async stopWithSite(): Promise<void> {
    this.#siteStop.begin();
  }

  /**
   * Called when this host shuts down and `vmcl shutdown` handles its VMs. Resolves when no VM is being moved.
   */
  async leave(): Promise<void> {
    this.#leaving = true;
    for (const loop of this.#lookouts) loop.stop();
    this.#sync.stop();
    this.#backups?.loop.stop();
    this.#trials?.loop.stop();
    // Backups stop too: a VM that is being backed up cannot be moved.
    await Promise.all([
      // That takes a while, in which the other hosts must already know that this one does not stay.
      setFlag(this.#options.host, 'leaving').catch((error: unknown) =>
        this.#options.host.log.warn({ error }, 'cannot show that this host shuts down'),
      ),
      this.#moves.stop(),
      this.#backups?.scheduler.stop(),
      this.#trials?.scheduler.stop(),
      this.#selfTests?.stop(),
    ]);
  }

  /**
   * Resolves when no loop is running except a sync, which is safe to interrupt. The next agent continues them.
   */
  async end(): Promise<void> {
    this.#ending = true;
    const stopping = this.#siteStop.end();
    if (stopping !== undefined) await stopping;
    for (const watch of [...this.#watches, ...this.#lookouts]) watch.stop();
    this.#load?.stop();
    this.#sync.stop();
    this.#backups?.loop.stop();
    this.#trials?.loop.stop();
    const homes = [...this.#homes.values()].map((each) => each.stop());
    const schedulers = [this.#backups?.scheduler, this.#trials?.scheduler, this.#selfTests].map((scheduler) =>
      scheduler?.stop(),
    );
    await Promise.all([this.#moves.stop(), this.#replicas.end(), ...schedulers, ...homes]);
    // Until then, this host may still be starting VMs, and silence would mean that it starts none.
    this.#questions?.stop();
    // An engine that hangs must not delay the next agent.
    if (!this.#leaving) await pause(this.#options.host.clock, 2000, { woken: this.#standby.end() });
  }

  #beginLoadLog(): void {
    const { host, die } = this.#options;
    const log = new LoadLog(host);
    this.#load = new PeriodicLoop({
      clock: host.clock,
      run: () => log.note(),
      // The next sample follows in a minute; charts show a gap.
      onFailure: (error) => host.log.warn({ error }, 'cannot record the load of the last minute'),
      firstMs: 5000,
      everyMs: minuteMs,
      requestMs: 1000,
      limitMs: 15 * minuteMs,
      onStuck: () => die('noting the load hangs'),
    });
  }

  async #beginBackups(): Promise<void> {
    const { host, cachedHost = host, die } = this.#options;
    const scheduler = await BackupScheduler.begin({ ...host, hypervisor: cachedHost.hypervisor });
    if (this.#ending) return;
    const loop = new PeriodicLoop({
      clock: host.clock,
      run: () => scheduler.look(),
      onFailure: (error) => host.log.error({ error }, 'cannot check for due backups; retrying'),
      // Starting VMs takes precedence.
      firstMs: minuteMs,
      everyMs: minuteMs,
      requestMs: 100,
      limitMs: 15 * minuteMs,
      onStuck: () => die('looking at backups hangs'),
    });
    this.#backups = { scheduler, loop };
  }

  #beginTrials(): void {
    const { host, die } = this.#options;
    if (this.#ending) return;
    const scheduler = new TrialScheduler(host, this.#options.cachedHost);
    const loop = new PeriodicLoop({
      clock: host.clock,
      run: () => scheduler.look(),
      onFailure: (error) => host.log.error({ error }, 'cannot run trial starts; retrying'),
      // By then, hosts that booted together have started their VMs.
      firstMs: minuteMs,
      everyMs: minuteMs,
      requestMs: 1000,
      // Each step has its own, shorter limit.
      limitMs: 15 * minuteMs,
      onStuck: () => die('a trial of a VM hangs'),
    });
    this.#trials = { scheduler, loop };
  }

  /** Runs a loop for each home host whose quorum disk is mounted here, and stops the loops of all others. */
  async #lookAtHomes(): Promise<void> {
    const { host, self } = this.#options;
    try {
      const held = await namesIn(heldHomesFolder(host));
      if (this.#ending) return;
      for (const [home, care] of this.#homes) if (!held.includes(home)) void care.stop();
      for (const home of held) {
        if (this.#homes.has(home)) continue;
        const care = new HomeSupervisor(host, home, this.#loopFor(home), this.#vmwareOf(home));
        this.#homes.set(home, care);
        // The disk may have been mounted again while its loop was stopping.
        void care.ended.then(() => {
          this.#homes.delete(home);
          void this.#look();
        });
        if (home === self) this.#sync.request();
      }
    } catch (error) {
      host.log.error({ error }, 'cannot read which quorum disks are mounted here');
    }
  }

  #loopFor(home: string): RetryLoop {
    const { host, self } = this.#options;
    return home === self
      ? this.#kept('rejoin', (signal) => rejoin(host, { signal }))
      : this.#kept(`failover of ${home}`, (signal) => failover(host, home, { signal }));
  }

  #vmwareOf(home: string): RetryLoop {
    const { host, die } = this.#options;
    return new RetryLoop({
      clock: host.clock,
      run: (signal) => keepVmware(host, home, { status: this.#vmwareStatus, signal }),
      onFailure: (error) => host.log.error({ error }, 'cannot look after the VMware hosts; retrying'),
      onStuck: () => die('looking after the VMware hosts does not end'),
    });
  }

  #kept(name: string, work: (signal: AbortSignal) => Promise<unknown>): RetryLoop {
    const { host, tell, die } = this.#options;
    return new RetryLoop({
      clock: host.clock,
      run: async (signal) => {
        tell(`${name} begins`);
        await work(signal);
        tell(`${name} ends`);
      },
      onFailure: (error) => host.log.error({ error }, `cannot finish ${name}; retrying`),
      onStuck: () => die(`${name} does not end`),
    });
  }
}
