import { randomUUID } from 'node:crypto';
import type { Finding } from '../../../contract/finding.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { VmwareHostView } from '../../../contract/host-api/vmwareSection.ts';
import type { VmwareSettings } from '../../../contract/vmware/vmwareSettings.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { policyForFailover } from '../../policy/policyInForce.ts';
import type { DiskKey } from '../../quorum-disk/signedFile.ts';
import { activityWriter } from '../../run-files/activity.ts';
import { kvmMoves, vmwareSettings } from '../hosts/settings.ts';
import type { HostWatch } from '../hostWatch.ts';
import { decide, isToBeFenced } from './decide.ts';
import { FailureDetector } from './failureDetector.ts';
import { failoverFindings } from './findings.ts';
import { Journal } from './journal.ts';
import { KvmOutlook } from './kvmOutlook.ts';
import { hostsRunning, type Observation } from './observation.ts';
import { observe } from './observe.ts';
import { failoverOrders, obey } from './orders.ts';
import { Reports } from './reports.ts';
import { Work } from './work.ts';

const isFailedTry = ({ failover, phase }: KvmMove): boolean => failover === true && phase === 'failed';

/** Restarts the VMs of ESXi hosts that have failed. Each round decides anew, from the state and what the hosts show. */
export class EsxiFailover {
  readonly kvm: KvmOutlook;
  readonly #host: Host;
  readonly #journal: Journal;
  readonly #detector: FailureDetector;
  readonly #work: Work;
  readonly #reports: Reports;
  readonly #show: ReturnType<typeof activityWriter>;
  readonly #ownUuid: string | undefined;
  readonly #began: number;
  #statuses: Observation['statuses'] = new Map();

  private constructor(host: Host, journal: Journal, ownUuid: string | undefined, wake: () => void) {
    this.#host = host;
    this.#journal = journal;
    this.#ownUuid = ownUuid;
    this.kvm = new KvmOutlook(host);
    this.#detector = new FailureDetector(host, wake);
    this.#work = new Work(host, journal, wake);
    this.#reports = new Reports(host);
    this.#show = activityWriter(host, 'vmware');
    this.#began = host.clock.elapsed();
  }

  static async open(host: Host, disk: DiskKey, wake: () => void): Promise<EsxiFailover> {
    const { hosts } = await vmwareSettings.read(host.engine);
    return new EsxiFailover(
      host,
      await Journal.open(
        host,
        disk,
        hosts.map(({ name }) => name),
      ),
      (await host.machine.identity()).dmiUuid,
      wake,
    );
  }

  /** Waits for no ESXi host. `views`: called at the moment of the decision. */
  async reconcile(
    settings: VmwareSettings,
    moves: readonly KvmMove[],
    watches: readonly HostWatch[],
    views: () => VmwareHostView[],
  ): Promise<Finding[]> {
    const [host, journal, work] = [this.#host, this.#journal, this.#work];
    const { failover } = journal;
    const isIdle =
      failover.hosts.length +
        failover.stale.length +
        failover.autostart.length +
        failover.incidents.length +
        moves.length ===
      0;
    if (isIdle && !settings.hosts.some((known) => known.protected)) return [];
    const [self, cluster, { policy }, { orders }] = await Promise.all([
      nodeNameOf(host),
      clusterHosts(host),
      policyForFailover(host),
      failoverOrders.read(host.engine),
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
      busy: work.busy,
      runningOnKvm: this.kvm.running,
      newId: randomUUID,
    };
    const watchOf = (name: string): HostWatch | undefined =>
      watches.find(({ reached }) => reached.known.name === name);
    this.#statuses = statuses;
    obey(failover, observation, orders);
    observe(failover, observation);
    // A new keeper first hears where the VMs run.
    const hasHeard = watches.every(({ isAsked }) => isAsked) || host.clock.elapsed() - this.#began > 15_000;
    const { made, verdicts = new Map() } =
      hasHeard && failover.down.length > 0 ? decide(failover, observation, views()) : {};
    for (const [vm, verdict] of verdicts) work.carryOut(observation, vm, verdict, watchOf);
    work.giveTurns(observation, verdicts.keys());
    const runsOn = [...statuses].find(([, { state }]) =>
      state?.vms.some(({ uuid, power }) => uuid === this.#ownUuid && power === 'on'),
    )?.[0];
    for (const entry of failover.hosts) {
      const isQuiet = (): boolean => this.#statuses.get(entry.name)?.isQuiet === true;
      if (
        entry.lostAt !== undefined &&
        entry.off === undefined &&
        isQuiet() &&
        statuses.get(entry.name)?.known.board !== undefined
      )
        work.fence(
          entry,
          entry.name !== runsOn && isToBeFenced(failover, observation, verdicts, entry.name),
          isQuiet,
        );
    }
    work.readMarks(watchOf);
    if (hasHeard) work.cleanUp(observation, watchOf);
    for (const watch of watches) work.keepAutostart(observation, watch);
    this.#reports.reconcile(failover, observation, members, made);
    this.kvm.reconcile(failover, observation);
    const findings = failoverFindings(failover, observation, { members, runsOn, kvm: this.kvm });
    const obeyed = [...failover.obeyed];
    await this.#show(
      failover.incidents.flatMap(({ record }) => (record.times.ended === undefined ? record.id : [])),
      [],
    );
    if ((await journal.save()) && obeyed.length > 0)
      await failoverOrders.change(host.engine, (all) => ({
        orders: all.orders.filter(({ id }) => !obeyed.includes(id)),
      }));
    await this.#redirectMoves(observation);
    if (moves.some(isFailedTry)) await this.#dropFailedMoves(observation);
    return journal.problem === undefined ? findings : [...findings, journal.problem];
  }

  /** True if the failover is starting this VM, or will remove its entry from that host. */
  handles(host: string, vmx: string): boolean {
    const { down, stale } = this.#journal.failover;
    return (
      down.some((vm) => vm.vmx === vmx) || stale.some((each) => each.host === host && each.vm.vmx === vmx)
    );
  }

  async stop(): Promise<void> {
    this.#work.stop();
    this.#reports.stop();
    await Promise.all([this.#journal.close(), this.#show([], [])]);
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
      const [to, other] = phase === 'ready' ? hostsRunning(observation, vmx) : [];
      if (to === undefined || to === from || other !== undefined) continue;
      await kvmMoves.change(this.#host.engine, ({ moves }) => ({
        moves: moves.map((move) =>
          move.uuid === uuid && move.phase === 'ready' ? { ...move, from: to } : move,
        ),
      }));
    }
  }
}
