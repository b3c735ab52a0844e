import { randomUUID } from 'node:crypto';
import type { Finding } from '../../../contract/finding.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { VmwareHostView } from '../../../contract/host-api/vmwareSection.ts';
import type { VmwareSettings } from '../../../contract/vmware/vmwareSettings.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { policyForFailover } from '../../policy/policyInForce.ts';
import type { DiskKey } from '../../quorum-disk/signedFile.ts';
import { activityWriter } from '../../run-files/activity.ts';
import { kvmMoves } from '../hosts/settings.ts';
import type { HostWatch } from '../hostWatch.ts';
import { decide, isToBeFenced } from './decide.ts';
import { failoverFindings } from './findings.ts';
import { Journal } from './journal.ts';
import { KvmOutlook } from './kvmOutlook.ts';
import { Lookout } from './lookout.ts';
import { observe } from './observe.ts';
import { failoverOrders, obey } from './orders.ts';
import { Reports } from './reports.ts';
import { hostsRunning, type Scene } from './scene.ts';
import { Work } from './work.ts';

const isFailedTry = ({ failover, phase }: KvmMove): boolean => failover === true && phase === 'failed';

/** Restarts the VMs of ESXi hosts that have failed. Each look decides anew, from the ledger and what the hosts show. */
export class EsxiFailover {
  readonly kvm: KvmOutlook;
  readonly #host: Host;
  readonly #journal: Journal;
  readonly #lookout: Lookout;
  readonly #work: Work;
  readonly #reports: Reports;
  readonly #show: ReturnType<typeof activityWriter>;
  readonly #ownUuid: string | undefined;
  readonly #began: number;
  #sights: Scene['sights'] = new Map();

  private constructor(host: Host, journal: Journal, ownUuid: string | undefined, wake: () => void) {
    this.#host = host;
    this.#journal = journal;
    this.#ownUuid = ownUuid;
    this.kvm = new KvmOutlook(host);
    this.#lookout = new Lookout(host, wake);
    this.#work = new Work(host, journal, wake);
    this.#reports = new Reports(host);
    this.#show = activityWriter(host, 'vmware');
    this.#began = host.clock.elapsed();
  }

  static async open(host: Host, disk: DiskKey, wake: () => void): Promise<EsxiFailover> {
    return new EsxiFailover(
      host,
      await Journal.open(host, disk),
      (await host.machine.identity()).dmiUuid,
      wake,
    );
  }

  /** Waits for no ESXi host. `views`: called at the moment of the decision. */
  async look(
    settings: VmwareSettings,
    moves: readonly KvmMove[],
    watches: readonly HostWatch[],
    views: () => VmwareHostView[],
  ): Promise<Finding[]> {
    const [host, journal, work] = [this.#host, this.#journal, this.#work];
    const { ledger } = journal;
    const isIdle =
      ledger.hosts.length +
        ledger.stale.length +
        ledger.autostart.length +
        ledger.incidents.length +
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
    const sights = new Map(
      watches.map((watch) => [watch.reached.known.name, this.#lookout.sight(watch, watches)]),
    );
    const scene: Scene = {
      now: Math.floor(host.clock.now()),
      self,
      clusterId,
      settings,
      policy,
      moves,
      sights,
      busy: work.busy,
      runningOnKvm: this.kvm.running,
      newId: randomUUID,
    };
    const watchOf = (name: string): HostWatch | undefined =>
      watches.find(({ reached }) => reached.known.name === name);
    this.#sights = sights;
    obey(ledger, scene, orders);
    observe(ledger, scene);
    // A new keeper first hears where the VMs run.
    const hasHeard = watches.every(({ isAsked }) => isAsked) || host.clock.elapsed() - this.#began > 15_000;
    const { made, verdicts = new Map() } =
      hasHeard && ledger.down.length > 0 ? decide(ledger, scene, views()) : {};
    for (const [vm, verdict] of verdicts) work.carryOut(scene, vm, verdict, watchOf);
    work.giveTurns(scene, verdicts.keys());
    const runsOn = [...sights].find(([, { state }]) =>
      state?.vms.some(({ uuid, power }) => uuid === this.#ownUuid && power === 'on'),
    )?.[0];
    for (const entry of ledger.hosts) {
      const isQuiet = (): boolean => this.#sights.get(entry.name)?.isQuiet === true;
      if (
        entry.lostAt !== undefined &&
        entry.off === undefined &&
        isQuiet() &&
        sights.get(entry.name)?.known.board !== undefined
      )
        work.fence(
          entry,
          entry.name !== runsOn && isToBeFenced(ledger, scene, verdicts, entry.name),
          isQuiet,
        );
    }
    work.readMarks(watchOf);
    if (hasHeard) work.cleanUp(scene, watchOf);
    for (const watch of watches) work.keepAutostart(scene, watch);
    this.#reports.look(ledger, scene, members, made);
    this.kvm.look(ledger, scene);
    const findings = failoverFindings(ledger, scene, { members, runsOn, kvm: this.kvm });
    const obeyed = [...ledger.obeyed];
    await this.#show(
      ledger.incidents.flatMap(({ record }) => (record.times.ended === undefined ? record.id : [])),
      [],
    );
    if ((await journal.save()) && obeyed.length > 0)
      await failoverOrders.change(host.engine, (all) => ({
        orders: all.orders.filter(({ id }) => !obeyed.includes(id)),
      }));
    await this.#redirectMoves(scene);
    if (moves.some(isFailedTry)) await this.#dropFailedMoves(scene);
    return journal.problem === undefined ? findings : [...findings, journal.problem];
  }

  /** True if the failover is starting this VM, or will remove its entry from that host. */
  handles(host: string, vmx: string): boolean {
    const { down, stale } = this.#journal.ledger;
    return (
      down.some((vm) => vm.vmx === vmx) || stale.some((each) => each.host === host && each.vm.vmx === vmx)
    );
  }

  async stop(): Promise<void> {
    this.#work.stop();
    this.#reports.stop();
    await Promise.all([this.#journal.close(), this.#show([], [])]);
  }

  /** Once the ledger has their failure, the failover reports it. */
  async #dropFailedMoves(scene: Scene): Promise<void> {
    const noted = scene.moves.filter(isFailedTry).map(({ uuid }) => uuid);
    await kvmMoves.change(this.#host.engine, ({ moves }) => ({
      moves: moves.filter((move) => !(isFailedTry(move) && noted.includes(move.uuid))),
    }));
  }

  /** A move that waits for its switch follows its VM to the new host. */
  async #redirectMoves(scene: Scene): Promise<void> {
    for (const { uuid, vmx, from, phase } of scene.moves) {
      const [to, other] = phase === 'ready' ? hostsRunning(scene, vmx) : [];
      if (to === undefined || to === from || other !== undefined) continue;
      await kvmMoves.change(this.#host.engine, ({ moves }) => ({
        moves: moves.map((move) =>
          move.uuid === uuid && move.phase === 'ready' ? { ...move, from: to } : move,
        ),
      }));
    }
  }
}
