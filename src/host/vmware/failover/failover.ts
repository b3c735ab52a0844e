import { randomUUID } from 'node:crypto';
import type { Finding } from '../../../contract/finding.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { VmwareHostView } from '../../../contract/host-api/vmwareSection.ts';
import type { StopRecord } from '../../../contract/host-api/vmwareSiteStop.ts';
import type { VmwareSettings } from '../../../contract/vmware/vmwareSettings.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import type { DiskKey } from '../../cluster/quorum-disk/signedFile.ts';
import { activityWriter } from '../../cluster/run-files/activity.ts';
import { isPaused } from '../../cluster/run-files/pause.ts';
import { heldAutostarts } from '../../cluster/vmware-access/autostart.ts';
import { pendingRestarts } from '../../cluster/vmware-access/restarts.ts';
import { kvmMoves, vmwareSettings } from '../../cluster/vmware-access/settings.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import type { HostWatch } from '../hostWatch.ts';
import { inheritKeeperState } from '../keeperState.ts';
import { findSiteStop, followClock, isAwaited, noteSiteStop } from './afterSiteStop.ts';
import { Autostarts } from './autostart.ts';
import { failoverCommands, obey } from './commands.ts';
import { isUnread, readMark, readMarkAgain } from './crashes.ts';
import { decide } from './decide.ts';
import { FailureDetector } from './failureDetector.ts';
import { Fencer } from './fencer.ts';
import { failoverFindings } from './findings.ts';
import { Journal } from './journal.ts';
import { KvmOutlook } from './kvmOutlook.ts';
import { lostStateMessage } from './lostState.ts';
import { entryIn, hostsRunning, type Observation } from './observation.ts';
import { observe } from './observe.ts';
import { ReplicaOutlook } from './replicaOutlook.ts';
import { Reports } from './reports.ts';
import { StaleEntries } from './staleEntries.ts';
import { Starter } from './starter.ts';
import { entryOf, isHandled, recordEntryOf } from './state.ts';
import { Steps } from './steps.ts';

const isFailedTry = ({ failover, phase }: KvmMove): boolean => failover === true && phase === 'failed';

/** Restarts the VMs of ESXi hosts that have failed. Each round decides anew, from the state and what the hosts show. */
export class EsxiFailover {
  readonly kvm: KvmOutlook;
  readonly outlook: ReplicaOutlook;
  readonly #host: Host;
  readonly #journal: Journal;
  readonly #detector: FailureDetector;
  readonly #steps: Steps;
  readonly #starter: Starter;
  readonly #fencer: Fencer;
  readonly #staleEntries: StaleEntries;
  readonly #autostarts: Autostarts;
  readonly #reports: Reports;
  readonly #show: ReturnType<typeof activityWriter>;
  readonly #ownUuid: string | undefined;
  readonly #began: number;
  /** True until that is reported. Undefined before the first round. */
  #hasLostState: boolean | undefined;
  /** The stop of the site that has preceded this keeper, until the journal has it. */
  #siteStop: StopRecord | undefined;
  /** When the Linux hosts were last asked for such a stop, by `clock.elapsed`. */
  #askedForStopAt: number;

  private constructor(host: Host, journal: Journal, ownUuid: string | undefined, wake: () => void) {
    this.#host = host;
    this.#journal = journal;
    this.#ownUuid = ownUuid;
    this.kvm = new KvmOutlook(host);
    this.outlook = new ReplicaOutlook(host);
    this.#detector = new FailureDetector(host, wake);
    this.#steps = new Steps(host, wake);
    this.#starter = new Starter(host, journal, this.#steps);
    this.#fencer = new Fencer(host, journal.failover, this.#steps);
    this.#staleEntries = new StaleEntries(journal.failover, this.#steps);
    this.#autostarts = new Autostarts(host, journal.failover, this.#steps, ownUuid);
    this.#reports = new Reports(host);
    this.#show = activityWriter(host, 'vmware');
    this.#began = this.#askedForStopAt = host.clock.elapsed();
  }

  static async open(host: Host, disk: DiskKey, wake: () => void): Promise<EsxiFailover> {
    const { hosts } = await vmwareSettings.read(host.engine);
    const names = hosts.map(({ name }) => name);
    const journal = await Journal.open(host, disk, names, await inheritKeeperState(host, disk));
    const opened = new EsxiFailover(host, journal, (await host.machine.identity()).dmiUuid, wake);
    if (journal.failover.hosts.length > 0 || hosts.some((known) => known.protected))
      opened.#siteStop = await findSiteStop(host, { ...journal.failover, stamp: journal.stamp });
    return opened;
  }

  /** A Linux host that was cut off may have stopped the ESXi hosts without this keeper, and tells when it is back. */
  #askForStopAgain(): void {
    const host = this.#host;
    const journal = this.#journal;
    if (host.clock.elapsed() - this.#askedForStopAt < 60_000) return;
    this.#askedForStopAt = host.clock.elapsed();
    findSiteStop(host, { ...journal.failover, stamp: journal.stamp }).then(
      (stop) => (this.#siteStop = stop),
      (error: unknown) => host.log.info({ error }, 'cannot ask for the last stop of the site'),
    );
  }

  /** Waits for no ESXi host. `views`: called at the moment of the decision. */
  async reconcile(
    settings: VmwareSettings,
    moves: readonly KvmMove[],
    watches: readonly HostWatch[],
    views: () => VmwareHostView[],
  ): Promise<Finding[]> {
    const host = this.#host;
    const journal = this.#journal;
    const { failover } = journal;
    const [copies, { vms: held }] = await Promise.all([knownCopies(host), heldAutostarts.read(host.engine)]);
    await this.outlook.read(failover, watches, copies);
    this.#autostarts.adopt(held);
    this.#hasLostState ??= journal.isNew && settings.hosts.some((known) => known.protected);
    const isIdle = [failover.hosts, failover.stale, failover.autostart, failover.incidents, moves].every(
      ({ length }) => length === 0,
    );
    if (isIdle && copies.size === 0 && !settings.hosts.some((known) => known.protected)) return [];
    const [self, cluster, { policy }, { orders: commands }, { restarts }] = await Promise.all([
      nodeNameOf(host),
      clusterHosts(host),
      policyForFailover(host),
      failoverCommands.read(host.engine),
      pendingRestarts.read(host.engine),
    ]);
    const { id: clusterId = '', hosts: members = [] } = cluster ?? {};
    const statuses = new Map(
      watches.map((watch) => [watch.reached.known.name, this.#detector.status(watch, watches)]),
    );
    const observation: Observation = {
      now: Math.floor(host.clock.now()),
      self,
      clusterId,
      settings,
      policy,
      moves,
      statuses,
      restarts,
      replicas: this.outlook.replicas,
      origins: this.outlook.origins,
      needless: this.outlook.needless,
      copies,
      log: host.log,
      busy: this.#steps.busy,
      runningOnKvm: this.kvm.running,
      isPaused: await isPaused(host),
      newId: randomUUID,
    };
    const byName = new Map(watches.map((watch) => [watch.reached.known.name, watch]));
    if (this.#siteStop !== undefined) noteSiteStop(failover, observation, this.#siteStop);
    this.#siteStop = undefined;
    followClock(failover, observation.now);
    if (settings.hosts.some((known) => known.protected)) this.#askForStopAgain();
    obey(failover, observation, commands);
    observe(failover, observation);
    // A new keeper first hears where the VMs run.
    const hasHeard = watches.every(({ isAsked }) => isAsked) || host.clock.elapsed() - this.#began > 15_000;
    const { plan, verdicts = new Map() } =
      hasHeard && failover.down.length > 0 ? decide(failover, observation, views()) : {};
    // It is not reported as down before its replica was looked for.
    for (const vm of failover.down) if (this.outlook.isSought(vm.vmx)) verdicts.delete(vm);
    // A pause waits only for the VMs that have no outcome yet.
    for (const vm of observation.isPaused === true ? failover.down : [])
      if (vm.phase !== 'starting' && recordEntryOf(failover, vm).outcome !== 'pending') verdicts.delete(vm);
    this.#starter.reconcile(observation, verdicts, byName);
    const runsOn = [...statuses].find(([, { state }]) =>
      state?.vms.some(({ uuid, power }) => uuid === this.#ownUuid && power === 'on'),
    )?.[0];
    this.#fencer.reconcile(observation, verdicts, runsOn);
    this.#readMarks(observation, byName);
    if (hasHeard && this.#hasLostState) this.#reportLostState(observation);
    if (hasHeard) this.#staleEntries.reconcile(observation, byName);
    const findings = this.#autostarts.reconcile(observation, held, byName);
    this.#reports.reconcile(failover, observation, members, plan);
    this.kvm.reconcile(failover, observation);
    findings.push(...failoverFindings(failover, observation, { members, runsOn, kvm: this.kvm }));
    const obeyed = [...failover.obeyed];
    await this.#show(
      failover.incidents.flatMap(({ record }) => (record.times.ended === undefined ? record.id : [])),
      [],
    );
    if ((await journal.save()) && obeyed.length > 0)
      await failoverCommands.change(host.engine, (all) => ({
        orders: all.orders.filter(({ id }) => !obeyed.includes(id)),
      }));
    await this.#endPlannedStops(observation);
    await this.#redirectMoves(observation);
    if (moves.some(isFailedTry)) await this.#dropFailedMoves(observation);
    return journal.problem === undefined ? findings : [...findings, journal.problem];
  }

  /** True if the failover is starting this VM, or will remove its entry from that host. */
  handles(host: string, vmx: string): boolean {
    return isHandled(this.#journal.failover, host, vmx);
  }

  /** True if this host has not answered since a stop of the site, and may still be booting. */
  awaits(host: string): boolean {
    const entry = entryOf(this.#journal.failover, host);
    return entry !== undefined && isAwaited(entry, this.#host.clock.now());
  }

  async stop(): Promise<void> {
    this.#steps.stop();
    this.#starter.stop();
    this.#reports.stop();
    await Promise.all([this.#journal.close(), this.#show([], [])]);
  }

  #reportLostState(observation: Observation): void {
    this.#hasLostState = false;
    const message = lostStateMessage(observation);
    if (message === undefined) return;
    notifyInBackground(this.#host, message);
    void noteEvent(this.#host, {
      kind: 'vmware',
      severity: 'warning',
      text: message.title,
      details: [...message.lines],
    });
  }

  #readMarks(observation: Observation, watches: ReadonlyMap<string, HostWatch>): void {
    const { failover } = this.#journal;
    for (const vm of failover.down.filter(isUnread)) {
      const watch = watches.get(vm.from);
      const what = `read ${vm.vmx}`;
      if (watch?.live !== undefined)
        this.#steps.run({ key: what, what, pauseMs: 30_000 }, () =>
          readMarkAgain(failover, observation, vm, watch),
        );
    }
    for (const ended of failover.ended) {
      const watch = watches.get(ended.host);
      const what = `read ${ended.vm.vmx}`;
      if (watch !== undefined)
        this.#steps.run({ key: what, what }, () => readMark(failover, ended, watch, this.#steps.signal));
    }
  }

  /** A planned stop that nobody ends would leave its host without failover. Maintenance mode outlasts several reboots. */
  async #endPlannedStops({ statuses }: Observation): Promise<void> {
    for (const { name, awayInStop } of this.#journal.failover.hosts) {
      const { known, live } = statuses.get(name) ?? {};
      if (awayInStop === undefined || known?.stopped?.at !== awayInStop || live?.maintenance !== false)
        continue;
      await vmwareSettings.change(this.#host.engine, (all) => ({
        ...all,
        hosts: all.hosts.map((each) =>
          each.name === name && each.stopped?.at === awayInStop ? { ...each, stopped: undefined } : each,
        ),
      }));
      const text = `The planned stop of ${name} has ended: it is back.`;
      await noteEvent(this.#host, { kind: 'vmware', severity: 'info', text });
    }
  }

  /** Once the state has their failure, the failover reports it. */
  async #dropFailedMoves(observation: Observation): Promise<void> {
    const noted = observation.moves.filter(isFailedTry).map(({ uuid }) => uuid);
    await kvmMoves.change(this.#host.engine, ({ moves }) => ({
      moves: moves.filter((move) => !(isFailedTry(move) && noted.includes(move.uuid))),
    }));
  }

  /** A move that waits for its switch follows its VM to the new host. */
  async #redirectMoves(observation: Observation): Promise<void> {
    for (const { uuid, vmx, from, phase } of observation.moves) {
      const [to, other] = (phase === 'ready' ? hostsRunning(observation, { uuid, vmx }) : []).filter(
        (name) => entryIn(observation.statuses.get(name)?.live, vmx)?.uuid === uuid,
      );
      if (to === undefined || to === from || other !== undefined) continue;
      await kvmMoves.change(this.#host.engine, ({ moves }) => ({
        moves: moves.map((move) =>
          move.uuid === uuid && move.phase === 'ready' ? { ...move, from: to } : move,
        ),
      }));
    }
  }
}
